#!/bin/sh
# Nodes and oracles that return with empty directories replace their former selves, but never a majority of them (U20, Z5).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

base=$(cluster_free_base)
export DDB_ORACLE="127.0.0.1:$((base + 1)),127.0.0.1:$((base + 2)),127.0.0.1:$((base + 3))"

oracle() {
	test_start "oracle-$1" ddb-oracle serve --data "oracle-$1" --listen "127.0.0.1:$((base + $1))" --peers "$DDB_ORACLE" --replace
}
node() {
	test_start "node-$1" ddb-node serve --data "node-$1" --listen "127.0.0.1:$((base + 20 + $1))" --metrics "127.0.0.1:$((base + 30 + $1))"
	test_within 60 grep -q "of cluster .* serves" "node-$1.err"
}
# lose NAME...: kills the processes, and moves their directories to NAME.lost.
lose() {
	for name; do
		test_stop "$name" KILL
		rm -rf "$name.lost" && mv "$name" "$name.lost" || return
	done
}
restore() {
	test_stop "$1" && rm -r "$1" && mv "$1.lost" "$1"
}
readiness() {
	curl --silent --noproxy '*' --write-out ' %{http_code}' "http://127.0.0.1:$((base + 30 + $1))/readyz" | grep "$2"
}
nodes_are() {
	test "$(ddb-oracle stores --no-header | cut -f 1 | paste -sd ,)" = "$1"
}
voters_are() {
	test "$(ddb-oracle members --no-header | grep -E 'voter|leader' | cut -f 1 | paste -sd ,)" = "$1"
}
has_rows() {
	test "$(ddb-route --no-header -c "SELECT sum(id) FROM t")" = 6
}

test_expect_success 'a node that loses its directory before there is a range counts once' '
	oracle 1 && oracle 2 && oracle 3 && node 1 && lose node-1 && node 1 && lose node-1 && node 1 && node 2 && node 3 &&
	ddb-route -t 60s -c "CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)"
'

test_expect_success 'an empty node is not ready, and is not mistaken for the former one' '
	lose node-2 && node 2 && test_within 30 readiness 2 "replacing node 4" &&
	test_expect_code 69 ddb-node status >out 2>err && grep "$((base + 22)): another store" err
'

test_expect_success 'upkeep refills it without waiting for repair_after' '
	ddb-oracle put config/repair_after 3600 && test_start auto ddb-split auto --tsv --every 500ms &&
	test_within 60 readiness 2 " 200" && test_within 60 grep "node 4 is replaced by node 6" auto.out && has_rows
'

test_expect_success 'the former nodes are forgotten, and their directories refused' '
	ddb-oracle put config/repair_after 1 && test_within 60 nodes_are 3,5,6 && test_within 30 cluster_agree &&
	test_expect_code 77 ddb-node serve --data node-2.lost 2>err && grep "written off" err
'

# Upkeep names a range's trouble once. With a short repair_after, it would call the nodes silent before their successors have started.
test_expect_success 'two of three are not replaced: the cluster waits, and goes on when one directory is found' '
	ddb-oracle put config/repair_after 3600 && lose node-1 node-3 && node 1 && node 3 && test_within 60 grep "is replaced by.*too few to agree" auto.out &&
	ddb-oracle put config/repair_after 1 &&
	! ddb-route -t 3s -c "INSERT INTO t VALUES (0)" && nodes_are 3,5,6,7,8 && test_within 30 readiness 1 "replacing node 3" &&
	{ ddb-split recover-quorum 2>err; cat err; grep -E "node 3 does not answer|do not answer .3 at" err; } &&
	restore node-1 && node 1 && test_within 90 nodes_are 3,6,8 && has_rows
'
for name in auto node-1 node-2 node-3; do test_stop "$name"; done

test_expect_success 'an empty oracle becomes a new member, and stays that when it is restarted' '
	ddb-oracle put k kept && lose oracle-1 && oracle 1 && test_within 60 voters_are 2,3,4 &&
	test_stop oracle-1 && oracle 1 && test_within 30 grep "registered as" oracle-1.err && voters_are 2,3,4
'

test_expect_success 'one that advertises the address of a living member does not remove it' '
	test_start twin ddb-oracle serve --data twin --listen 127.0.0.1:0 --advertise "127.0.0.1:$((base + 2))" --join "$DDB_ORACLE" --replace &&
	test_within 30 grep "cannot remove member 2.*another process answers" twin.err && test_stop twin && voters_are 2,3,4 &&
	test_expect_code 64 ddb-oracle serve --data alone --replace 2>err && grep -e "--peers or --join" err
'

test_expect_success 'two empty oracles neither outvote the third nor found another oracle' '
	lose oracle-1 oracle-2 && oracle 1 && oracle 2 &&
	test_within 30 grep "founded with another directory" oracle-1.err && test_expect_code 69 ddb-oracle time --timeout 2s &&
	restore oracle-2 && oracle 2 && test_within 60 voters_are 2,3,5 && ddb-oracle get k | grep kept
'

test_done
