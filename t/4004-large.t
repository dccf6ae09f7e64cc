#!/bin/sh
# Large transactions, whose rows are stored once (T1 to T6): whole or not at all, whoever is killed.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

rows=120000
ask() {
	ddb-route --no-header -t 60s -c "$1"
}
# The sum of the replicas' applied indexes.
applied() {
	cluster_report ddb-node status --tsv | awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) at[$i] = i; next } { sum += $at["applied"] } END { print sum }'
}
has_applied() {
	test "$(applied)" -ge "$1"
}
# Starts an UPDATE of all rows, and returns when some of its pieces are stored.
update_midway() {
	before=$(applied) && test_start update ddb-route -t 60s -c "UPDATE item SET n = n + 1" && test_within 120 has_applied $((before + 3))
}
is_whole() {
	test "$(ask "SELECT count(*) || ' ' || count(DISTINCT n) FROM item")" = "$rows 1"
}

test_expect_success 'a load over two ranges takes few entries of their logs, and none for each piece afterwards' '
	cluster_up -m 1 && ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, n INT)" && ddb-split at item $((rows / 2)) && test_within 30 cluster_agree &&
	before=$(applied) && ask "INSERT INTO item SELECT value, 0 FROM generate_series(1, $rows)" && is_whole && test_within 30 cluster_agree &&
	echo "$before $(applied)" && test $(($(applied) - before)) -lt $((3 * 30))
'

test_expect_success 'a gateway that is killed in its commit leaves all of it or nothing' '
	update_midway && { test_stop update KILL || true; } && is_whole
'

test_expect_success 'a commit goes on when a leader is killed' '
	n=$(ask "SELECT max(n) FROM item") && leader=$(cluster_leader) && update_midway && cluster_kill "$leader" &&
	wait "$(cat update.pid)" && rm update.pid && cluster_up && is_whole && test "$(ask "SELECT max(n) FROM item")" = $((n + 1))
'

test_expect_success 'a duplicate at the end takes back all pieces before it' '
	ddb-route -c "INSERT INTO item VALUES (3 * $rows, 0)" &&
	! ask "INSERT INTO item SELECT value, 0 FROM generate_series(2 * $rows, 3 * $rows)" 2>err && grep UNIQUE err &&
	ddb-route -c "DELETE FROM item WHERE id = 3 * $rows" && is_whole
'

test_expect_success 'replicas agree, and a stopped store shows neither locks nor what was aborted' '
	test_within 60 cluster_agree && cluster_down && ddb-node check "$cluster"/node-?/data &&
	ddb-node dump "$cluster/node-1/data" locks --tsv --no-header >locks && test ! -s locks &&
	ddb-node dump "$cluster/node-1/data" rows --tsv --no-header >stored && grep -q "	$rows	" stored && ! grep "	$((2 * rows))	" stored
'

test_expect_success 'UP1: after one, a database of one process is refused by an earlier release' '
	unset DDB_TEST_RUNS && ddb-route --data one -c "CREATE TABLE t (a); INSERT INTO t VALUES (0)" &&
	DDB_TEST_LEVEL=4 ddb-route --data one -c "INSERT INTO t SELECT value FROM generate_series(1, 40000)" &&
	DDB_TEST_LEVEL=4 ddb-route --data one -c "SELECT 1" && ddb-route --data one -c "UPDATE t SET a = a + 1" &&
	! DDB_TEST_LEVEL=4 ddb-route --data one -c "SELECT 1" 2>err && grep "what this program does not know" err &&
	test "$(ddb-route --data one --no-header -c "SELECT min(a) || count(*) FROM t")" = 140001
'

test_done
