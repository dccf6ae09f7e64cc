#!/bin/sh
# Ranges split, merge and move, tables are indexed and copied by migrations, members are killed, paused and replaced by new ones, all at the same time, under load that checks what it
# is told: no answer is wrong, and nothing is lost.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

valid() {
	awk -F '\t' '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column["verdict"] != "valid" || $column["ok"] < 20 { bad = 1 }
		END { exit bad || NR != 8 }' "$1"
}
did() {
	cut -f 2 hits | grep -qx "$1"
}

test_expect_success 'five nodes, three oracles, two gateways' '
	cluster_up -n 5 -g 2 && ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT);
		INSERT INTO item SELECT value, '\''item'\'' FROM generate_series(1, 1000)"
'

test_expect_success 'no violation while everything changes' '
	test_start check ddb-bench check -d 35s --timeout 8s --history h.jsonl &&
	test_start ranges ddb-chaos --duration 25 --calm 1 --kinds split,merge,lead,move,replicas "$cluster" &&
	test_start schema ddb-chaos --duration 15 --calm 1 --seed 3 --kinds schema "$cluster" &&
	ddb-chaos --duration 20 --calm 1 --down 2 --seed 7 --kinds kill,stop "$cluster" >hits &&
	{ did stop || ddb-chaos --duration 1 --calm 1 --down 2 --kinds stop "$cluster" >>hits; } && # a restart may have taken all the time
	wait "$(cat ranges.pid)" && wait "$(cat schema.pid)" && rm -f ranges.pid schema.pid;
	status=$?; cat hits ranges.out ranges.err schema.out schema.err; wait "$(cat check.pid)" && rm -f check.pid && cat check.out && valid check.out &&
	test "$status" -eq 0 && test "$(wc -l <hits)" -gt 2 && test "$(cut -f 2 ranges.out | sort -u | wc -l)" -gt 3 && test "$(wc -l <schema.out)" -gt 1
'

test_expect_success 'a node and an oracle are replaced by new ones' '
	ddb-chaos --duration 1 --calm 1 --members node --kinds replace "$cluster" >hits && cat hits && did replace &&
	ddb-chaos --duration 1 --calm 1 --members oracle --kinds replace "$cluster" >hits && cat hits && did replace &&
	test "$(ddb-oracle members --no-header | wc -l)" -eq 3 && test "$(tr , "\n" <"$cluster/oracles" | wc -l)" -eq 3
'

test_expect_success 'all is there, and the replicas agree' '
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM item")" = "1000	500500" &&
	test_within 60 ddb-split check >checked; cat checked; test "$(cut -f 2 checked | sort -u | paste -sd " " -)" = "ok state"
'

test_expect_success 'started from its directory, the cluster has the members that it had in the end' '
	cluster_down && cluster_up && test "$(ddb-route --no-header -c "SELECT count(*) FROM item")" = 1000 && cluster_down
'

test_done
