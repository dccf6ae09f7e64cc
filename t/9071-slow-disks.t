#!/bin/sh
# A slow minority is left behind, a slow majority is waited for, and a store whose disk fails ends.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"

export DDB_MEMORY=64M

# Each call starts a gateway, which takes a lease.
sql() {
	ddb-route --no-header -c "$1"
}

insert_megabytes() {
	for _ in $(seq "$1"); do
		echo "INSERT INTO doc (body) SELECT randomblob(250000) FROM (VALUES (1), (2), (3), (4));"
	done | ddb-route
}

is_slow() {
	ddb-split why 1 | grep "node $1 is much slower"
}

holds_nothing() {
	ddb-split auto --once && ddb-split list --tsv >ranges &&
		awk -F "\t" -v node="$1" 'NR == 1 { for (i = 1; i <= NF; i++) if ($i == "replicas") at = i } $at ~ node { exit 1 }' ranges
}

# Creates the table $1, takes a new id, and commits in one range and in two.
use_cluster() {
	sql "CREATE TABLE $1 (id INTEGER PRIMARY KEY, n); INSERT INTO $1 (n) VALUES (1); UPDATE account SET n = n + 1;
		SELECT count(*), count(DISTINCT account.n) FROM account, $1" >got &&
		test "$(cat got)" = "$(printf '2\t1')"
}

test_set_up 'a table in two ranges' '
	cluster_up -F &&
	sql "CREATE TABLE doc (id INTEGER PRIMARY KEY, body); CREATE TABLE account (id INTEGER PRIMARY KEY, n);
		INSERT INTO account VALUES (1, 0), (2, 0)" &&
	ddb-split at account 2
'

test_expect_success 'a load of many times the allowed lag passes a hung disk' '
	inject hung-disk node-3 &&
	sql "UPDATE account SET n = n + 1" &&
	test_within 60 is_slow 3 &&
	insert_megabytes 12 &&
	test "$(sql "SELECT count(*) FROM doc")" = 48
'

test_expect_success 'a merge is refused, and names the node' '
	! ddb-split merge 1 2>err &&
	grep "node 3 is much slower" err
'

test_expect_success 'it catches up when it is healed' '
	heal && test_within 120 cluster_agree
'

test_expect_success 'a timeout names the slow follower, not its leader' '
	test_within 120 ddb-split lead 1 1 &&
	inject hung-disk node-2,node-3 &&
	! ddb-route --timeout 5s -c "DELETE FROM doc WHERE id = 1" 2>err &&
	grep "waits for a slow disk at node [23]" err
'

test_expect_success 'statements succeed while two nodes take 1.5 s for a sync' '
	heal && inject slow-disk node-1,node-2 1500 && use_cluster two
'

test_expect_long 'and while all do' '
	inject slow-disk node-3 1500 && use_cluster three
'

test_expect_success 'and while all oracles take 1.3 s' '
	heal && inject slow-disk oracle-1,oracle-2,oracle-3 1300 && use_cluster oracles
'

test_expect_long 'upkeep moves the replicas of a store that stays slow' '
	heal && cluster_up -n 4 &&
	ddb-oracle put config/repair_after 5 &&
	inject slow-disk node-3 &&
	use_cluster moved &&
	test_within 60 is_slow 3 &&
	test_within 120 holds_nothing 3
'

test_expect_success 'a node or oracle whose disk fails ends with one line, and the others serve' '
	heal && node=$(cluster_pid node-1) && oracle=$(cluster_pid oracle-1) &&
	inject bad-disk node-1,oracle-1 &&
	use_cluster failed &&
	test_within 30 test_gone "$node" && test_within 30 test_gone "$oracle" &&
	tail -n 1 "$cluster/node-1/log" | grep "Input/output error.*replace the disk" &&
	tail -n 1 "$cluster/oracle-1/log" | grep "Input/output error.*replace the disk"
'

test_done
