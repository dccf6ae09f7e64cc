#!/bin/sh
# Ranges split, merge and move, tables are indexed and copied by migrations, members are killed, paused and replaced by new ones, all at the same time, under load that checks what it
# is told: no answer is wrong, and nothing is lost.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

did() {
	cut -f 2 hits | grep -qx "$1"
}

# chaos KINDS SEED: for some seconds, and then until each kind has happened, however slow the machine is. A kind may miss its turn, or fail beside a kill.
chaos() {
	kinds=$1 seconds=$(test_size 12 25)
	for seed in $(seq "$2" $(($2 + 30))); do
		ddb-chaos --duration "$seconds" --calm 1 --down 2 --seed "$seed" --kinds "$kinds" "$cluster" 2>"$1.said" ||
			grep -q "nothing has happened" "$1.said" || break
		kinds=$(sed -n 's/^ddb-chaos: no \([a-z]*\): .*/\1/p' "$1.said" | paste -sd ,) seconds=2
		[ -n "$kinds" ] || return 0
	done
	cat "$1.said"
	return 1
}

test_set_up 'five nodes, three oracles, two gateways' '
	cluster_up -n 5 -g 2 && ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT);
		INSERT INTO item SELECT value, '\''item'\'' FROM generate_series(1, 1000)"
'

# The pieces of item give a merge neighbours with as many replicas.
test_set_up 'a load that checks its answers' 'ddb-split even item 6 && cluster_check_start --timeout 8s'

test_expect_success 'every kind of change and fault happens' '
	test_start ranges chaos split,merge,lead,move,replicas 1 && test_start schema chaos schema 3 && test_start faults chaos kill,stop 7 &&
	status=0 && for name in ranges schema faults; do
		wait "$(cat $name.pid)" || status=1
		rm $name.pid && cat $name.out
	done && return $status
'

test_expect_success 'no violation meanwhile' cluster_check_verdict

test_expect_success 'a node and an oracle are replaced by new ones' '
	ddb-chaos --duration 1 --calm 1 --members node --kinds replace "$cluster" >hits && cat hits && did replace &&
	ddb-chaos --duration 1 --calm 1 --members oracle --kinds replace "$cluster" >hits && cat hits && did replace &&
	test "$(ddb-oracle members --no-header | wc -l)" -eq 3 && test "$(tr , "\n" <"$cluster/oracles" | wc -l)" -eq 3
'

test_expect_success 'all is there, and the replicas agree' '
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM item")" = "1000	500500" &&
	test_within 60 ddb-split check >checked && cat checked && test "$(cut -f 2 checked | sort -u | paste -sd " " -)" = "ok state"
'

test_expect_success 'started from its directory, the cluster has the members that it had in the end' '
	cluster_down && cluster_up && test "$(ddb-route --no-header -c "SELECT count(*) FROM item")" = 1000 && cluster_down
'

test_done
