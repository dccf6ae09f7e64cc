#!/bin/sh
# J44: restored objects use the functions that their database has now.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v pg_dump >/dev/null || test_skip_all 'pg_dump is missing'

pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "${DDB_PG%/*}/$database" "$@"
}
# shows QUERY ROWS
shows() {
	pg -c "$1" >rows && cat rows && test "$(xargs <rows)" = "$2"
}
# use NAME: creates a database for the following commands.
use() {
	database=$1 && psql -Xq "$DDB_PG" -c "CREATE DATABASE $1"
}

cat >calls.sql <<'END'
CREATE FUNCTION f(x int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN x + 1; END';
CREATE TABLE log (n int);
CREATE TABLE t (k int PRIMARY KEY CHECK (f(k) < 100), d int DEFAULT f(1), g int GENERATED ALWAYS AS (f(k)) STORED);
CREATE INDEX ON t (f(d));
CREATE RULE r AS ON INSERT TO t DO ALSO INSERT INTO log VALUES (f(new.k));
CREATE VIEW v AS SELECT f(k) AS n FROM t;
INSERT INTO t VALUES (1);
END

test_set_up 'a cluster, and a backup of objects that call f(int)' '
	cluster_up -n 1 -m 1 && use calls && pg -f calls.sql && ddb-backup incr --rate 0 saved
'

test_expect_success 'a function that a dump has spelled otherwise does not return beside itself' '
	pg_dump -s "${DDB_PG%/*}/calls" >calls.dump && use reloaded && pg -f calls.dump && pg -c "DROP TABLE t CASCADE" &&
	ddb-backup restore saved --database calls --into reloaded -t t -t v &&
	shows "SELECT count(*) FROM pg_proc WHERE proname = \$\$f\$\$" 1 &&
	pg -c "INSERT INTO t VALUES (2)" && shows "TABLE v" "2 3" && shows "TABLE log" 3 &&
	shows "SELECT k FROM t WHERE f(d) = 3 ORDER BY k" "1 2" && ! pg -c "DROP FUNCTION f"
'

test_expect_success 'all restored objects follow CREATE OR REPLACE' '
	pg -c "CREATE OR REPLACE FUNCTION f(x integer) RETURNS int LANGUAGE plpgsql IMMUTABLE AS \$\$BEGIN RETURN x + 10; END\$\$" &&
	pg -c "INSERT INTO t VALUES (3)" && shows "SELECT f(1)" 11 && shows "TABLE v" "11 12 13" && shows "TABLE log" "3 13" &&
	shows "SELECT * FROM t WHERE f(d) = 21" "3|11|13" && ! pg -c "INSERT INTO t VALUES (95)"
'

test_expect_success 'so does a copy; the function itself exists already, and is not the exact one' '
	ddb-backup restore saved --database calls --into reloaded -t t --as copy && shows "INSERT INTO copy VALUES (2) RETURNING d" 11 &&
	! ddb-backup restore saved --database calls --into reloaded -t "f(int)" 2>err && grep "f(integer) exists already" err &&
	pg -c "DROP TABLE t CASCADE" &&
	test_expect_code 77 ddb-backup restore saved --database calls --into reloaded -t t --exact 2>err && grep "f(integer) has changed" err &&
	shows "SELECT count(*) FROM pg_proc WHERE proname = \$\$f\$\$" 1
'

test_done
