#!/bin/sh
# The speed gauge: its arguments, its table, and short runs.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

speed=$top/scripts/speed
mkdir "$trash/tmp"
chmod a+x "$trash" # for PostgreSQL, which does not run as root
TMPDIR=$trash/tmp
export TMPDIR

test_expect_success 'bad arguments are refused in one line' '
	for arguments in "--rounds 0" "--seconds" "--release HEAD --alone" "--fast" "--cut --bulk" "--replicated --instructions" \
		"--backup --alone" "--sliced --alone" "--sliced --bulk" "--scale 0.5" "--tpch --scale 0.0" "--queries --scale 1e" \
		"--sqlite" "--tpch --release HEAD" "--nodes 2" "--nodes 3,,6" "--nodes 3 --tpcc" "--nodes 3 --only (" \
		"--nodes 3 --cpu-limit 100" "--rate 5" "--cold --size 0" "--cold --only (" "--cold --tpcc" "--cold --rows some" \
		"--many --scale 0" "--many --only nothing" "--many --tpcc" "--delay 1000" "--warm-up 3"; do
		# shellcheck disable=SC2086  # words on purpose
		test_expect_code 64 "$speed" $arguments 2>err && test "$(wc -l <err)" = 1 || return 1
	done
'

test_expect_success 'ratios say how many times as fast ddb is, with their spread' '
	printf "%s\n" "select 8 per_second ddb 1 100 0.0 900" "select 8 per_second postgresql 1 200 0.0 50" \
		"select 8 per_second postgresql 2 100 1.0 70" "select 8 per_second ddb 2 300 0.0 1000" \
		"select 8 per_second ddb 3 100 0.0 80" "select 8 per_second postgresql 3 100 0.5 60" \
		"load 1 ms ddb 1 50 - -" "load 1 ms postgresql 1 25 - -" "load 1 ms ddb 2 50 - -" "load 1 ms postgresql 2 50 - -" \
		"load 1 ms ddb 3 50 - -" "load 1 ms postgresql 3 100 - -" |
		awk -f "$top/scripts/speed.d/table.awk" -v tsv=yes | tr "\t" " " >table &&
	cat >expected <<-\END &&
	workload clients unit ddb other ratio lowest highest failed other_failed p99_us other_p99_us
	select 8 per_second 100 100 1.00 0.50 3.00 0.0 0.5 900 60
	load 1 ms 50 50 1.00 0.50 2.00 - - - -
	END
	test_cmp expected table
'

test_expect_success 'retries get columns where they are counted' '
	printf "%s\n" "tpcc 8 per_second ddb 1 100 0 900 2" "tpcc 8 per_second postgresql 1 50 0 50 130" |
		awk -f "$top/scripts/speed.d/table.awk" -v tsv=yes | cut -f 13- >table &&
	printf "%s\t%s\n" retries other_retries 2.0 130.0 | test_cmp - table
'

test_expect_success 'the help needs no server' '"$speed" --help >help && grep -e --tpch help'

test_expect_success 'the comparison of queries notices other answers, and ends a query at its limit' '
	PYTHONPATH=$top/scripts/speed.d/queries /usr/bin/python3 -B - <<-\END
	from compare import SqliteEngine, Statement, measure
	sides = {"ddb": SqliteEngine(":memory:"), "sqlite": SqliteEngine(":memory:")}
	sides["ddb"].counts = lambda query, limit: {}
	sides["ddb"].cursor.execute("CREATE TABLE t AS SELECT 1 AS a")
	sides["sqlite"].cursor.execute("CREATE TABLE t AS SELECT 1.001 AS a")
	def cells(sql, limit=60): return measure(sides, Statement("q", sql, (), True), 1, limit).cells
	assert cells("SELECT round(a) FROM t")["answer"] == "equal"
	assert cells("SELECT a FROM t")["answer"] == "differs"
	assert cells("DELETE FROM t")["answer"] == "equal"
	assert cells("SELECT 1 FROM t WHERE a > 1")["answer"] == "differs"
	endless = cells("WITH r AS (SELECT 1 UNION ALL SELECT 1 FROM r) SELECT count(*) FROM r", 0.5)
	assert (endless["answer"], endless["ddb_ms"]) == ("none", "timeout")
	END
'

if /usr/bin/python3 -c 'import psycopg2' 2>/dev/null; then
	test_expect_success 'costs are printed at two sizes, and nothing is left' '
		"$speed" --many --only written --scale 0.01 >table && grep "^written	2, 20 ranges	.*	256	ok$" table && test -z "$(ls "$TMPDIR")"
	'
	test_expect_long 'table, feed and backup have each write after the loss of a node' '
		"$speed" --many --only loss --scale 0.02 >table && test "$(grep -c "after the restore	0	0	" table)" = 2 && ! pgrep -f "$TMPDIR"
	'
