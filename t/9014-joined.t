#!/bin/sh
# A gateway and a node in one process (ddb-route --node): they need no socket, and promise what they promise apart.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# dials NAME NAME: the first process has a connection to the port of the second.
dials() {
	find "/proc/$(cluster_pid "$1")/fd" -type l -printf '%l\n' >open &&
		awk -v port="$(printf ':%04X' "$(cluster_port "$2")")" 'substr($3, 9) == port { print "socket:[" $10 "]" }' /proc/net/tcp | grep -qxFf open
}

test_set_up 'a cluster' 'cluster_up -j -g 3 -m 1'

test_expect_success 'three processes are three nodes and three gateways' '
	test "$(cluster_pid route-2)" = "$(cluster_pid node-2)" &&
	test "$(ddb-oracle stores --no-header | wc -l)" = 3 && test "$(cluster_report ddb-route status --no-header | wc -l)" = 3
'

test_expect_success 'a gateway reaches its own node without a socket' '
	cluster_leader && test_within 30 ddb-split lead 1 1 && ddb-route -r "127.0.0.1:$(cluster_port route-1)" -c "CREATE TABLE t (a); INSERT INTO t VALUES (1); SELECT * FROM t" &&
	test_within 30 dials node-1 node-2 && ! dials node-1 node-1
'

test_expect_success 'answers fit together while leaders are killed and stopped' '
	test_start check ddb-bench check -d 600s -c 4 --history history bank list-append && test_within 30 test -s history &&
	for signal in KILL TERM KILL; do
		leader=$(cluster_leader) && cluster_kill "$leader" "$signal" && cluster_up &&
		lines=$(wc -l <history) && test_within 60 sh -c "test \$(wc -l <history) -gt $((lines + 300))" || return
	done &&
	test_stop check INT && cat check.out && test "$(grep -c "	valid" check.out)" = 2 && test_within 60 cluster_agree
'

test_expect_success 'its directory is that of any node' '
	cluster_down && grep event=stopped "$cluster/node-1/log" && rm "$cluster"/route-? && cluster_up &&
	test "$(cluster_pid route-1)" != "$(cluster_pid node-1)" && test "$(ddb-route --no-header -c "SELECT a FROM t")" = 1
'

test_expect_success 'what is refused' '
	test_expect_code 64 ddb-up -j "$cluster" 2>err && grep "leave out -j" err &&
	test_expect_code 64 ddb-route --node new -c "SELECT 1" 2>err && grep "add --listen, --pg or --http" err &&
	test_expect_code 64 ddb-route --node new --data other --pg 127.0.0.1:0 2>err && grep "has a node already" err &&
	test_expect_code 64 ddb-route --node-listen 127.0.0.1:1 --pg 127.0.0.1:0 2>err && grep "add --node" err && test ! -e new &&
	test_expect_code 77 ddb-route --node "$cluster/node-1/data" --pg 127.0.0.1:0 2>err && grep "in use" err && cluster_down
'

test_done
