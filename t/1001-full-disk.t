#!/bin/sh
# A disk fills up; the store says so, refuses writes, goes on reading, and recovers (A7). Of three others take over.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# A file system of its own, small enough to fill.
disk=$cluster/node-1/data
mkdir -p "$disk"
mount -t tmpfs -o size=400m none "$disk" 2>/dev/null ||
	test_skip_all 'mounting a small file system takes root'
small=$disk three=$trash/three
trap 'test_end_processes; umount --lazy "$small" "$three"/node-[12]/data 2>/dev/null; test_cleanup' EXIT

# fill MEGABYTES: leaves about so many free.
fill() {
	free=$(df --output=avail --block-size=1M "$disk" | tail -n 1)
	head -c "$((free - $1 + 1))M" /dev/zero >>"$disk/filler" || [ "$1" -eq 0 ]
}

count() {
	ddb-route -c 'SELECT count(*) FROM t' --no-header
}

insert() {
	ddb-route -c "INSERT INTO t (v) VALUES (hex(randomblob(2000)))"
}

refused() {
	! insert 2>err && grep -i 'full' err
}

test_set_up 'a cluster on a small disk' '
	cluster_up -n 1 -m 1 &&
	ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v TEXT)" &&
	for i in 1 2 3 4 5; do insert || return 1; done &&
	test "$(count)" -eq 5
'

test_expect_success 'first mark: writes are refused, in words; reads go on' '
	fill 20 &&
	test_within 20 refused && cat err &&
	test "$(count)" -ge 5
'

test_expect_success 'nothing left at all: reads go on' '
	head -c 50M /dev/zero >>"$disk/filler"
	test "$(df --output=avail "$disk" | tail -n 1)" -lt 1000 &&
	sleep 3 && before=$(count) && test "$before" -ge 5 &&
	refused && sleep 3 && test "$(count)" -eq "$before"
'

test_expect_success 'killed, and started on the full disk: reads go on' '
	before=$(count) && cluster_kill node-1 && cluster_up && test "$(count)" -eq "$before" && refused
'

test_expect_success 'space is back: so are writes, and nothing is lost' '
	rm "$disk/filler" && cluster_up && before=$(count) &&
	test_within 30 insert && test "$(count)" -eq $((before + 1))
'

# Writes half a megabyte at a time until it is refused; at most so many times.
insert_until_refused() {
	i=0
	while [ $i -lt "$1" ]; do
		ddb-route -c "INSERT INTO t (v) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)
			SELECT hex(randomblob(500)) FROM n" 2>err || break
		i=$((i + 1))
	done
	echo "$i times" && cat err && grep -i full err
}

test_expect_success 'filled by its own writes: refused before anything breaks' '
	pid=$(cluster_pid node-1) && fill 120 && insert_until_refused 300 &&
	count && rm "$disk/filler" && test_within 30 insert && kill -0 "$pid"
'

test_expect_success 'filled at once, under writes: refused as soon as it is noticed' '
	fill 0 && insert_until_refused 300 &&
	count && rm "$disk/filler" && test_within 30 insert && kill -0 "$pid"
'

test_expect_success 'a database in a directory on a full disk is read, too' '
	cluster_down && rm -r "$disk"/* && ddb-route -d "$disk/db" -c "CREATE TABLE t (v); INSERT INTO t VALUES (7)" && fill 0 &&
	test "$(ddb-route -d "$disk/db" --no-header -c "SELECT v FROM t")" = 7 &&
	test_expect_code 75 ddb-route -d "$disk/db" -c "INSERT INTO t VALUES (8)"
'

# Of three nodes two have such a disk. A keeper of ranges would give them leaders for balance.
leaders_on() {
	test "$(ddb-node status --tsv 2>/dev/null | awk -F "\t" -v node="$1" '$1 == node && $5 == "leader"' | wc -l)" -eq "$2"
}

lead_all_on_node_1() {
	for range in $(ddb-split list --tsv --no-header | cut -f 1); do ddb-split lead "$range" 1 || return; done && leaders_on 1 4
}
status_says() {
	ddb-status "$three" >status && cat status && grep "$1" status
}
# Writes all the time until the command succeeds; none may fail.
write_until() {
	writes=0
	until "$@"; do
		insert && writes=$((writes + 1)) && test "$writes" -lt 300 || return
	done
}

test_set_up 'three nodes, and one that will be full leads all ranges' '
	cluster=$three cluster_base= && for node in 1 2; do
		mkdir -p "$three/node-$node/data" && mount -t tmpfs -o size=400m none "$three/node-$node/data" || return
	done &&
	cluster_up && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v TEXT)" && insert &&
	ddb-split at t 100 200 300 && test_within 60 lead_all_on_node_1
'

test_expect_success 'its disk fills up: no write fails, others lead within seconds, and log and ddb-status say so' '
	disk=$three/node-1/data && fill 20 &&
	write_until leaders_on 1 0 &&
	for i in 1 2 3 4 5; do insert || return; done &&
	test_within 60 grep "disk of node 1 is nearly full" "$three/node-1/log" &&
	test_within 60 status_says "^The disk of node 1 is nearly full" &&
	! ddb-split lead 1 1 2>err && cat err && grep "disk of node 1 is nearly full" err
'

test_expect_success 'to the brim: the same' '
	fill 0 && for i in 1 2 3 4 5; do insert || return; done && leaders_on 1 0
'

test_expect_success 'most disks are full: writes are refused, and the nodes named; reads go on' '
	disk=$three/node-2/data && fill 20 && test_within 20 refused && grep "disks of nodes 1 and 2" err && test "$(count)" -gt 5 &&
	test_within 60 eval "ddb-status \"\$three\" | grep \"take no writes\""
'

have_room() {
	ddb-status "$three" >status && ! grep -q "nearly full" status
}
test_expect_success 'there is room again: all take part, and hold the same' '
	rm "$three/node-1/data/filler" "$three/node-2/data/filler" && test_within 30 insert && test_within 60 cluster_agree 3 &&
	test_within 30 have_room && test_within 30 ddb-split lead 1 1
'

test_done
