#!/bin/sh
# A node that is told to stop hands its leaderships over first: writes hardly notice.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/load.sh"

test_set_up 'a cluster' '
	cluster_up
'

# column NAME: of the only row of load.out.
column() {
	awk -F '\t' -v name="$1" 'NR == 1 { for (i = 1; i <= NF; i++) if ($i == name) at = i; next } { print $at }' load.out
}

stop_leader() {
	load_start -c 4 -s 64 -k 100 --timeout 60s && cluster_kill "$(cluster_leader)" TERM && load_stop &&
		column stall_ms >>stalls && [ "$(column operations)" -gt 100 ] && [ "$(column errors)" -eq 0 ] &&
		cluster_up && test_within 30 cluster_agree
}

for round in 1 2 3; do
	test_expect_success "round $round: the leader's node stops while clients write, and nothing fails" stop_leader
done

# 200 ms on an idle machine. An election takes more than a second in every round, a busy machine only in some.
test_expect_success 'leadership was handed over: no write waited for an election' '
	until cat stalls && [ "$(sort -n stalls | head -n 1 | cut -d . -f 1)" -lt 1000 ]; do
		[ "$(wc -l <stalls)" -lt 10 ] && stop_leader || return
	done
'

test_expect_success 'a gateway that is told to stop while its whole cluster is gone ends all the same' '
	ddb-route -c "CREATE TABLE t(a INTEGER PRIMARY KEY, b)" && echo "INSERT INTO t(b) VALUES(:n);" >load &&
	test_start bench ddb-bench sql -c 4 -d 1h load &&
	has_rows() { ddb-route --no-header -c "SELECT a FROM t LIMIT 1" | grep .; } && test_within 30 has_rows &&
	for name in oracle-1 oracle-2 oracle-3 node-1 node-2 node-3; do cluster_kill "$name" || return; done &&
	kill -TERM "$(cluster_pid route-1)" && test_within 10 test_gone "$(cluster_pid route-1)" &&
	{ test_stop bench KILL || true; }
'

test_expect_success 'the cluster goes down' '
	cluster_down
'

test_done
