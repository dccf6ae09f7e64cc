#!/bin/sh
# Queries of the past are answered by any replica: they go on without a leader, and are never wrong.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

now() {
	ddb-oracle time --no-header | cut -f 1
}

# bench N SQL: N times through the gateway.
bench() {
	echo "$2" | ddb-bench sql --clients 1 --operations "$1" - >bench.out
}

# A gateway passes over a replica that stalls, so these two hold only for a run in which none does.
reads_stay_near() {
	trips=$(figure timestamp_requests) near=$(figure near_reads) &&
		bench 1000 "SELECT balance FROM account WHERE id = 1 AS OF SYSTEM TIME '-10s'" &&
		trips=$(($(figure timestamp_requests) - trips)) near=$(($(figure near_reads) - near)) && echo "$trips trips, $near near reads" &&
		test "$trips" -le 1 && test "$near" -ge 500
}

# nearest_answer COUNT TIME: in both ranges, for so many new gateways.
nearest_answer() {
	for i in $(seq "$1"); do
		ddb-route --json -c "EXPLAIN ROUTE ANALYZE SELECT sum(balance) FROM account AS OF SYSTEM TIME '$2'" || return
	done >out && cat out && test "$(grep -o '"reason":"nearest"' out | wc -l)" = $((2 * $1))
}

test_set_up 'a cluster, and accounts in two ranges' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE account (id INTEGER PRIMARY KEY, balance INT NOT NULL);
		INSERT INTO account WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20) SELECT i, 100 FROM n" &&
	ddb-split at account 11
'

test_expect_success 'a thousand queries AS OF ten seconds ago: the oracle is asked for no time, and any replica answers' '
	sleep 11 && bench 1 "SELECT balance FROM account WHERE id = 1" && bench 1 "UPDATE account SET balance = balance WHERE id IN (1, 20)" &&
	test_within 30 reads_stay_near
'

test_expect_success 'EXPLAIN ROUTE ANALYZE names the node that answered, and why it was that one: at rest each knows the past' '
	ddb-route -c "UPDATE account SET balance = balance" && sleep 4 &&
	test_within 30 nearest_answer 8 -3s && grep "\"node\":\"127.0.0.1:[0-9]*\"" out
'

test_expect_success 'what is recent is answered nearby, and each session finds its own writes there' '
	for i in $(seq 100); do echo "UPDATE account SET balance = 100 + $i WHERE id = 1 + $i % 20; SELECT max(balance) - 100 FROM account AS OF SYSTEM TIME '\''recent'\'';"; done >own.sql &&
	seq 100 >expected && ddb-route --no-header <own.sql >out && test_cmp expected out &&
	ddb-route -c "UPDATE account SET balance = 100" && test_within 30 nearest_answer 1 "recent 5s" &&
	seen=$(ddb-route --no-header -c "UPDATE account SET balance = balance + 1 WHERE id = 1; PRAGMA seen") &&
	ddb-route --no-header -c "PRAGMA seen = $seen; SELECT balance FROM account AS OF SYSTEM TIME '\''recent'\'' WHERE id = 1" >out && echo 101 >expected && test_cmp expected out &&
	ddb-route -c "UPDATE account SET balance = 100"
'

test_expect_success 'while money moves and leaders stand still or die, no sum is ever wrong, and none changes' '
	{ echo "UPDATE account SET balance = balance + CASE id % 2 WHEN 1 THEN -1 ELSE 1 END WHERE id IN (:client * 2 + 1, 20 - :client * 2)" |
		ddb-bench sql --clients 4 --pause 50ms --duration 10m --timeout 5s - >moves.out 2>&1 & echo $! >moves.pid; } &&
	for round in 1 2 3 4 5 6; do
		leader=$(cluster_leader) && pid=$(cluster_pid "$leader") && { [ $((round % 2)) = 0 ] || kill -STOP "$pid"; } || return
		for i in 1 2 3 4 5 6 7 8; do
			then=$(now) && sleep 0.1 &&
			ddb-route --no-header -c "SELECT sum(balance), group_concat(balance) FROM account AS OF SYSTEM TIME $then" >first &&
			ddb-route --no-header -c "SELECT sum(balance), group_concat(balance) FROM account AS OF SYSTEM TIME $then" >second &&
			grep "^2000	" first && test_cmp first second || return
		done
		kill -CONT "$pid" && if [ "$round" = 4 ]; then cluster_kill "$leader" && cluster_up; fi || return
	done &&
	kill "$(cat moves.pid)" && test_within 60 test_gone "$(cat moves.pid)"
'

test_expect_success 'two of three nodes are gone: nothing of the present can be read, and all of the past' '
	ddb-route -c "UPDATE account SET balance = 100" && sleep 1 && then=$(now) &&
	ddb-route -c "UPDATE account SET balance = 0" && sleep 4 && test_within 60 cluster_agree && leader=$(cluster_leader) &&
	cluster_kill "$leader" && other=$(cluster_pid "node-$((${leader#node-} % 3 + 1))") && kill -STOP "$other" &&
	for i in 1 2 3 4 5; do
		test "$(ddb-route --no-header -c "SELECT sum(balance) FROM account AS OF SYSTEM TIME $then")" = 2000 || { kill -CONT "$other"; return 1; }
	done &&
	test_expect_code 69 ddb-route --timeout 3s -c "SELECT sum(balance) FROM account" 2>err; result=$?
	kill -CONT "$other"; return $result
'

test_done
