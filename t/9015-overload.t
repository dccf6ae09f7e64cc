#!/bin/sh
# Under overload, statements are answered or refused with a time to retry, and others go on (OV1 to OV6). t/unit/txn/admission.cpp has the rates.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# metric node|gateway NAME
metric() {
	[ "$1" = node ] && port=$((cluster_base + 51)) || port=$((cluster_base + 52))
	curl -s --noproxy '*' "http://127.0.0.1:$port/metrics" | awk -v name="$2" '$1 == name { print $2 }'
}
has_counted() {
	test "$(metric "$1" "$2")" -gt "${3:-0}"
}
# sessions COUNT TIMEOUT SQL: so many sessions at once run it six times each; their errors are in `errors`.
sessions() (
	: >errors
	for _ in $(seq "$1"); do
		yes "$3" | head -n 6 | PGOPTIONS="-c statement_timeout=$2" psql -XqAt -v VERBOSITY=verbose 2>>errors &
	done
	wait
)
is_refused_in_pg() {
	sessions 24 50 "$scan;" && grep -m 1 53000 errors && grep -m 1 "try again in" errors
}
# Reads expire only until the gateway limits their kind, and it may do so in time. Each round therefore sends a new kind, and leaves it running.
round=0
expires_reads() {
	[ "$round" -eq 0 ] || test_stop load
	round=$((round + 1)) refused=$(metric gateway ddb_statements_refused_total)
	echo "SELECT sum(v) FROM s AS s$round WHERE v > 0" >scan.sql && test_start load ddb-bench sql -c 200 -d 1h --timeout 300ms scan.sql &&
		test_within 60 has_counted gateway ddb_statements_refused_total "$refused" && test_within 1 has_counted node ddb_reads_expired_total
}
scan='SELECT sum(v) FROM s WHERE v > 0'
rows=300000

test_set_up 'a node whose rows are on disk only' '
	cluster_up -n 1 -m 1 &&
	ddb-route -c "CREATE TABLE s (id INTEGER PRIMARY KEY, v INT); CREATE TABLE t (id INTEGER PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0);
		WITH RECURSIVE g(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM g WHERE i < $rows) INSERT INTO s SELECT i, 1 FROM g" &&
	cluster_kill node-1 TERM && state=$cluster/node-1/data/state/data.mdb && dd if="$state" iflag=nocache count=0 &&
	resident=$(fincore --noheadings --output PAGES "$state" || echo 1) &&
	test_start node ddb-node serve --data "$cluster/node-1/data" --listen "127.0.0.1:$(cluster_port node-1)" --metrics "127.0.0.1:$((cluster_base + 51))" &&
	DDB_RPC=127.0.0.1:$((cluster_base + 53)) &&
	pg_up pg --threads 1 --listen "$DDB_RPC" --metrics "127.0.0.1:$((cluster_base + 52))"
'

if [ "${resident:-1}" -eq 0 ]; then
	test_expect_success 'OV6: reads wait for the disk aside' '
		test "$(seq 1 3000 "$rows" | sed "s/.*/SELECT v FROM s WHERE id = &;/" | sql -At | grep -cx 1)" = 100 &&
		has_counted node ddb_reads_deferred_total && test "$(answer "$scan")" = "$rows"
	'
else
	test_skip 'OV6: reads wait for the disk aside' 'this file system keeps the pages in memory'
fi

test_expect_success 'OV1: timeouts of sleepers are no overload' '
	sessions 8 150 "SELECT pg_sleep(5);" && test "$(grep -c 57014 errors)" = 48
'

test_expect_success 'too many scans: the gateway refuses some, and the node drops expired reads' '
	until expires_reads; do [ "$round" -lt 12 ] || return; done
'

test_expect_success 'OV3: meanwhile, transactions that wait for each other commit' '
	sessions 4 0 "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = v + 1 WHERE id = 1; COMMIT;" && test_cmp /dev/null errors &&
	test "$(answer "SELECT v FROM t")" = 24
'

test_expect_success 'clients of PostgreSQL are refused in the same way' '
	test_stop load
	test_within 60 is_refused_in_pg
'

test_expect_success 'OV3: but not within a transaction, or without a timeout' '
	sessions 12 50 "BEGIN; $scan; ROLLBACK;" && ! grep 53000 errors && test "$(answer "$scan")" = "$rows"
'

test_done
