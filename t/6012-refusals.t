#!/bin/sh
# What cannot be done to ranges and nodes is refused in one line that says why, and what to do first.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

one_line() {
	cat err && test "$(wc -l <err)" = 1 && grep "$1" err
}
# Nodes of a range, sorted.
nodes() {
	ddb-split list --tsv --no-header | awk -F '\t' -v range="$1" '$1 == range { print $5 }' | tr , '\n' | sort -n | paste -sd , -
}

# The fourth node has a small disk for itself, where that is permitted.
disk=$cluster/node-4/data
mkdir -p "$disk"
if mount -t tmpfs -o size=400m none "$disk" 2>/dev/null; then
	small=yes
	trap 'test_end_processes; umount --lazy "$disk" 2>/dev/null; test_cleanup' EXIT
else
	small=
fi

test_set_up 'three nodes, a table in two ranges, and a fourth node' '
	cluster_up -m 1 && ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT);
		INSERT INTO item SELECT value, '\''item'\'' FROM generate_series(1, 1000)" &&
	ddb-split at item 500 >/dev/null && cluster_up -n 4 && test "$(nodes 1)" = 1,2,3
'

test_expect_success 'unknown ranges and nodes' '
	for command in "replicas 99 3" "lead 99 1" "move 99 1 4" "merge 99" "check 99"; do
		test_expect_code 1 ddb-split $command 2>err && one_line "range 99" || return
	done
	for command in "lead 1 99" "drain 99" "undrain 99" "move 1 99 4"; do
		test_expect_code 1 ddb-split $command 2>err && one_line "no node 99" || return
	done
	test_expect_code 64 ddb-split merge 1 1 2>err && one_line "range 1 is named twice"
'

test_expect_success 'ranges on different nodes do not merge, and the hint leads there' '
	ddb-split move 1 3 4 >/dev/null && test_expect_code 77 ddb-split merge 1 2>err &&
	one_line "range 1 is on nodes 1,2,4, and range 2 on 1,2,3: first: ddb-split move 2 3 4" &&
	$(grep -o "ddb-split move.*" err) >/dev/null && test_within 60 ddb-split merge 1 >/dev/null &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM item")" = 1000
'

test_expect_success 'a second driver at the same range hears who the first one is' '
	lease=$(ddb-oracle grant 60s --tsv --no-header | cut -f 1) &&
	ddb-oracle put claim/range/00000000000000000001 "somebody far away" --lease "$lease" >/dev/null &&
	test_expect_code 75 ddb-split move 1 1 3 2>err && one_line "range 1 are being changed by somebody far away" &&
	ddb-oracle revoke "$lease" && ddb-split move 1 1 3 >/dev/null && test "$(nodes 1)" = 2,3,4
'

if [ -n "$small" ]; then
	test_expect_success 'a node whose disk is full gets no replica' '
		ddb-split move 1 4 1 >/dev/null && { cat /dev/zero >"$disk/filler" 2>/dev/null; true; } &&
		refused() { test_expect_code 77 ddb-split move 1 1 4 2>err && one_line "the disk of node 4 is full"; } &&
		test_within 60 grep "disk of node 4 is .*full" "$cluster/node-4/log" && test_within 30 refused && test_expect_code 77 ddb-split replicas 1 4 2>err && one_line "no node can take 1 more replica" &&
		rm "$disk/filler" && test_within 30 ddb-split move 1 1 4 >/dev/null
	'
else
	test_skip 'a node whose disk is full gets no replica' 'mounting a small file system takes root'
fi

test_expect_success 'who has ranges that find no other place is not drained, and hears which; partly he is' '
	test "$(nodes 1)" = 2,3,4 && ddb-split drain 4 >/dev/null && test "$(nodes 1)" = 1,2,3 &&
	test_expect_code 77 ddb-split drain 1 2>err && one_line "no other node can take what node 1 has of range 1" && one_line "drain --partly 1" &&
	ddb-oracle get --tsv --no-header --prefix drained/ >marks && test "$(wc -l <marks)" = 1 &&
	for node in 1 2; do
		test_expect_code 77 ddb-split drain --partly $node 2>err && one_line "node $node keeps 1 of its 1 replicas: no node can take 1 more" || return
	done &&
	test_expect_code 77 ddb-split drain 3 2>err && one_line "node 3 is the last one that can hold anything" &&
	for node in 1 2 4; do ddb-split undrain $node || return; done
'

# Another address, as after a move of the machine: all that run learn of it.
test_expect_success 'a node that comes back at another address is found there' '
	cluster_kill node-2 TERM && rm "$cluster/node-2/pid" &&
	test_start moved ddb-node serve --data "$cluster/node-2/data" --listen "127.0.0.1:$((cluster_base + 59))" &&
	test_within 30 eval "ddb-oracle stores --tsv | grep -q \"^2	127.0.0.1:$((cluster_base + 59))	\"" &&
	cluster_kill node-3 && ddb-route --timeout 30s -c "UPDATE item SET name = '\''new'\''" &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM item WHERE name = '\''new'\''")" = 1000 &&
	test_stop moved
'

test_done
