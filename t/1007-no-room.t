#!/bin/sh
# When the data has filled all disks, DELETE, TRUNCATE and DROP work, and writes resume after config/collect_age (A9, A10, A11).
test_seconds=1800
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

small=$trash/small
mkdir -p "$small"
mount -t tmpfs -o size=48m none "$small" 2>/dev/null || test_skip_all 'mounting a small file system takes root'
trap 'test_end_processes; umount --lazy "$small" "$cluster"/node-?/data 2>/dev/null; test_cleanup' EXIT

sql() {
	# shellcheck disable=SC2086 # options
	ddb-route $where --timeout 60s --no-header -c "$1"
}

tables='CREATE TABLE IF NOT EXISTS log (id INTEGER PRIMARY KEY, n, b); CREATE INDEX IF NOT EXISTS log_n ON log (n);
	CREATE TABLE IF NOT EXISTS note (id INTEGER PRIMARY KEY, log REFERENCES log ON DELETE SET NULL);
	CREATE TABLE IF NOT EXISTS probe (a)'

# fill ROWS: so many at a time, until writes stay refused. Flushes free some log.
fill() {
	sql "$tables" || return
	for _ in 1 2 3; do
		while sql "INSERT INTO log (n, b) SELECT value, randomblob(960) FROM generate_series(1, $1)" 2>err; do :; done
		cat err && grep -q "nearly full" err && sleep 2 || return
	done
}

# As much as was refused before.
writes() {
	sql "INSERT INTO probe SELECT randomblob(960) FROM generate_series(1, $1)" 2>err
}

used() {
	df --output=pcent "$1" | tr -dc 0-9
}

# collect_after SECONDS: of the database in a directory.
collect_after() {
	test_start server ddb-route --data "$small/db" --listen 127.0.0.1:0 && test_within 30 grep event=started server.err &&
		ddb-oracle put config/collect_age "$1" -o "unix:$small/db/oracle-1/socket" && test_stop server
}

test_expect_success 'a database in a directory is full' '
	where="--data $small/db" && collect_after 5 && fill 500
'

# The store holds it for up to 7 seconds while it frees space. Only a machine that is too busy for that may refuse it, and only after that time.
first_write() {
	began=$(date +%s)
	writes "$1" || { cat err && test $(($(date +%s) - began)) -ge 7 && test_within 65 writes "$1"; }
}

# The age is 5 seconds, and after a start the oracle's time may be 3 seconds ahead of the clock (O1).
test_expect_success 'its rows are deleted, and the first write after config/collect_age succeeds' '
	sql "DELETE FROM log" && test "$(sql "SELECT count(*) FROM log")" = 0 && sleep 9 && first_write 500 && fill 500
'

test_expect_success 'the same by DROP TABLE, when another file has taken the last byte' '
	! cat /dev/zero >"$small/filler" 2>/dev/null && sql "DROP TABLE log" && test_within 65 writes 500
'

test_expect_success 'it is full of small rows' '
	rm "$small/filler" && sql "CREATE TABLE tiny (id INTEGER PRIMARY KEY, n); CREATE INDEX tiny_n ON tiny (n)" && collect_after 600 &&
	while sql "INSERT INTO tiny (n) SELECT value FROM generate_series(1, 20000)"; do :; done
'

if [ -z "${DDB_TEST_RUNS-}" ]; then
	# Their tombstones would split all pages, and do not fit. Each start of the program needs a segment of the log.
	test_expect_success 'most of them are deleted, and the program is started again and again' '
		sql "DELETE FROM tiny WHERE id % 10 <> 0" && left=$(sql "SELECT count(*) FROM tiny") &&
		for _ in $(seq 20); do sql "SELECT 1" >/dev/null || return; done && test "$(du -sm "$small/db/node-1/data/log" | cut -f 1)" -lt 15 &&
		collect_after 5 && test_within 65 writes 500 && test "$(sql "SELECT count(*) FROM tiny")" = "$left" && test "$(sql "PRAGMA integrity_check")" = ok
	'
else
	# Runs hold so many that one DELETE would exceed the reserve.
	test_expect_success 'most of them are deleted, a tenth at a time' '
		left=$(sql "SELECT count(*) FROM tiny WHERE id % 10 = 0") && collect_after 5 &&
		for digit in 1 2 3 4 5 6 7 8 9; do test_within 65 sql "DELETE FROM tiny WHERE id % 10 = $digit" || return; done &&
		test_within 65 writes 500 && test "$(sql "SELECT count(*) FROM tiny")" = "$left" && test "$(sql "PRAGMA integrity_check")" = ok
	'
fi

test_expect_success 'three nodes are full' '
	where= && for node in 1 2 3; do
		mkdir -p "$cluster/node-$node/data" && mount -t tmpfs -o size=300m none "$cluster/node-$node/data" || return
	done &&
	cluster_up -m 1 && ddb-oracle put config/collect_age 5 && sql "$tables" && ddb-split at log 20000 40000 &&
	sql "INSERT INTO log (id) VALUES (1); INSERT INTO note VALUES (1, 1)" && fill 5000
'

test_expect_success 'ddb-status shows the disk as df does' '
	shows_df() { ddb-status summary "$cluster" >screen; grep "disk  *free  *reusable  *state" screen && grep "^  *1  127.* $(used "$cluster/node-1/data")% " screen; } &&
	test_within 10 shows_df
'

test_expect_success 'DELETE changes indexes and children, also under a name, and survives a crash; writes resume' '
	ddb-route --timeout 60s --txn-id full -c "DELETE FROM log WHERE id < 3" &&
	test "$(sql "SELECT count(*) FROM note WHERE log IS NULL")" = 1 &&
	sql "DELETE FROM log WHERE id % 10 <> 0" && left=$(sql "SELECT count(*) FROM log") &&
	for node in 1 2 3; do cluster_kill "node-$node" || return; done && cluster_up &&
	test_within 65 writes 5000 && test "$(sql "SELECT count(*) FROM log")" = "$left" && test "$(sql "PRAGMA integrity_check")" = ok
'

if command -v psql >/dev/null; then
	test_expect_long 'TRUNCATE of a PostgreSQL client' '
		fill 5000 && psql -X "$DDB_PG" -c "TRUNCATE log RESTART IDENTITY CASCADE" && test_within 65 writes 5000
	'
else
	test_skip 'TRUNCATE of a PostgreSQL client' 'no psql'
fi

# Space returns in steps, and the write before may have taken all of the first.
test_expect_success 'DROP TABLE, which changes a child; all replicas hold the same' '
	test_within 65 sql "BEGIN; INSERT INTO log (id) VALUES (-1); INSERT INTO note VALUES (2, -1); COMMIT" && fill 5000 &&
	sql "PRAGMA foreign_keys = ON; DROP TABLE log" && test_within 65 writes 5000 && test_within 60 cluster_agree 3
'

test_done
