#!/bin/sh
# The cells of t/gray-failures.txt on real processes: while the fault lasts, clients are served, their history is consistent, and status
# names the cause. A sample by default, and all with DDB_TEST_LONG=1. DDB_TEST_CELLS selects names by an extended regular expression,
# and DDB_TEST_SHARD=2/5 the second of every five.
test_seconds=1800
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"

sample='^(healthy|cut:gateway:range-leader|hung-disk:oracle-leader|long-packets:range-leader:gateway)$'
apart=''
! faults_can_cut || apart=-N

ask_status() {
	ddb-status check --disk 100 --tsv --no-header >status || grep -qE '^(WARNING|CRITICAL)' status
}
# The healthy cluster has no upkeep, which would split ranges and move leaders for their load.
is_quiet() {
	ask_status && ! grep -v 'nobody looks after the ranges' status
}

# Each cell has a new cluster, so that none inherits a verdict on a disk or link. Only the namespaces stay.
new_cluster() {
	test_end_processes
	for file in "$cluster"/*/pid; do
		[ ! -e "$file" ] || test_within 30 test_gone "$(cat "$file")" || return
	done
	rm -f check.pid "$cluster"/*/faults/kill "$cluster"/*/faults/disk
	[ ! -e "$cluster" ] || heal || return
	rm -rf "$cluster"/*-[0-9] "$cluster/oracles" && cluster_up -F $apart "$@" && test_within 20 is_quiet
}

# has_served LINE COUNT: after that line of the history, so many writes of each of the two workloads have begun and succeeded.
has_served() {
	awk -F '"' -v from="$1" -v count="$2" '
		NR > from && $6 == "invoke" { begun[$3] }
		$6 == "ok" && $3 in begun && /"(write|cas|append)"/ && ++writes[$8] == count { workloads++ }
		END { exit workloads != 2 }' history.jsonl
}
serves() {
	test_within 90 has_served "$(wc -l <history.jsonl)" "$1" || { echo 'no service:' && grep '"error"' history.jsonl | tail -n 3 && false; }
}
start_clients() {
	: >history.jsonl && test_start check ddb-bench check register list-append --duration 1h --history history.jsonl "$@" && serves 1
}
is_consistent() {
	test_stop check TERM && test "$(grep -cw valid check.out)" = 2 && ! grep 'last reads failed' check.err || { cat check.out check.err && false; }
}
longest_wait() {
	awk -F '"time": ' '/"ok".*"(write|cas|append)"/ { if (last && $2 - last > most) most = $2 - last; last = $2 + 0 }
		END { printf "%.1f s", most / 1e9 }' history.jsonl
}

member_of() { # ROLE
	case $1 in *range*) leader=$range_leader ;; *) leader=$oracle_leader ;; esac
	case $1 in
	gateway) echo route-1 ;;
	*-leader) echo "$leader" ;;
	other-*) echo "${leader%-*}-$(((${leader#*-} + 1) % 3 + 1))" ;;
	*-follower) echo "${leader%-*}-$((${leader#*-} % 3 + 1))" ;;
	esac
}

# Sets $member and $other to the processes that have the fault.
begin_fault() {
	range_leader=$(cluster_leader) && oracle_leader=$(oracle_leader) || return
	member=$(member_of "$role") other=$(member_of "$peer")
	echo "$(date +%T): $fault $member $other, while $range_leader and $oracle_leader lead"
	case $fault in
	cut) inject link "$member" "$other" ;;
	one-way) inject oneway "$member" "$other" ;;
	lossy) inject lossy "$member" "$other" ;;
	bad-nic) inject lossy "$(grep -oE '[a-z]+-[0-9]' "$cluster/namespaces" | grep -vx "$member" | paste -sd ,)" "$member" ;;
	long-packets) inject mtu "$member" "$other" ;;
	flapping-disk) ddb-chaos inject --period 6/2 "$cluster" slow-disk "$member" ;;
	slow-disk | hung-disk) inject "$fault" "$member" ;;
	failing-disk) inject bad-disk "$member" ;;
	starved) inject starve "$member" ;;
	clock-ahead) inject clock "$member" +30d ;;
	clock-behind) inject clock "$member" -30d ;;
	slow-nodes) member=$range_leader,$(member_of range-follower) && inject slow-disk "$member" 1500 ;;
	slow-oracles) member=oracle-1,oracle-2,oracle-3 && inject slow-disk "$member" 1300 ;;
	slow-election) inject slow-disk node-1,node-2,node-3,oracle-1,oracle-2,oracle-3 && inject kill "$member" ;;
	*) echo "this test lacks the fault $fault" && false ;;
	esac
}

# pattern_of MEMBERS: matches what status calls any of them.
pattern_of() {
	echo "($1)" | sed 's/route-1/gateway/; s/-/ /g; s/,/|/g'
}

# Status names the cause, and blames no other link, disk, processor or clock.
is_diagnosed() {
	ask_status && awk -F '\t' -v fault="$fault" -v cause="$cause" -v member="$(pattern_of "$member")" -v other="$(pattern_of "${other:-$member}")" '
		{ fits = $3 ~ member && $3 ~ other }
		fits && (cause == "down" ? $3 ~ /silent/ : $2 == cause) { named = 1; next }
		fault == "slow-election" && $2 == "disk" { next }
		$2 ~ /^(link|disk|processor|clock)$/ { wrong = 1 }
		END { exit wrong || !named }' status
}

serves_long_row() {
	timeout 15 psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" -c "CREATE TABLE IF NOT EXISTS long_row (id int PRIMARY KEY, v text)" \
		-c "INSERT INTO long_row VALUES (1, repeat('x', 20000)) ON CONFLICT DO NOTHING" -c "SELECT v FROM long_row" >long_row &&
		test "$(wc -c <long_row)" = 20001
}

# The last writes begin when all leases from before the fault have ended, which takes 10 seconds.
survives() {
	start_clients --clients 2 --pause 300ms --timeout 30s && begin_fault && sleep 12 &&
		{ test_within 40 is_diagnosed || { echo 'status says:' && cat status && false; }; } && serves 3 &&
		{ [ "$fault" != long-packets ] || test_within 60 serves_long_row; } && is_consistent
}

terms() {
	for program in ddb-node ddb-oracle; do
		cluster_report $program status --json | grep -o '"term": *[0-9]*' || return
	done
}
stays_calm() {
	start_clients --clients 16 && terms >before || return
	for _ in $(seq "$(test_size 2 20)"); do
		sleep 1 && serves 50 && is_quiet || return
	done
	is_consistent && terms >after && test_cmp before after
}

awk -v wanted="${DDB_TEST_CELLS:-$(test_size "$sample" .)}" -v shard="${DDB_TEST_SHARD:-1/1}" '
	BEGIN { split(shard, part, "/") }
	/^[a-z]/ {
		name = $1 ":" $2 ":" $3
		gsub(/:-/, "", name)
		if (name ~ wanted && count++ % part[2] == part[1] - 1) print name, $0
	}' "$top/t/gray-failures.txt" >cells
test_expect_success 'some cells are selected' 'test -s cells'

while read -r cell fault role peer cause; do
	if [ "$fault" = healthy ]; then
		test_set_up 'a cluster' new_cluster
		test_expect_success 'a healthy cluster under full load raises no alarm, and moves no leader' stays_calm
	elif [ "$fault" = long-packets ] && ! command -v psql >/dev/null; then
		test_skip "$cell" 'psql is missing'
		continue
	elif [ "$cause" = link ] && [ -z "$apart" ]; then
		test_skip "$cell" "$faults_need"
		continue
	else
		test_set_up 'a cluster with upkeep' 'new_cluster -a'
		test_expect_success "$cell" survives
	fi
	echo "# $cell: the longest time without a write was $(longest_wait)"
	if [ -n "${DDB_TEST_KEEP-}" ]; then
		mkdir "$cell" && cp history.jsonl .output "$cell" && (cd "$cluster" && grep '' ./*/log) >"$cell/logs"
		[ ! -e status ] || mv status "$cell"
	fi
done <cells

test_done
