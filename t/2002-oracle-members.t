#!/bin/sh
# The oracle changes its own members: all three are replaced, one by one, while it is used, and nobody who uses it notices.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

base=$(cluster_free_base)
address() {
	echo "127.0.0.1:$((base + $1))"
}
founders=$(address 1),$(address 2),$(address 3)
DDB_ORACLE=$founders
export DDB_ORACLE

start_founder() {
	test_start "member-$1" ddb-oracle serve --data "data-$1" --listen "$(address "$1")" --peers "$founders" --log "log-$1"
}
start_newcomer() {
	rm -f "log-$1"
	test_start "member-$1" ddb-oracle serve --data "data-$1" --listen "$(address "$1")" --join "$DDB_ORACLE" --log "log-$1"
	test_within 30 grep -q "listens on" "log-$1"
}
# Where the members are now, for who has yet to start.
find_members() {
	DDB_ORACLE=$(ddb-oracle get cluster/oracles --no-header | cut -f 2)
}
# "1 leader", "4 learner" and so on, a line each.
states() {
	ddb-oracle members --no-header | cut -f 1,3 | tr '\t' ' '
}
voters() {
	states | grep -cE 'voter|leader'
}
has_voters() {
	test "$(voters)" -eq "$1"
}
leader() {
	states | sed -n 's/ leader//p'
}
now() {
	ddb-oracle time --no-header | cut -f 1
}
# Whether a member's process ended by itself, because it was removed.
said_goodbye() {
	test_within 30 test_gone "$(cat "member-$1.pid")" && { wait "$(cat "member-$1.pid")"; test $? -eq 77; } &&
		rm "member-$1.pid" && grep "has been removed" "log-$1"
}
written=0
write_some() {
	for _ in $(seq 10); do
		written=$((written + 1)) && ddb-oracle put seq "$written" >/dev/null || return 1
	done
}

for i in 1 2 3; do start_founder "$i"; done

test_expect_success 'three found an oracle: members tells who they are' '
	test_within 60 has_voters 3 &&
	test "$(ddb-oracle members --no-header | cut -f 1,2)" = "$(for i in 1 2 3; do printf "%s\t%s\n" $i "$(address $i)"; done)" &&
	test "$(ddb-oracle get cluster/oracles --no-header | cut -f 2)" = "$founders"
'

test_expect_success 'who cannot be added or removed is told why' '
	test_expect_code 69 ddb-oracle add "$(address 9)" 2>err && grep "$(address 9).*serve --join" err &&
	test_expect_code 77 ddb-oracle add "$(address 2)" 2>err && grep "there already, as member 2" err &&
	test_start stranger ddb-oracle serve --data stranger --listen "$(address 10)" &&
	test_within 30 ddb-oracle time -o "$(address 10)" --timeout 1s &&
	test_expect_code 77 ddb-oracle add "$(address 10)" 2>err && grep "belongs to another cluster" err &&
	test_expect_code 77 ddb-oracle remove --yes 1 -o "$(address 10)" 2>err && grep "nobody would vote\|only 0 of 0" err &&
	test_stop stranger && test_expect_code 1 ddb-oracle remove 9 2>err && grep "no member 9" err &&
	test_expect_code 64 ddb-oracle serve --data x --join "$founders" --peers "$founders" 2>err && has_voters 3
'

# These know the founders, and nothing else.
before=$(now)
test_start node ddb-node serve --data node --listen "$(address 21)"
test_start watch ddb-oracle watch seq --from 1 -n 90
test_start tso ddb-bench tso --clients 8 --pause 20ms --duration 60s --timeout 60s --tsv

replace() { # MEMBER BY
	start_newcomer "$2" && write_some && ddb-oracle add "$(address "$2")" --timeout 60s && write_some &&
		ddb-oracle remove --yes "$1" --timeout 60s && find_members && write_some && said_goodbye "$1"
}

test_expect_success 'a member that is up goes only when that is meant: its number may have been a node'\''s' '
	test_expect_code 77 ddb-oracle remove 2 2>err && cat err && grep "member 2 at $(address 2) of the oracle is up.*--yes.*ddb-split drain 2" err && has_voters 3
'

test_expect_success 'one is replaced' 'replace 1 4'

test_expect_success 'so is the next, though the leader is killed in the middle, and the tool, and the newcomer' '
	start_newcomer 5 && write_some && test_start add ddb-oracle add "$(address 5)" --timeout 60s &&
	lead=$(leader) && { test_stop "member-$lead" KILL 2>/dev/null || true; } &&
	{ test_stop add KILL 2>/dev/null || true; } && { test_stop member-5 KILL 2>/dev/null || true; } &&
	write_some && start_newcomer 5 && start_newcomer "$lead" &&
	{ ddb-oracle add "$(address 5)" --timeout 60s || cat "member-5.err"; } && test_within 60 has_voters 4 &&
	ddb-oracle remove --yes 2 --timeout 60s && find_members && write_some && said_goodbye 2
'

test_expect_success 'and the last of the founders' 'replace 3 6 && has_voters 3 && test "$(states | cut -d " " -f 1 | paste -sd " ")" = "4 5 6"'

test_expect_success 'a watch that knew the founders alone has missed nothing' '
	test_within 30 test_gone "$(cat watch.pid)" &&
	seq 90 >expected && tail -n +2 watch.out | cut -f 4 >actual && test_cmp expected actual
'

test_expect_success 'nor did time go back, or a client of theirs fail' '
	test "$(now)" -gt "$before" && test_within 90 test_gone "$(cat tso.pid)" && wait "$(cat tso.pid)" &&
	cat tso.out tso.err &&
	awk -F "\t" "NR == 1 { for (i = 1; i <= NF; i++) column[\$i] = i; next } { ok += \$column[\"operations\"]; bad += \$column[\"errors\"] } END { exit !(ok > 0 && bad == 0) }" tso.out
'

test_expect_success 'a node that knew the founders alone keeps its lease' '
	is_renewed() { test "$(ddb-oracle stores --no-header | cut -f 6)" -gt 15000; } && test_within 30 is_renewed
'

test_expect_success 'one that slept through its removal is told when it wakes' '
	victim=$(states | grep voter | head -n 1 | cut -d " " -f 1) && test_stop "member-$victim" &&
	ddb-oracle remove "$victim" --timeout 60s && find_members && start_newcomer "$victim" && said_goodbye "$victim" &&
	echo "$victim" >victim
'

test_expect_success 'from an empty directory it comes back, with a new number' '
	victim=$(cat victim) && rm -rf "data-$victim" && start_newcomer "$victim" &&
	ddb-oracle add "$(address "$victim")" --timeout 60s 2>err && grep "member 7 at $(address "$victim")" err && has_voters 3
'

test_expect_success 'one that lost its directory has to be removed first; a second one cannot be spared' '
	victim=$(cat victim) && { test_stop "member-$victim" KILL 2>/dev/null || true; } && rm -rf "data-$victim" && start_newcomer "$victim" &&
	test_expect_code 77 ddb-oracle add "$(address "$victim")" 2>err && grep "remove member 7 first" err && sleep 1 &&
	other=$(states | grep voter | grep -v ^7 | cut -d " " -f 1) &&
	test_expect_code 77 ddb-oracle remove --yes "$other" 2>err && grep "only 1 of 2 members would answer" err &&
	ddb-oracle remove 7 --timeout 60s && ddb-oracle add "$(address "$victim")" --timeout 60s && has_voters 3
'

test_done
