#!/bin/sh
# A node that was drained and stopped: nobody misses it, and it can be taken off the list. One that is down is missed.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

listed() {
	ddb-oracle stores --no-header | cut -f 1 | paste -sd ,
}

test_expect_success 'ddb-up returns when all nodes serve, also the second time' '
	cluster_up -n 4 && ddb-node status >out && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY)" &&
	cluster_down && cluster_up && for i in 1 2 3 4; do ddb-node status "127.0.0.1:$(cluster_port "node-$i")" >out || return; done &&
	test "$(listed)" = 1,2,3,4
'

test_expect_success 'a node that is up, or counted on, is not forgotten' '
	test_expect_code 77 ddb-split forget 1 2>err && grep "node 1 at .* is up" err && test_expect_code 1 ddb-split forget 9 2>err &&
	cluster_kill node-1 && test_expect_code 77 ddb-split forget 1 2>err && grep "still counted on: run ddb-split drain 1 first" err
'

test_expect_success 'ddb-status says that a range lacks a replica, and which' '
	is_missed() { test_expect_code 69 ddb-status >out 2>err && cat out err && grep "^1 .* 2 of 3 .*1(down)" out; } &&
	test_within 30 is_missed && grep "$(cluster_port node-1)" err
'

test_expect_success 'once it is drained nobody misses it' '
	is_whole() { ddb-status >out 2>err && cat out && test_cmp /dev/null err && grep "^1 .* 3 of 3 .*2,3,4" out; } &&
	ddb-split drain 1 >out && test_within 30 is_whole &&
	ddb-node status >out && ddb-split list >out && test "$(listed)" = 1,2,3,4
'

test_expect_success 'it is forgotten, and stays away' '
	ddb-split forget 1 2>err && grep "node 1 at 127.0.0.1:$(cluster_port node-1) is forgotten" err && test "$(listed)" = 2,3,4 &&
	cluster_up && test "$(listed)" = 2,3,4 && test_gone "$(cluster_pid node-1)" && cluster_down && cluster_up && cluster_report ddb-status >out
'

test_expect_success 'its place is for a new one' '
	rm -r "$cluster/node-1" && cluster_up && test "$(listed)" = 2,3,4,5 &&
	ddb-split drain 5 >out && test_expect_code 77 ddb-split forget 5 2>err && grep "node 5 at .* is up: it holds nothing: stop it first" err
'

test_done
