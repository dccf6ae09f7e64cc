#!/bin/sh
# Feeds and increments read only the ranges that have changed, and miss nothing. A hold keeps only its own database's old versions.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# Requests to all ranges in a second, over the last ten.
asked_at_most() {
	ddb-split list --tsv --no-header >ranges && test "$(awk -F '\t' '{ sum += $10 } END { printf "%d", sum }' ranges)" -le "$1"
}

# Twenty lists from all ranges would be 80 requests a second. So many may also come from the feed, after a stall.
lists_locks_cheaply() {
	sql -At -c BEGIN -c "SELECT FROM t WHERE id IN (5, 205) FOR UPDATE" -f lists.sql >counts && grep -x 2 counts && asked_at_most 60 && return
	sleep 5
	return 1
}

updates_are() {
	test "$(grep -c '"op":"update"' "$1")" -eq "$2"
}

old_bytes() {
	ddb-status space --tsv --no-header | awk -F '\t' -v name="$1" '$2 == name { print $5 }'
}

is_collected() {
	test "$(old_bytes "$1")" = 0
}

readers_are() {
	test "$(ddb-oracle get --prefix collect/reader/ --no-header | wc -l)" -eq "$1"
}

test_set_up 'a table of 40 ranges' '
	cluster_up -m 1 -A && pg_up &&
	sql -c "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT g, 0 FROM generate_series(1, 400) g" &&
	seq 10 10 390 | ddb-split at t - >/dev/null && ddb-backup full saved --hold 1h && ddb-changes --once --cursor all
'

test_expect_success 'an idle feed leaves the ranges alone' '
	{ ddb-changes --cursor all >lines & echo $! >feed.pid; } &&
	sql -c "UPDATE t SET n = n + 1 WHERE id IN (5, 205, 395)" && test_within 60 updates_are lines 3 &&
	sleep 5 && test_within 200 asked_at_most 50
'

test_expect_success 'so does a list of row locks' '
	seq 20 | sed "s/.*/SELECT count(*) FROM ddb_row_locks;/" >lists.sql &&
	test_within 200 lists_locks_cheaply
'

test_expect_success 'the feed has each change once across a split and the loss of a node, and so has an increment' '
	sql -c "UPDATE t SET n = n + 1 WHERE id = 107" && ddb-split at t 105 >/dev/null && ddb-backup incr saved 2>err &&
	sql -c "UPDATE t SET n = n + 1 WHERE id % 100 = 0" && cluster_kill node-3 && test_within 120 updates_are lines 8 &&
	ddb-backup incr saved --hold 0 2>>err && ! grep "full backup" err &&
	ddb-backup restore --data restored saved && test "$(ddb-route --data restored --no-header -c "SELECT sum(n) FROM t")" = 8
'

test_set_up 'three databases in one range' '
	kill "$(cat feed.pid)" && test_within 120 sql -c "SELECT count(*) FROM t" &&
	for name in reading fed free; do
		sql -c "CREATE DATABASE $name" &&
			sql -d "$name" -c "CREATE TABLE $name (id int PRIMARY KEY, n int); INSERT INTO $name VALUES (1, 1)" || return 1
	done
'

test_expect_success 'a transaction and a feed keep their old versions, and not those of their neighbour' '
	ddb-changes --database fed --once --cursor fed && test_within 60 readers_are 2 &&
	mkfifo in && { sql -At -d reading <in >out 2>err & } && exec 3>in &&
	echo "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 7; SELECT count(*) FROM reading WHERE id = 2;" >&3 &&
	test_within 60 grep -x 0 out && test_within 60 readers_are 3 &&
	for name in reading fed free; do sql -d "$name" -c "UPDATE $name SET n = 2" || return 1; done &&
	ddb-oracle put config/collect_age 5 && test_within 120 is_collected free &&
	ddb-changes --database fed --once --cursor fed >lines && updates_are lines 1 && test "$(old_bytes reading)" -gt 0
'

test_expect_success 'the transaction commits, and its old versions go' '
	echo "INSERT INTO reading VALUES (2, 2); COMMIT; SELECT 8;" >&3 && test_within 60 grep -x 8 out && exec 3>&- &&
	test_within 120 is_collected reading
'

test_done
