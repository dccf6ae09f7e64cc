#!/bin/sh
# Each leniency is counted, ddb.strict replaces it by the answer of a real PostgreSQL, and ddb-pg(7) lists it.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"
command -v curl >/dev/null || test_skip_all 'no curl: install curl'

leniencies() { /usr/bin/python3 -B "$top/t/leniencies/run.py" "$@" >faults && test_cmp /dev/null faults; }
uses() { curl --silent --noproxy '*' --max-time 60 "$metrics" | sed -n "s/^ddb_leniencies_total{leniency=\"$1\"} //p"; }
# counts N COMMAND...: the command uses text_beside_number so many times.
counts() {
	wanted=$(($(uses text_beside_number) + $1)) && shift && "$@" >/dev/null && test "$(uses text_beside_number)" = "$wanted"
}

test_set_up 'both servers' '
	postgresql_up C && pg_up pg --data db --metrics 127.0.0.1:0 &&
	metrics=http://$(sed -n "s/.*event=metrics address=//p" pg.log)/metrics
'

test_expect_success 'the page and the table have the same names and sentences' 'leniencies page'

test_expect_success 'each leniency has a case, which is counted or has the answer of PostgreSQL' '
	leniencies cases user=ddb "$postgresql" "$metrics"
'

test_expect_success 'a statement counts each time that it runs, and not when it is prepared' '
	answer "CREATE TABLE t (n int, s text)" && query="SELECT n FROM t WHERE s = n AND s <> n AND n = 1" && echo "$query" >query &&
	counts 0 answer "PREPARE p AS $query" &&
	counts 3 answer "PREPARE p AS $query; EXECUTE p; EXECUTE p; EXECUTE p" &&
	counts 4 answer "DO \$\$BEGIN FOR i IN 1..4 LOOP PERFORM FROM t WHERE s = n; END LOOP; END\$\$" &&
	counts 5 pgbench --no-vacuum --transactions=5 --file=query --protocol=simple &&
	counts 5 pgbench --no-vacuum --transactions=5 --file=query --protocol=extended &&
	counts 5 pgbench --no-vacuum --transactions=5 --file=query --protocol=prepared
'

test_expect_success 'ddb.strict applies to a statement that was prepared before' '
	test_expect_code 1 sql -c "PREPARE p AS $query" -c "EXECUTE p" -c "SET ddb.strict = on" -c "EXECUTE p" >/dev/null 2>err &&
	grep "operator does not exist: text = integer" err
'

test_expect_success 'a key that says AUTOINCREMENT is no leniency' '
	before=$(uses integer_key) && answer "CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, n int)" &&
	test "$(answer "SET ddb.strict = on; INSERT INTO note (n) VALUES (5) RETURNING id")" = 1 && test "$(uses integer_key)" = "$before"
'

test_expect_success 'a statement that runs as in SQLite for a naming error says so' '
	answer "INSERT INTO t (n, n) VALUES (1, 2)" 2>err && grep "NOTICE:  this statement runs as in SQLite.*more than once" err &&
	answer "SELECT 1 FROM t CROSS JOIN t u ON 1" >/dev/null 2>err && test_cmp /dev/null err
'
test_done
