#!/bin/sh
# Texts, values and clients as they should not be: each has its answer, and the gateway goes on as it was.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (1, 1), (2, 2)"'

rows() {
	test "$(ddb-route --no-header -c "SELECT count(*) FROM t")" = "$1"
}

test_expect_success 'a NUL byte ends no statement early' '
	printf "DELETE FROM t\\0 WHERE id = 1;\n" >nul.sql && test_expect_code 64 ddb-route nul.sql 2>err &&
	grep "^ddb-route: nul.sql:1:14: a statement cannot have a NUL byte in it" err && rows 2 &&
	printf "INSERT INTO t VALUES (3, '\''a\\0b'\'');" >nul.sql && test_expect_code 64 ddb-route nul.sql 2>err && rows 2
'

test_expect_success 'text that is no UTF-8 comes back byte by byte' '
	printf "UPDATE t SET v = '\''\\377\\376x'\'' WHERE id = 1;" | ddb-route && ddb-route --no-header -c "SELECT hex(v), length(v) FROM t WHERE id = 1" >out &&
	printf "FFFE78\t3\n" >expected && test_cmp expected out &&
	ddb-route --json -c "SELECT v FROM t WHERE id = 1" >out && printf "{\"v\":\"\\357\\277\\275\\357\\277\\275x\"}\n" >expected && test_cmp expected out
'

test_expect_success 'a statement of 1 MB, and a script of 10 000' '
	{ printf "SELECT length('\''" && head -c 1048576 /dev/zero | tr "\\0" x && printf "'\'');"; } >long.sql && test "$(ddb-route --no-header long.sql)" = 1048576 &&
	awk "BEGIN { for (i = 0; i < 10000; i++) print \"SELECT 1;\" }" | ddb-route --no-header | wc -l >count && test "$(cat count)" -eq 10000
'

test_expect_success 'numbers out of range are what SQLite makes of them, or an error' '
	test "$(ddb-route --quote -c "SELECT 9223372036854775807, 9223372036854775808, 1e999, -1e999")" = "9223372036854775807,9.223372036854776e+18,9e999,-9e999" &&
	test_expect_code 1 ddb-route -c "SELECT 0x10000000000000000" 2>err && grep "hex literal too big" err &&
	test_expect_code 1 ddb-route -c "SELECT sum(9223372036854775807) FROM t" 2>err && grep "integer overflow .22003." err &&
	test_expect_code 1 ddb-route -c "INSERT INTO t VALUES (9223372036854775808, 1)" 2>err && grep "datatype mismatch" err
'

test_expect_success 'what is too large is refused, and says how large it may be' '
	test_expect_code 65 ddb-route -c "INSERT INTO t VALUES (9, zeroblob(70000000))" 2>err && grep "and the limit is 32000000" err &&
	ddb-route -c "INSERT INTO t VALUES (9, zeroblob(17000000))" && rows 3 && ddb-route -c "DELETE FROM t WHERE id = 9" && rows 2
'

command -v psql >/dev/null || test_skip 'clients of PostgreSQL' 'no psql: install postgresql-client'

pg_up() {
	setsid ddb-route --pg 127.0.0.1:0 --log "$trash/pg.log" &
	pg_pid=$!
	echo "$pg_pid" >pg.pid
	test_within 30 grep -q "serves PostgreSQL clients on" "$trash/pg.log" &&
		PGPORT=$(sed -n 's/.*serves PostgreSQL clients on .*://p' "$trash/pg.log") && export PGPORT
}
resident_kb() {
	awk '/^RssAnon/ { print $2 }' "/proc/$pg_pid/status"
}

if command -v psql >/dev/null; then
	PGHOST=127.0.0.1 PGUSER=tester PGDATABASE=ddb PGCONNECT_TIMEOUT=60
	export PGHOST PGUSER PGDATABASE PGCONNECT_TIMEOUT

	test_expect_success 'a result of 200 MB streams: the gateway holds little of it' '
		pg_up && psql --no-psqlrc --quiet --command="SELECT 1" >out && before=$(resident_kb) &&
		psql --no-psqlrc --command="COPY (SELECT printf('\''%0200d'\'', n) FROM generate_series(1, 1000000) AS n) TO STDOUT" | wc -c >count &&
		test "$(cat count)" -eq 201000000 && test $(($(resident_kb) - before)) -lt 32768
	'

	test_expect_success 'quotes that double at every level of a record fill no memory' '
		before=$(resident_kb) && nested=1 && for level in $(seq 30); do nested="ROW($nested)"; done &&
		test_expect_code 1 psql --no-psqlrc --command="SELECT $nested" 2>err && cat err && grep "requested length too large: the values of a record take more than 64 MB" err &&
		test $(($(awk "/^VmHWM/ { print \$2 }" "/proc/$pg_pid/status") - before)) -lt 1048576
	'

	test_expect_success 'who vanishes in a transaction leaves the rows that it had its turn at' '
		mkfifo commands && test_start client sh -c "exec psql --no-psqlrc 0<>commands" &&
		echo "BEGIN; UPDATE t SET v = 7 WHERE id = 2; SELECT '\''holds'\'';" >commands && test_within 30 grep holds client.out && ! test_stop client KILL &&
		test_within 30 ddb-route -c "UPDATE t SET v = v + 1 WHERE id = 2" && test "$(ddb-route --no-header -c "SELECT v FROM t WHERE id = 2")" = 3
	'

	test_expect_success 'the gateway ends' 'kill "$pg_pid" && test_within 30 test_gone "$pg_pid"'
fi

test_expect_success 'the cluster ends' 'cluster_down'

test_done
