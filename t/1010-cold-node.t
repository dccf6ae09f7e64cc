#!/bin/sh
# A node whose rows are not in memory: its loop does not wait for the disk, upkeep reads little, and --memory bounds it (OV6 to OV10).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# Runs need pieces of the usual size for large reads. Their filters spare inserts most reads.
fetched_min=500000
[ -z "${DDB_TEST_RUNS-}" ] || DDB_TEST_RUNS=64 fetched_min=50000

rows=30000
series() {
	echo "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < $1)"
}
ask() {
	ddb-route --timeout 60s --no-header -c "$1"
}
metric() {
	curl -s --noproxy '*' "http://127.0.0.1:$((cluster_base + 51))/metrics" | awk -v name="$1" '$1 == name { printf "%d\n", $2 }'
}
# Starts the node anew, with none of its state in memory.
start_cold() {
	if [ -n "${node:-}" ]; then test_stop node; else cluster_kill node-1 TERM; fi
	state=$cluster/node-1/data/state/data.mdb
	dd if="$state" iflag=nocache count=0 && resident=$(fincore --noheadings --output PAGES "$state" || echo 1) &&
		test_start node ddb-node serve --spin 0 --memory 64MB --data "$cluster/node-1/data" \
			--listen "127.0.0.1:$(cluster_port node-1)" --metrics "127.0.0.1:$((cluster_base + 51))" && node=$(cat node.pid) &&
		ask "SELECT id FROM t WHERE id = 2" && faults_at_start=$(loop_faults)
}
# Page faults for which the thread of the node's loop has waited.
loop_faults() {
	cut -d ' ' -f 12 "/proc/$node/task/$node/stat"
}
# The state has 5000 pages. A few faults are those of the program's own code.
loop_has_not_waited() {
	echo "$(($(loop_faults) - faults_at_start)) faults, $(metric ddb_reads_deferred_total) waits"
	test "$resident" -gt 0 || { test $(($(loop_faults) - faults_at_start)) -lt 50 && test "$(metric ddb_disk_fetched_bytes_total)" -gt $fetched_min; }
}
has_flushed() {
	test "$(metric ddb_unflushed_bytes)" -lt 7000000
}
highest_term() {
	for data in "$1"/node-*/data; do ddb-node dump --json "$data"; done | sed 's/.*"term": *\([0-9]*\).*/\1/' | sort -n | tail -n 1
}

test_expect_success 'too little memory is refused' '
	test_expect_code 64 ddb-node serve --data none --memory 1MB 2>err && grep "at least 64MB" err &&
	test_expect_code 64 ddb-oracle serve --data none --memory much 2>err && grep "not a size" err && ! test -e none
'

test_set_up 'a table of 20 MB' '
	cluster_up -n 1 -m 1 &&
	ask "CREATE TABLE t (id INTEGER PRIMARY KEY, v BLOB); $(series $rows) INSERT INTO t SELECT 2 * i, randomblob(600) FROM s"
'

test_expect_success 'OV6, OV7: scans in both directions, in few large reads' '
	start_cold && test "$(ask "SELECT count(*) FROM t WHERE id <= $rows AND length(v) = 600")" = $((rows / 2)) &&
	ask "SELECT id FROM t WHERE id > $rows ORDER BY id DESC" >found && seq $((2 * rows)) -2 $((rows + 1)) >expected && test_cmp expected found &&
	loop_has_not_waited && test "$(metric ddb_reads_deferred_total)" -lt 1000
'

test_expect_success 'OV7: a scan reads the gaps between cached pages together' '
	start_cold && ask "$(series 4000) SELECT sum(length(v)) FROM s CROSS JOIN t WHERE id = 14 * i" && waits=$(metric ddb_reads_deferred_total) &&
	test "$(ask "SELECT count(*) FROM t WHERE length(v) = 600")" = $rows &&
	loop_has_not_waited && test $(($(metric ddb_reads_deferred_total) - waits)) -lt 250
'

test_expect_success 'OV6, OV7: scattered inserts, of which the last is a duplicate' '
	start_cold && ! ask "$(series 1500) INSERT INTO t SELECT 20 * i + (i < 1500), NULL FROM s" 2>err && grep UNIQUE err &&
	ask "$(series 1500) INSERT INTO t SELECT $rows + 20 * i + 1, NULL FROM s" && loop_has_not_waited
'

test_expect_success 'U5: the middle of a large range comes from a sample' '
	start_cold && ddb-oracle put config/split_bytes 16000000 &&
	test_within 60 sh -c "ddb-split auto --once && test \$(ddb-split list --no-header | wc -l) -gt 1" &&
	loop_has_not_waited && test "$(metric ddb_disk_fetched_bytes_total)" -lt 12000000
'

test_expect_success 'OV6: sizes come from samples of cold pages' '
	start_cold && ddb-status space && loop_has_not_waited
'

test_expect_success 'OV7: a scan reads ahead where long rows and short ones alternate' '
	ask "CREATE TABLE mixed (v BLOB); $(series 2000) INSERT INTO mixed SELECT randomblob(i % 2 * 3000) FROM s" && start_cold &&
	test "$(ask "SELECT count(*) FROM mixed WHERE length(v) = 3000")" = 1000 && test "$(metric ddb_reads_deferred_total)" -lt 200
'

test_expect_success 'OV10: a transaction larger than the overlay is flushed on its way' '
	ask "UPDATE t SET v = randomblob(601)" && test "$(ask "SELECT count(*) FROM t WHERE length(v) = 601")" = $((rows + 1500)) &&
	test "$(metric ddb_unflushed_limit_bytes)" -lt 14000000 && test_within 20 has_flushed &&
	test_stop node && cluster_down
'

test_expect_success 'UP5: nodes that stop together do not pass the leadership around' '
	rm -r "$cluster" && cluster_up -n 3 -m 1 &&
	ask "CREATE TABLE t (id INTEGER PRIMARY KEY, v BLOB); $(series 5000) INSERT INTO t SELECT i, randomblob(600) FROM s" &&
	before=$(cluster_report ddb-node status --no-header | cut -f 7 | sort -n | tail -n 1) && ddb-down "$cluster" &&
	test "$(highest_term "$cluster")" -le $((before + 4))
'

test_done
