#!/bin/sh
# Imports continue after a kill, and ddb-status shows what the node uses meanwhile.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

is() {
	test "$(ddb-route --no-header --tsv -c "$1" | tr "\t\n" "  ")" = "$2 "
}
lines() {
	echo n,filler && seq -f "%g,$(printf %0100d 0)" "$1"
}

test_set_up 'a cluster, and a table without a key' 'cluster_up -n 1 -m 1 -t 1 && ddb-route -c "CREATE TABLE t (n INT NOT NULL, filler TEXT)"'

test_expect_success 'after a kill, the same command inserts the remaining rows once' '
	mkfifo pipe && exec 7<>pipe && test_start victim ddb-route import --csv --resume one --batch 400 pipe t && lines 1000 >&7 &&
	test_within 60 is "SELECT count(*) FROM t" 800 && { test_stop victim KILL || :; } && exec 7>&- &&
	lines 1500 >t.csv && ddb-route import --resume one t.csv T >out 2>err && grep "continues after 800 records" err && grep "	700	0	1502" out &&
	ddb-route import --resume one t.csv t >out && grep "	0	0	1502" out && is "SELECT count(*), count(DISTINCT n) FROM t" "1500 1500"
'

test_expect_success 'other input, shorter input and an empty name are refused' '
	lines 1600 | sed s/^7,/8,/ >other.csv && lines 10 >short.csv &&
	for file in other.csv short.csv; do ! ddb-route import --resume one $file t 2>err && grep "does not begin with the 1500" err || return 1; done &&
	test_expect_code 64 ddb-route import --resume "" t.csv t && is "SELECT count(*) FROM t" 1500
'

test_expect_success 'through a gateway: a bad row is corrected, and one that was left out is not met again' '
	remote="ddb-route import -r 127.0.0.1:$(cluster_port route-1) --resume one --batch 10" &&
	lines 1530 | sed "s/^15[02]5,/,/" >t.csv && ! $remote --bad-max 1 t.csv t 2>err && grep "the same command goes on" err &&
	lines 1530 | sed "s/^1505,/,/" >t.csv && $remote t.csv t && is "SELECT count(*), count(DISTINCT n) FROM t" "1529 1529"
'

test_expect_success 'of two runs under one name, the one that is overtaken stops' '
	exec 7<>pipe && test_start slow ddb-route import --csv --resume one --batch 10 pipe t && test_within 60 grep continues slow.err &&
	lines 1540 | sed "s/^1505,/,/" >t.csv && ddb-route import --resume one t.csv t && cat t.csv >&7 &&
	test_within 60 grep "another run has continued" slow.err && exec 7>&- && is "SELECT count(*) FROM t" 1539
'

test_expect_success 'so does a run whose import was begun anew with other rows, and has come as far' '
	exec 7<>pipe && test_start stale ddb-route import --csv --resume one --batch 10 pipe t && test_within 60 grep continues stale.err &&
	ddb-route -c "UPDATE ddb_imports SET checksum = ~checksum" && lines 1550 | sed "s/^1505,/,/" >&7 &&
	test_within 60 grep "another run has continued" stale.err && exec 7>&- && is "SELECT count(*) FROM t" 1539
'

test_expect_success 'a table of a SQLite database continues with its rows, and then with its indexes' '
	sqlite3 file.db "CREATE TABLE big (id INTEGER PRIMARY KEY AUTOINCREMENT, n CHECK (n > 0)); CREATE TABLE small AS SELECT 1 AS a;
		CREATE INDEX first ON big (n); CREATE UNIQUE INDEX second ON big (n, id); PRAGMA ignore_check_constraints = ON;
		INSERT INTO big SELECT value, 3000 - value FROM generate_series(1, 3000)" &&
	ddb-route -c "DROP TABLE ddb_imports; CREATE INDEX second ON t (n)" && ! ddb-route import --resume two file.db &&
	sqlite3 file.db "UPDATE big SET n = 1 WHERE n = 0" &&
	! ddb-route import --resume two file.db 2>err && grep "big continues after 2... rows" err && grep second err &&
	ddb-route -c "DROP INDEX second" && ddb-route import --resume two file.db >out 2>err && grep "after 3000 rows" err && grep -x "big	3000" out &&
	ddb-route import --resume two file.db 2>err && test "$(grep -c "with the same rows" err)" = 2 &&
	is "SELECT count(*) FROM ddb_imports; SELECT count(*) FROM sqlite_schema WHERE tbl_name = '\''big'\''; PRAGMA integrity_check" "0 3 ok"
'

has_resources() {
	ddb-status resources --no-header | awk -F "\t" '$1 == 1 && $3 + 0 > 100000 && $11 + 0 > 0' | grep . &&
		ddb-status summary | grep "memory .*B, processor [0-9]*%, disk waits [0-9]*%, flush lag"
}
test_expect_success 'ddb-status shows the resources of a node, and none of a silent one' '
	test_within 60 has_resources && cluster_kill node-1 KILL && ddb-status resources --json | grep "\"memory\":null" && cluster_down
'

test_done
