#!/bin/sh
# Gateways, tools and nodes reach a leader through a follower while their own link is broken (FW1 to FW5).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"

faults_can_cut || test_skip_all "$faults_need"

# Runs a command on the gateway's machine, with a gateway's certificate.
beside_gateway() {
	DDB_CERTS=keys/gate nsenter --net="$gateway_network" "$@"
}
sql() {
	psql -XAtqw --set=VERBOSITY=sqlstate --command="$1" "$DDB_PG"
}
writes() {
	sql "UPDATE t SET n = n + 1 WHERE id = 1"
}
takes_lock() {
	sql "SELECT n FROM t WHERE id = 2 FOR UPDATE NOWAIT"
}
is_locked() {
	! takes_lock 2>err && grep 55P03 err
}
# Starts a tool that locks row 2, and reads more statements from descriptor 3.
hold_lock() {
	rm -f holder.in holder.out && mkfifo holder.in || return
	DDB_CERTS=keys/gate nsenter --net="$gateway_network" ddb-route --timeout 60s --no-header <holder.in >holder.out &
	echo $! >holder.pid && exec 3>holder.in &&
		echo "BEGIN; UPDATE t SET n = n + 1 WHERE id = 2; SELECT 'ready';" >&3 && test_within 60 grep -x ready holder.out
}
bytes_from_leader() {
	beside_gateway ss --tcp --info state established dport "$(cluster_port node-1)" | grep -o 'bytes_received:[0-9]*' |
		awk -F : '{ sum += $2 } END { print sum + 0 }'
}
# The large row arrives on the gateway's own connection to node 1. A failure of the query leaves the file `failed`.
reads_directly() {
	before=$(bytes_from_leader)
	sql "SELECT large FROM t WHERE id = 3 FOR UPDATE" >large || touch failed
	test "$(bytes_from_leader)" -gt $((before + 20000))
}
leads() {
	ddb-split lead --timeout 60s 1 1
}

test_set_up 'a cluster with keys, whose range is led by node 1' '
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 && ddb-keys -d keys gateway gate &&
	export DDB_CERTS="$PWD/keys/all" && cluster_up -N -t 1 && gateway_network=/run/netns/ddb$cluster_base-route-1 &&
	sql "CREATE TABLE t (id int PRIMARY KEY, n int, large text)" &&
	sql "INSERT INTO t VALUES (1, 0, NULL), (2, 0, NULL), (3, 0, repeat(chr(120), 20000))" && leads && test_within 30 reads_directly
'

test_expect_success 'FW1: a gateway that reaches neither leader is served' '
	inject link route-1 node-1 && inject oneway "$(oracle_leader)" route-1 && test_within 30 writes && ! reads_directly
'

test_expect_success 'FW5: no closed connection keeps a request, to deliver it when the link heals' '
	beside_gateway ss --no-header --tcp state fin-wait-1 dport "$(cluster_port node-1)" >closed && test_cmp /dev/null closed
'

test_expect_success 'O1: a tool that starts during the cut gets a timestamp newer than its request' '
	ddb-oracle time --no-header --tsv >stamps && beside_gateway ddb-oracle time --timeout 60s --no-header --tsv >>stamps &&
	ddb-oracle time --no-header --tsv >>stamps && sort --check --unique --numeric-sort stamps
'

test_expect_success 'FW2: a forwarder does not lend its rights' '
	test_expect_code 77 beside_gateway ddb-split at --timeout 60s t 2 2>err && grep "certificate of an operator" err
'

test_expect_success 'FW4: a row lock works through a forwarder, and no statement fails when the link heals' '
	hold_lock && is_locked && rm -f failed && heal && test_within 30 leads && test_within 30 reads_directly && test ! -e failed && is_locked &&
	echo "COMMIT;" >&3 && exec 3>&- && wait "$(cat holder.pid)" && rm holder.pid && test "$(takes_lock)" = 1
'

test_expect_success 'FW1: nodes that all miss the leader of the oracle get their timestamps' '
	inject link node-1,node-2,node-3 "$(oracle_leader)" && test_within 30 ddb-split lead --timeout 60s 1 2 && test_within 30 writes && heal
'

test_expect_success 'FW5: hung connections between all stores are replaced' '
	inject hang node-1,node-3 node-2 && inject hang node-1 node-3 && test_within 30 writes && heal
'

test_expect_long 'FW3: a lossy link is avoided, and used again when it has healed' '
	avoids_link() { ! reads_directly && ! reads_directly && ! reads_directly; } &&
	leads && test_within 30 reads_directly && inject lossy route-1 node-1 && test_within 60 avoids_link && writes &&
	heal && test_within 60 reads_directly
'

test_done
