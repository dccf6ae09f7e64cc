#!/bin/sh
# ddb-route --threads: one port, several loops; to clients and operators it is one gateway.
. t/lib/tap.sh
. "$top/t/lib/pg.sh"
. "$top/t/lib/cluster.sh"

metrics() {
	curl --silent --fail "http://$(sed -n 's/.*event=metrics address=//p' pg.log)/metrics" >metrics
}
sleepers_are() {
	test "$(answer "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'")" = "$1"
}

test_set_up 'three threads, beside a database in their process' '
	pg_up pg --data db --threads 3 --drain 120s --metrics 127.0.0.1:0 --listen 127.0.0.1:0 && DDB_ORACLE=unix:$trash/db/oracle-1/socket && export DDB_ORACLE &&
	sql -c "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)"
'

test_expect_success 'each sees a definition at once, and no increment is lost' '
	for i in 1 2 3; do sql -c "ALTER TABLE t ADD c$i int" && answer "SELECT c$i FROM t" || return; done &&
	yes "UPDATE t SET n = n + 1;" | head -n 100 >add.sql &&
	for i in 1 2 3 4 5 6; do test_start "writer-$i" sql -f add.sql; done && kill -HUP "$pg_pid" &&
	for i in 1 2 3 4 5 6; do wait "$(cat "writer-$i.pid")" && rm "writer-$i.pid" || return; done &&
	test "$(answer "SELECT n FROM t")" = 600
'

test_expect_success 'they get the connections in turn, and their counters add up' '
	metrics && grep "^ddb_connections_total" metrics >counts && cat counts &&
	test "$(grep -c "{thread=\"[123]\"} [4-6]$" counts)" = 3 && test "$(grep -c "^# TYPE ddb_connections_total" metrics)" = 1 &&
	cluster_report ddb-route status --json "$(sed -n "s/.*serves on .* address=//p" pg.log)" >status && cat status &&
	grep "\"commits_one_range\":6[0-9][0-9]" status && cluster_report ddb-status versions --tsv >versions && test "$(grep -c ^gateway versions)" = 1
'

test_expect_success 'a cancel request finds its session, whichever thread gets it' '
	for i in 1 2 3; do test_start "sleeper-$i" env --default-signal=INT psql --no-psqlrc -c "SELECT pg_sleep(600)"; done &&
	test_within 30 sleepers_are 3 &&
	for i in 3 1 2; do test_expect_code 1 test_stop "sleeper-$i" INT && grep "canceling statement" "sleeper-$i.err" || return; done
'

test_expect_success 'the port cannot be taken twice, and threads are for --pg' '
	test_expect_code 73 ddb-route --threads 2 --pg "127.0.0.1:$PGPORT" 2>err && grep "port is in use" err &&
	test_expect_code 64 ddb-route --threads 2 --listen 127.0.0.1:0 2>err && grep "is for --pg" err
'

test_expect_success 'after SIGTERM every thread finishes its transactions' '
	for i in 1 2 3; do
		test_start "last-$i" sql -c BEGIN -c "INSERT INTO t (id) VALUES (1$i)" -c "SELECT pg_sleep(0) WHERE false" -c "\\! until [ -e go ]; do sleep 0.1; done" -c COMMIT
	done && test_within 30 sleepers_are 3 && kill -TERM "$pg_pid" && test_within 30 grep event=stopping pg.log && : >go &&
	for i in 1 2 3; do wait "$(cat "last-$i.pid")" && rm "last-$i.pid" || return; done &&
	wait "$pg_pid" && rm pg.pid && test "$(ddb-route --data db --no-header -c "SELECT count(*) FROM t")" = 4
'

test_expect_success 'ddb-up gives a gateway as many threads as the processors allow' '
	threads_are() { tr "\0" " " <"/proc/$(cluster_pid route-1)/cmdline" | grep -e "--threads $1 $"; } &&
	unset DDB_THREADS && export OMP_NUM_THREADS=10 && cluster_up -A -m 1 && threads_are 3 && psql --no-psqlrc "$DDB_PG" -c "SELECT 1" &&
	cluster_kill route-1 TERM && OMP_NUM_THREADS=64 && cluster_up && threads_are 6 &&
	cluster_kill route-1 TERM && cluster_up -t 2 && threads_are 2 && cluster_down &&
	test_expect_code 64 ddb-up -t 0 "$cluster" 2>err && grep "threads: from 1 to 256" err
'

test_done
