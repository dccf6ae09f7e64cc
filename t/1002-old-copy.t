#!/bin/sh
# An old copy of a data directory is not let in, however often it is started (A6). One of the running process is, and catches up (N8).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

serving() {
	test "$(ddb-route --timeout 2s --no-header -c "SELECT count(*) FROM t")" = "$1"
}

start_node() {
	ddb-node serve -d "$1" -l "127.0.0.1:$(cluster_port node-1)"
}

# take_image NAME: copies its directory as a snapshot of the machine would.
take_image() {
	kill -STOP "$(cluster_pid "$1")" && cp -R "$cluster/$1/data" "image-$1" && kill -CONT "$(cluster_pid "$1")"
}

return_to_image() {
	cluster_kill "$1" && rm -r "$cluster/$1/data" && mv "image-$1" "$cluster/$1/data" && cluster_up
}

# is_named NAME: ddb-status warns of that node or oracle.
is_named() {
	ddb-status check >status
	grep "$(echo "$1" | tr - ' ').* returned from an old image" status
}

# has_caught_up NAME
has_caught_up() {
	grep "has caught up, and votes again" "$cluster/$1/log"
}

# followers RANGE: the names of their nodes.
followers() {
	ddb-node status --no-header | awk -F '\t' -v range="$1" '$3 == range && $5 == "follower" { print "node-" $1; n++ } END { exit n != 2 }'
}

following_oracles() {
	ddb-oracle status --no-header | awk -F '\t' '/follower/ { print "oracle-" $1; n++ } END { exit n != 2 }'
}

oracles_agree() {
	ddb-oracle status --no-header >members && test "$(cut -f 7 members | sort -u | wc -l)" -eq 1
}

test_set_up 'a node, and a copy of its directory from when it was stopped' '
	cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)" &&
	cluster_kill node-1 TERM && cp -R "$cluster/node-1/data" copy
'

test_expect_success 'the node goes on' '
	cluster_up && test_within 60 serving 1 && ddb-route -c "INSERT INTO t VALUES (2)" && cluster_kill node-1 TERM
'

test_expect_success 'the copy is refused at every start' '
	for start in 1 2 3 4 5; do
		test_expect_code 77 start_node copy 2>err && cat err && grep "^ddb-node: store .* old copy" err || return
	done
'

test_expect_success 'the node itself is not, even if it was killed before it heard of its registration' '
	for start in 1 2 3; do
		cluster_up && cluster_kill node-1 || return
	done &&
	cluster_up && test_within 60 serving 2 && cluster_kill node-1 && cluster_up && test_within 60 serving 2
'

test_expect_success 'nor does it help the copy that the node has been restarted meanwhile' '
	cluster_kill node-1 TERM && test_expect_code 77 start_node copy 2>err && cluster_up && test_within 60 serving 2
'

test_expect_success 'it ends' cluster_down

cluster=$trash/three

test_set_up 'three nodes and three oracles, without upkeep' '
	cluster_up -n 3 -m 3 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY)" && ddb-split at t 100 && ddb-split at t 200 &&
	range=$(ddb-split where --no-header t 150 | cut -f 1) && test_within 60 cluster_agree
'

test_expect_success 'a node that returns from an image is named, and catches up in a range that is quiet, and one that is new' '
	test_within 30 followers "$range" >names && old=$(sed -n 1p names) && other=$(sed -n 2p names) && take_image "$old" &&
	seq 101 150 | sed "s/.*/INSERT INTO t VALUES (&);/" | ddb-route && ddb-split at t 125 && test_within 60 cluster_agree &&
	return_to_image "$old" && test_within 60 is_named "$old" && test_within 60 has_caught_up "$old" && test_within 60 cluster_agree &&
	ddb-status events >events && grep "old image" events
'

test_expect_success 'then another node can stop' '
	cluster_kill "$other" && ddb-route --timeout 60s -c "INSERT INTO t VALUES (100), (160)" && serving 52 && cluster_up
'

test_expect_success 'the same holds for a member of the oracle' '
	test_within 30 following_oracles >names && old=$(sed -n 1p names) && other=$(sed -n 2p names) && take_image "$old" &&
	ddb-oracle put k 1 && test_within 30 oracles_agree && return_to_image "$old" &&
	test_within 60 is_named "$old" && test_within 60 has_caught_up "$old" &&
	cluster_kill "$other" && test_within 60 ddb-oracle put k 2
'

test_expect_success 'they end' cluster_down

test_done
