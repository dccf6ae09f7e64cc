#!/bin/sh
# A request that crashes a node reaches no second one, and a crashed server says why, in its log and in ddb-status.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

unset DDB_TEST_BATCHES
export STATE_DIRECTORY="$trash"

# Sets $dead to a node that has ended.
find_dead_node() {
	for dead in node-1 node-2 node-3; do
		! test_gone "$(cluster_pid "$dead")" || return 0
	done
	false
}

crashes() {
	cat "$cluster"/node-?/log | grep -c "event=crashed" || :
}

# survives SQL ANSWER PUSHDOWN: a new gateway has the answer, and one node has died of it.
survives() {
	before=$(crashes) && ddb-route --timeout 60s --no-header -c "$1" >got 2>err && cat got err && test "$(cat got)" = "$2" &&
		! grep pushdown err && test "$(crashes)" = $((before + 1)) &&
		test_within 30 find_dead_node &&
		grep event=crashed "$cluster/$dead/log" | tail -n 1 | grep "signal=SIGSEGV .* request=read range=[0-9]* pushdown=$3$" &&
		restart_fragile
}

# Starts the nodes that are down, so that they die of pushdown.
restart_fragile() {
	export DDB_TEST_CRASH=pushdown && cluster_up -m 1 && unset DDB_TEST_CRASH && test_within 60 spread_leaders
}

spread_leaders() {
	ddb-split list --tsv --no-header | awk -F '\t' '$2 == "sale" { print $1 }' | head -n 3 | nl | while read -r node range; do
		ddb-split lead "$range" "$node" || exit
	done
}

problems() {
	ddb-status check --tsv >problems
	cat problems
}

metric() {
	curl -s "http://$(sed -n "s/.*event=metrics address=//p" pg.log)/metrics" | awk -v name="$1" '$1 == name { print $2 }'
}

test_set_up 'a table with a range on each node, and nodes that die of pushdown' '
	cluster_up -m 1 && ddb-route -c "CREATE TABLE sale (id INTEGER PRIMARY KEY, shop INT, price INT);
		INSERT INTO sale SELECT value, value % 7, value FROM generate_series(1, 3000);
		CREATE TABLE stock (id INTEGER PRIMARY KEY, n INT); INSERT INTO stock VALUES (1, 7)" &&
	ddb-split even sale 3 && ! problems | grep crash && cluster_down && restart_fragile
'

test_expect_success 'PD1, PD4: a selection kills one node' '
	survives "PRAGMA batches = off; SELECT sum(price) FROM sale WHERE shop = 3" 643929 selection
'

test_expect_success 'PD1: the next table of the statement kills no other one' '
	survives "PRAGMA batches = off; SELECT (SELECT sum(n) FROM stock WHERE n > 0) + (SELECT sum(price) FROM sale WHERE shop = 3)" 643936 selection
'

test_expect_success 'PD2: a program kills one node, and so does a read of the past' '
	survives "SELECT sum(price) FROM sale AS OF SYSTEM TIME '\''-1s'\'' WHERE shop = 3" 643929 "[a-z]*" &&
	survives "PRAGMA batches = force; SELECT sum(price * 2) FROM sale" 9003000 program
'

test_expect_success 'the log has a stack, and status shows the crashes and the suspensions' '
	test "$(cat "$cluster"/node-?/log | grep -c "event=crash_frame number=[0-9]* at=ddb-node+0x")" -gt 9 &&
	problems | grep "^WARNING	crash	4 crashes within an hour; .* ago, node . crashed with SIGSEGV, .*read.* with a program to range" &&
	ddb-status events --tsv >events && test "$(grep -c "crashed with SIGSEGV" events)" = 4 && ! grep "after a kill" events &&
	grep "pushdown_suspended" events
'

test_expect_success 'PD3: the sessions of all threads share a suspension, which ends' '
	pg_up pg --threads 2 --metrics 127.0.0.1:0 && before=$(crashes) && batches="SET ddb.batches = force; SELECT sum(price * 2) FROM sale" &&
	for _ in 1 2 3 4; do test "$(answer "$batches")" = 9003000 || return; done &&
	test "$(crashes)" = $((before + 1)) && grep "with pushdown" pg.log &&
	test "$(metric ddb_pushdown_suspensions_total)" = 1 && test "$(metric ddb_pushdown_withheld_total)" -ge 4 &&
	cluster_down && cluster_up -m 1 &&
	test_within 90 eval "sleep 1; answer \"SET ddb.batches = force; EXPLAIN ROUTE ANALYZE SELECT sum(price * 2) FROM sale\" | grep \"^batches|\""
'

test_expect_success 'an oracle that is aborted says by whom' '
	cluster_kill oracle-1 ABRT && grep "event=crashed signal=SIGABRT .* sender=$$" "$cluster/oracle-1/log" && cluster_up -m 1 &&
	test_within 30 eval "problems | grep \"oracle 1 crashed with SIGABRT from process $$\""
'

test_expect_success 'a gateway logs the shape of its statement, and its successor reports it' '
	export DDB_TEST_CRASH=delete && pg_up fragile && unset DDB_TEST_CRASH &&
	! answer "DELETE FROM sale WHERE id = 987654321 /* secret */" && test_within 30 test_gone "$pg_pid" &&
	grep "event=crashed signal=SIGSEGV .* statement=\"DELETE FROM sale WHERE id = ?\"" fragile.log && ! grep -e 987654321 -e secret fragile.log &&
	pg_up successor && test_within 30 eval "problems | grep \"gateway .* crashed with SIGSEGV, in DELETE FROM sale WHERE id = ?\"" &&
	test_within 30 eval "! ls ./*.crash"
'

test_expect_success 'a gateway with a node in its process reports in the events of the node' '
	cluster_kill node-3 TERM && export DDB_TEST_CRASH=delete && pg_up joined --node "$cluster/node-3/data" --node-listen "127.0.0.1:$(cluster_port node-3)" &&
	unset DDB_TEST_CRASH && ! answer "DELETE FROM sale WHERE id = 0" && test_within 30 test_gone "$pg_pid" && cluster_up -m 1 &&
	test_within 30 eval "problems | grep \"node 3 crashed with SIGSEGV, in DELETE\""
'

test_done
