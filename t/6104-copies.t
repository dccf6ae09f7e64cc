#!/bin/sh
# Copies run from a queue within config/copy_rate, and ddb-status shows what remains.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

ranges=$(test_size 30 1000)

has_replicas() {
	ddb-split list --tsv --no-header >list 2>err # which fails while a node is down
	test -s list && test "$(cut -f 5 list | grep -c "$1")" = "$2"
}

copies_remain() {
	ddb-status copies --tsv --no-header >backlog && cat backlog && test "$(cut -f 1 backlog)" "$@"
}

test_set_up 'three nodes with ranges of 20 kB, and an empty one' '
	cluster_up -a -m 1 -n 3 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v BLOB)" &&
	seq 2 "$ranges" | ddb-split at t - >out &&
	seq "$ranges" | sed "s/.*/INSERT INTO t VALUES (&, randomblob(20000));/" | ddb-route >out &&
	ddb-oracle put config/balance_after 3600 >out && cluster_up -a -n 4 && test_within 60 copies_remain -eq 0
'

test_expect_success 'at a low rate, the repairs after a lost node wait in the queue' '
	ddb-oracle put config/copy_rate 1000 >out && cluster_kill node-3 && ddb-oracle put config/repair_after 1 >out &&
	test_within 90 copies_remain -gt 10 &&
	is_shown() { ddb-status summary >out; grep "copies  *[0-9]* to make, [0-9.]*[kM]B" out; } && test_within 60 is_shown
'

test_expect_success 'at a higher rate, they are made' '
	ddb-oracle put config/copy_rate 100000000 >out && test_within 120 copies_remain -eq 0 &&
	test_within 60 has_replicas 3 0 && test_within 60 has_replicas 4 "$ranges" &&
	ddb-oracle put config/repair_after 300 >out
'

test_expect_success 'a drain beside upkeep moves each range, with its rows' '
	cluster_up -a && test_within 120 ddb-split drain 1 &&
	test_within 60 has_replicas 1 0 && test_within 60 has_replicas 3 "$ranges" &&
	test "$(ddb-route --no-header -c "SELECT sum(length(v)) FROM t")" = $((ranges * 20000))
'

test_done
