#!/bin/sh
# Two nodes of three are lost for good: what the third has goes on (N4).
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# shellcheck disable=SC2120  # called within tests
recover() {
	ddb-split recover-quorum --tsv "$@" >out 2>err
	recovered=$?
	cat out err
	return $recovered
}

lease_over() {
	recover || ! grep "has a lease" err
}

rows_are() {
	test "$(ddb-route --timeout 30s --no-header -c "SELECT count(*), sum(id) FROM t")" = "$1"
}

test_expect_success 'nodes that have all there is are not written off' '
	cluster=$trash/single cluster_base=$(cluster_free_base) && cluster_up -n 1 -m 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY)" &&
	cluster_kill node-1 && test_within 60 lease_over && test_expect_code 77 ddb-split recover-quorum --yes 2>err && grep "nothing would be left.*(1 at .*start one of them" err &&
	cluster_up && test "$(ddb-route --no-header -c "SELECT count(*) FROM t")" = 0 && cluster_down
'
cluster=$trash/cluster cluster_base=''

test_expect_success 'with every quorum there is nothing to do' '
	cluster_up && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO t SELECT value, '\''row'\'' FROM generate_series(1, 1000)" &&
	ddb-split at t 500 && test_within 60 cluster_agree && recover && test "$(wc -l <out)" -eq 1 && grep "nothing to recover" err
'

test_expect_success 'nodes that may still be there are not given up' '
	cluster_kill node-2 && cluster_kill node-3 && mkdir lost && mv "$cluster/node-2/data" lost/n2 && mv "$cluster/node-3/data" lost/n3 &&
	test_expect_code 77 ddb-split recover-quorum --yes 2>err && cat err && grep "node [23] does not answer, but has a lease" err
'

test_expect_success 'first it only tells' '
	test_within 60 lease_over && cat out && test "$(wc -l <out)" -eq 3 && test "$(grep -c "	1,2,3	2,3	1	" out)" -eq 2 && grep -e "--yes" err &&
	! ddb-oracle get written_off/ --prefix --no-header | grep .
'

test_expect_success 'then it does it, and the cluster serves with all that the survivor had' '
	recover --yes && test_within 60 rows_are "1000	500500" && ddb-route -c "INSERT INTO t VALUES (5000, '\''new'\'')" &&
	rows_are "1001	505500" && recover && grep "nothing to recover" err
'

test_expect_success 'a lost node that comes back is refused for ever' '
	for start in 1 2; do
		test_expect_code 77 ddb-node serve -d lost/n2 -l "127.0.0.1:$(cluster_port node-2)" 2>err && cat err && grep "written off" err || return
	done
'

test_expect_success 'the survivor goes on after a restart' '
	cluster_kill node-1 && ddb-node check "$cluster/node-1/data" && cluster_up -n 3 && test_within 60 rows_are "1001	505500"
'

has_copies() {
	test "$(ddb-split list --no-header | awk -F '\t' '{ print split($5, nodes, ",") }' | paste -sd ' ')" = "$1"
}
upkeep_reaches() {
	ddb-split auto --once && has_copies "$1"
}

test_expect_success 'upkeep brings back three replicas, unless another number was chosen' '
	ddb-split replicas 2 1 && ddb-split at t 700 && ddb-split why 1 | grep "due: it has 1 of the 3 replicas" &&
	ddb-status check | grep "range 1 has fewer than 3" && test_within 60 upkeep_reaches "3 1 1" && ! ddb-status check | grep "fewer than" &&
	ddb-split replicas 2 --default && test_within 30 has_copies "3 3 1" && ddb-split why 2 | grep "config/replicas asks for 3" &&
	test_expect_code 64 ddb-split replicas 2 && rows_are "1001	505500"
'

test_expect_success 'a cluster that began with one node gets them too' '
	cluster_down && cluster=$trash/single && cluster_base=$(cut -d " " -f 4 "$cluster/cluster") &&
	cluster_up -n 3 && test_within 60 upkeep_reaches 3 &&
	ddb-oracle put config/replicas 1 && cluster_up && test "$(ddb-oracle get config/replicas --no-header | cut -f 2)" = 1
'

test_expect_success 'it ends' cluster_down

test_done