else
	test_skip 'costs are printed at two sizes' 'install python3-psycopg2'
fi

command -v initdb >/dev/null || ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || {
	test_skip 'a short run' 'no pgbench: install postgresql'
	test_done
}

test_expect_success 'every query has the answer of PostgreSQL and SQLite, and nothing is left' '
	"$speed" --queries --scale 0.01 --rounds 1 >table &&
	test "$(grep -cw equal table)" = "$(grep -c "^-- name" "$top/scripts/speed.d/queries/helpdesk-queries.sql")" &&
	"$speed" --tpch --scale 0.001 >>table && "$speed" --tpch --sqlite --scale 0.001 --only "^q[37]" >>table &&
	"$speed" --reports --scale 0.01 --rounds 2 --writes 20 --only "product|join" >written && test "$(grep -cw equal written)" = 3 &&
	test "$(grep -c "^q[0-9]*.equal" table)" = 24 && ! grep -w error table && test -z "$(ls "$TMPDIR")"
'

test_expect_success 'each statement of an application has the answer of PostgreSQL' '
	"$speed" --cliffs --scale 0.02 --rounds 1 >table &&
	test "$(grep -cw equal table)" = "$(grep -c "^-- name" "$top/scripts/speed.d/cliffs/freight-statements.sql")" &&
	grep "^geometric mean" table && test -z "$(ls "$TMPDIR")"
'

test_expect_long 'a short run against ddb alone measures every workload, and leaves nothing' '
	"$speed" --alone --seconds 1 --rounds 1 --scale 1 --tsv >table &&
	awk -F "\t" "NR > 1 && \$4 > 0 { print \$1 }" table | sort | uniq -c | tr -s " " | tr "\n" "," >measured &&
	test "$(cat measured)" = " 3 select, 1 shop, 3 tpcb, 3 update," &&
	test -z "$(ls "$TMPDIR")"
'

test_expect_long 'replicated, YCSB runs on both sides, and nothing is left' '
	DDB_BASEPORT=$(cluster_free_base) "$speed" --replicated --ycsb --only ycsb-a:8 --seconds 1 --rounds 1 --scale 1 --tsv >table &&
	awk -F "\t" "NR > 1 && \$4 > 0 && \$5 > 0 && \$11 > 0 && \$12 > 0 { print \$1, \$2 }" table >measured &&
	echo "ycsb-a 8" | test_cmp - measured &&
	test -z "$(ls "$TMPDIR")" && ! pgrep -f "$TMPDIR"
'

test_expect_long 'sliced, both sides are measured, without percentiles' '
	"$speed" --sliced --only select:8 --seconds 2 --rounds 1 --scale 1 --tsv >table &&
	awk -F "\t" "NR > 1 && \$4 > 0 && \$5 > 0 { print \$1, \$2, \$11 }" table >measured &&
	echo "select 8 -" | test_cmp - measured && test -z "$(ls "$TMPDIR")"
'

# On a busy machine a backup may not have saved a megabyte within the second: it gives way.
test_expect_long 'writers are measured beside backups and alone, and nothing is left' '
	"$speed" --backup --only :8 --seconds 1 --rounds 1 --scale 1 --tsv >table &&
	awk -F "\t" "NR > 1 && (\$4 > 0 || \$1 == \"backup-MB\") { print \$1, \$5 != \"-\" }" table >measured &&
	printf "%s\n" "update 1" "update-p99 1" "backup-MB 0" | test_cmp - measured &&
	test -z "$(ls "$TMPDIR")" && ! pgrep -f "$TMPDIR"
'

if unshare --net --mount nft add table test 2>/dev/null; then
	command -v etcd >/dev/null && others='' || others=--alone
	test_expect_long 'a fault reaches each system, and nothing is left' '
		test_expect_code 64 "$speed" --faults --only nothing && "$speed" --faults $others --only two-slow --seconds 10 >table && cat table &&
		grep "^two-slow	ddb	" table && awk -F "\t" "NR > 1 && !(\$4 > \$5 && (\$7 == \"-\" || \$7 >= 1500)) { exit 1 }" table &&
		test -z "$(ls "$TMPDIR")" && ! pgrep -f "$TMPDIR"
	'
else
	test_skip 'a fault reaches each system' 'cutting links takes root and nftables'
fi

test_expect_success 'a run that is ended ends what it started' '
	"$speed" --alone --scale 1 >/dev/null 2>&1 &
	running=$! &&
	test_within 60 sh -c "grep -qs serves \"$TMPDIR\"/*/ddb.log" &&
	server=$(pgrep -P "$running" ddb-route) &&
	kill -TERM "$running" && test_expect_code 143 wait "$running" &&
	test_gone "$server" && test -z "$(ls "$TMPDIR")"
'

test_done
