#!/bin/sh
# ddb-split merge: what was split is made one again under load; whoever dies on the way, both halves serve or one does.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# list COLUMN: of all ranges, by key.
list() {
	ddb-split list --tsv >ranges 2>err
	awk -F '\t' -v wanted="$1" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		{ print $column[wanted] }' ranges
}
# of TABLE: the ids of its ranges.
of() {
	ddb-split list --tsv | awk -F '\t' -v table="$1" '$2 == table { print $1 }'
}
ranges_are() {
	test "$(list id | wc -l)" = "$1"
}
# One range of everything; a slow machine may need more than one attempt.
merge_all() {
	# shellcheck disable=SC2046  # words on purpose
	ranges_are 1 || ddb-split merge $(list id) >out 2>err
}
none_frozen() {
	! list state | grep -q frozen
}
rows_are_there() {
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM item")" = "4000	8002000"
}

test_set_up 'a cluster with a table' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT)" &&
	ddb-route -c "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000)
		INSERT INTO item SELECT i, '\''item '\'' || i FROM n"
'

test_expect_success 'one range is merged with its right neighbour, and says what it is then' '
	ddb-split at item 1000 2000 >/dev/null && ranges_are 3 &&
	ddb-split merge "$(list id | head -n 1)" >out && test "$(tail -n 1 out | cut -f 4)" = "item 2000" &&
	ranges_are 2 && rows_are_there && test_within 20 cluster_agree
'

test_expect_success 'what cannot be is refused, and changes nothing' '
	ddb-split at item 1000 3000 >/dev/null && ranges_are 4 &&
	test_expect_code 77 ddb-split merge "$(list id | tail -n 1)" 2>err && grep "is the last one" err &&
	test_expect_code 77 ddb-split merge "$(list id | head -n 1)" "$(list id | tail -n 1)" 2>err && grep "are not neighbours" err &&
	test_expect_code 1 ddb-split merge 4711 2>err && grep "range 4711" err &&
	test_expect_code 64 ddb-split merge first 2>err &&
	test_expect_code 64 ddb-split merge 2>err &&
	ranges_are 4
'

test_expect_success 'split 16 ways and merged again, several times, under a load whose answers must fit together' '
	test_start check ddb-bench check -d "$(test_size 12s 25s)" && test_within 20 ddb-route -c "SELECT 1 FROM check_bank LIMIT 1" &&
	for round in $(test_size "1 2" "1 2 3"); do
		ddb-split even item 16 >/dev/null && ddb-split at check_bank 3 5 >/dev/null &&
		test_within 60 merge_all && ranges_are 1 && rows_are_there || return
	done &&
	wait "$(cat check.pid)"; status=$?; rm -f check.pid; cat check.out check.err; test "$status" -eq 0 &&
	test_within 60 cluster_agree
'

test_expect_success 'killed in the middle, and run again' '
	ddb-split even item 12 >/dev/null || return
	for wait in 0.03 0.05 0.07 0.09 0.11 0.13 0.15 0.17; do
		test_start merge ddb-split merge "$(of item | head -n 1)" && sleep $wait
		kill -KILL "$(cat merge.pid)" 2>/dev/null; wait "$(cat merge.pid)"; rm -f merge.pid
		list state | grep frozen
	done
	test_within 60 merge_all && none_frozen && rows_are_there
'

test_expect_success 'a node that is stopped: nothing is merged, and both halves serve' '
	ddb-split at item 1000 2000 >/dev/null && before=$(list id | wc -l) && kill -STOP "$(cluster_pid node-3)" &&
	test_expect_code 69 ddb-split merge "$(of item | head -n 1)" 2>err && cat err && grep "node 3 does not answer" err &&
	rows_are_there && ddb-route -c "UPDATE item SET name = '\''x'\'' WHERE id IN (1, 3999)"; status=$?
	kill -CONT "$(cluster_pid node-3)"; test "$status" -eq 0 && test_within 20 ranges_are "$before"
'

test_expect_success 'nodes killed while ranges merge: all is there in the end, and all replicas agree' '
	for round in 1 2 3; do
		ddb-split even item 8 >/dev/null &&
		test_start merge ddb-split merge $(of item) && sleep 0.3 && cluster_kill node-$round && cluster_up &&
		{ wait "$(cat merge.pid)"; rm -f merge.pid; cat merge.err; rows_are_there; } || return
	done &&
	test_within 60 merge_all && test_within 30 none_frozen && rows_are_there && test_within 60 cluster_agree && cluster_down
'

test_done
