#!/bin/sh
# A database stops growing at its size limit, on every path, and ddb-status shows size, limit and load.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

ask() { # DATABASE SQL: in SQLite's dialect, through a gateway of its own
	ddb-route --no-header --database "$1" -c "$2"
}
tenant() { # SQL
	sql -U ann -d shop -At --set=VERBOSITY=verbose -c "$1"
}
fails() { # WORDS COMMAND...
	words=$1
	shift
	if "$@" 2>err; then return 1; fi
	cat err && grep -q "$words" err
}
rows() { # FIRST LAST: a query for rows of a kilobyte
	echo "SELECT n AS id, repeat('x', 1000) AS v FROM generate_series($1, $2) n"
}
shown() { # DATABASE COLUMNS
	ddb-status databases | grep "^$1	" | cut -f "$2"
}
too_large='would exceed its size limit'

test_set_up 'a cluster with two tenants' '
	cluster_up -m 1 -n 1 && pg_up pg --http 127.0.0.1:0 &&
	sql -c "CREATE USER tester SUPERUSER" -c "CREATE USER ann" -c "CREATE DATABASE shop OWNER ann" -c "CREATE DATABASE next" &&
	tenant "CREATE TABLE t (id int PRIMARY KEY, v text)" && sql -d next -c "CREATE TABLE t (id int PRIMARY KEY, v text)"
'

test_expect_success 'only a superuser sets a limit, in either dialect' '
	ddb-route -c "ALTER DATABASE shop SET ddb.size_limit TO 1.5GB" && test "$(tenant "PRAGMA size_limit")" = 1610612736 &&
	sql -c "ALTER DATABASE shop SET ddb.size_limit = '\''200 kB'\''" &&
	sql -c BEGIN -c "ALTER DATABASE shop RESET ddb.size_limit" -c ROLLBACK &&
	fails 42501 tenant "ALTER DATABASE shop RESET ddb.size_limit" && tenant "ALTER DATABASE shop RESET ALL" &&
	tenant "PRAGMA rights = '\''ALTER DATABASE shop RESET ddb.size_limit'\''" &&
	fails "write a size" sql -c "ALTER DATABASE shop SET ddb.size_limit = 5" &&
	fails "was not created" ddb-route -c "ALTER DATABASE shpo SET ddb.size_limit = '\''1MB'\''" &&
	test "$(ask shop "PRAGMA size_limit")" = 204800 && test "$(answer "PRAGMA size_limit")" = 0
'

test_expect_success 'what would not fit is refused, and leaves nothing behind (DB3)' '
	tenant "INSERT INTO t $(rows 1 150)" && sql -c "COPY ($(rows 201 300)) TO STDOUT CSV HEADER" >more.csv &&
	for statement in "INSERT INTO t $(rows 201 300)" "UPDATE t SET v = v || v" "COPY t FROM STDIN CSV HEADER" "CREATE INDEX i ON t (v)" \
		"CREATE TABLE u AS TABLE t" "CREATE TABLE u AS $(rows 1 3000)" "CREATE MATERIALIZED VIEW u AS TABLE t" \
		"BEGIN; DELETE FROM t WHERE id = 1; INSERT INTO t $(rows 201 300); COMMIT"; do
		fails "53100.*$too_large of 200kB" tenant "$statement" <more.csv || return 1
	done &&
	fails "$too_large" ask shop "CREATE TABLE u AS SELECT * FROM t" && fails "$too_large" ask shop "PRAGMA spread_tables = t" &&
	fails "$too_large" ddb-route import --database shop more.csv t &&
	test "$(ask shop "SELECT count(*) FROM sqlite_schema WHERE name IN ('\''i'\'', '\''u'\'')")" = 0 &&
	test "$(tenant "SELECT sum(length(v)) FROM t")" = 150000 && tenant "INSERT INTO t $(rows 151 190)"
'

test_expect_success 'above its limit a database still updates and deletes, and its neighbour grows (DB4)' '
	sql -c "ALTER DATABASE shop SET ddb.size_limit = '\''100kB'\''" && fails 53100 tenant "INSERT INTO t VALUES (0, NULL)" &&
	tenant "UPDATE t SET v = upper(v)" && tenant "DELETE FROM t WHERE id > 180" && sql -d next -c "INSERT INTO t $(rows 1 300)"
'

if command -v curl >/dev/null; then
	test_expect_success 'a client of HTTP gets SQLITE_FULL' '
		sql -c "CREATE TABLE m (v text)" -c "ALTER DATABASE ddb SET ddb.size_limit = '\''1B'\''" &&
		curl --silent --noproxy "*" --user tester: "http://127.0.0.1:$(sed -n "s/.*serves HTTP clients on .*://p" pg.log)/v3/pipeline" \
			--data "{\"requests\": [{\"type\": \"execute\", \"stmt\": {\"sql\": \"INSERT INTO m VALUES (1)\"}}]}" >out &&
		cat out && grep -q SQLITE_FULL out && sql -c "ALTER DATABASE ddb RESET ddb.size_limit"
	'
else
	test_skip 'a client of HTTP gets SQLITE_FULL' 'no curl'
fi

is_reported() {
	ddb-status check | grep "size limits: shop"
}
has_load() {
	tenant "SELECT id FROM t" >/dev/null && shown shop 5,6 | awk '$1 > 0 && $2 > $1 { found = 1 } END { exit !found }'
}
test_expect_success 'status tells apart the databases of one range, and reports the full one' '
	ddb-status databases && test "$(shown shop 3,4)" = "102400	yes" && test "$(shown next 3,4)" = "\\N	no" &&
	test $(($(shown shop 2) / 20000)) = 9 && test $(($(shown next 2) / 20000)) = 15 && test_within 60 has_load &&
	ddb-status databases --json | grep "\"limit\":102400" && test_within 60 is_reported
'

test_expect_success 'copies, restores and dumps have the limit, and all rows above it' '
	sql -c "CREATE DATABASE copied TEMPLATE shop" -c "CREATE DATABASE loaded" && ddb-dump --database shop >shop.sql &&
	ddb-route --database loaded shop.sql && ddb-backup full saved && ddb-backup restore --database shop --as restored saved &&
	for name in copied loaded restored; do
		test "$(ask $name "PRAGMA size_limit; SELECT count(*) FROM t" | xargs)" = "102400 180" || return 1
	done
'

test_expect_success 'DELETE, TRUNCATE and DROP make room, also for other gateways' '
	for statement in "DELETE FROM t" "TRUNCATE t" "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v text); GRANT ALL ON t TO ann"; do
		fails 53100 tenant "INSERT INTO t $(rows 1001 1060)" && ask shop "$statement" &&
		test_within 30 tenant "INSERT INTO t $(rows 1 60)" || return 1
	done &&
	! is_reported
'

test_expect_success 'a directory has a limit too' '
	ddb-route --data one -c "CREATE TABLE t (v); INSERT INTO t VALUES (zeroblob(9000)); PRAGMA spread_tables = t" &&
	ddb-route --data one -c "ALTER DATABASE CURRENT_CATALOG SET ddb.size_limit = '\''9kB'\''" &&
	fails "$too_large" ddb-route --data one -c "INSERT INTO t VALUES (zeroblob(1000))" &&
	ddb-route --data one -c "UPDATE t SET v = randomblob(9000)" && ddb-status databases --data one | grep "	9216	yes"
'

test_done
