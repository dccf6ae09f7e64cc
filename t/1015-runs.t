#!/bin/sh
# Nodes that keep their rows in runs: the upgrade and the conversion, kills, replicas of both layouts, damage, and dropped tables.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

export DDB_TEST_RUNS=2

sql() {
	ddb-route --timeout 60s --no-header -c "$@"
}

state_of() {
	echo "$cluster/$1/data/state/data.mdb"
}

# Runs compress the text that all rows have.
text=$(printf '%0200d' 0)
is_tree() {
	grep -q "$text" "$(state_of "$1")"
}
is_converted() {
	! is_tree "$1"
}

insert() { # FIRST LAST
	sql "INSERT INTO t SELECT hex(randomblob(8)), value, '$text', randomblob(100) FROM generate_series($1, $2)"
}

rows_are() { # COUNT SUM
	sql "SELECT count(*), sum(n) FROM t WHERE text = '$text'" >rows && printf '%s\t%s\n' "$1" "$2" | test_cmp - rows &&
		test "$(sql "PRAGMA integrity_check")" = ok
}

replicas_are_sound() {
	ddb-split check --tsv >checked 2>&1 && ! grep -v "	ok	\|^id" checked
}

# Changes a byte in the first page of each piece.
damage() {
	perl -e '
		open my $file, "+<:raw", $ARGV[0] or die;
		my ($page, $hits);
		for (my $number = 2; seek($file, 4096 * $number, 0) && read($file, $page, 4096); $number++) {
			next if substr($page, 0, 8) ne pack("Q<", $number) || substr($page, 10, 6) ne pack("vV", 4, 2);
			seek $file, 4096 * $number + 100, 0;
			print $file ~substr($page, 100, 1);
			$hits++;
		}
		die "nothing to damage" if !$hits' "$(state_of "$1")"
}

test_set_up 'a cluster of the release before runs' '
	(export DDB_TEST_LEVEL=7 && cluster_up -m 1) && cluster_down && cluster_up &&
	sql "CREATE TABLE t (id TEXT PRIMARY KEY, n INT, text TEXT, noise BLOB) WITHOUT ROWID; CREATE INDEX t_n ON t (n)"
'

test_expect_success 'LS10: before the upgrade, new programs write a tree that old ones open' '
	insert 1 4000 && test_within 60 is_tree node-1 && test_within 60 is_tree node-2 && test_within 60 is_tree node-3 &&
	cluster_kill node-3 TERM && DDB_TEST_LEVEL=7 ddb-up -A "$cluster" && cluster_kill node-3 TERM && DDB_TEST_RUNS=0 ddb-up -A "$cluster"
'

test_expect_success 'LS11: after it, stores convert in the background, but for the one that is small for its memory' '
	cluster_kill route-1 TERM && test_within 60 ddb-oracle upgrade && ddb-oracle put config/collect_age 5 && insert 4001 5000 &&
	test_within 120 is_converted node-1 && test_within 120 is_converted node-2 && is_tree node-3
'

test_expect_success 'kills amid flushes and merges lose no write and bring no row back; replicas of both layouts agree' '
	for round in 1 2 3 4; do
		sql "DELETE FROM t WHERE n % 5 = $round; UPDATE t SET noise = randomblob(100) WHERE n % 7 = $round" && sleep 1 &&
			cluster_kill "node-$((1 + round % 2))" && cluster_up || return
	done &&
	rows_are 1000 2502500 && test_within 60 replicas_are_sound
'

test_expect_success 'LS7: a damaged block is named, and its replica is rebuilt from the others' '
	cluster_kill node-2 TERM && ddb-node check "$cluster/node-2/data" &&
	test "$(ddb-node dump "$cluster/node-2/data" rows | grep -c "$text")" -ge 1000 && damage node-2 &&
	test_expect_code 65 ddb-node dump "$cluster/node-2/data" rows >/dev/null &&
	! ddb-node check "$cluster/node-2/data" >findings && grep -m 1 "block [0-9]* of run [0-9]* is not what was written" findings &&
	cluster_up && is_rebuilt() { replicas_are_sound && grep "rebuilt" "$cluster/node-2/log"; } && test_within 120 is_rebuilt &&
	test_within 60 ddb-split lead --timeout 5s 1 2 && rows_are 1000 2502500
'

test_expect_success 'LS9: a table is measured, and gives its space back when it is dropped' '
	live_rows() { ddb-status space | awk -F "\t" "NR == 1 { for (i = 1; i <= NF; i++) at[\$i] = i } \$at[\"table\"] == \"t\" { print \$at[\"rows\"] }"; } &&
	is_counted() { rows=$(live_rows) && echo "$rows" && test "$rows" -gt 800 && test "$rows" -lt 1200; } && test_within 60 is_counted &&
	sql "DROP TABLE t" &&
	has_shrunk() { ddb-node shrink --gain 0 1 && test "$(wc -c <"$(state_of node-1)")" -lt 130000; } && test_within 120 has_shrunk
'

test_expect_success 'the stopped stores are sound, and agree' '
	cluster_down && ddb-node check "$cluster"/node-*/data
'

test_expect_success 'LS10: the earlier release refuses a store with runs' '
	sql "CREATE TABLE t (a); INSERT INTO t VALUES (1)" --data one && test "$(DDB_TEST_RUNS=0 ddb-route --data one --no-header -c "SELECT a FROM t")" = 1 &&
	! DDB_TEST_LEVEL=7 ddb-route --data one -c "SELECT 1" 2>err && grep "what this program does not know" err
'

test_done
