#!/bin/sh
# Ways back: all oracles have other addresses at once; most of them are lost for ever.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

now() {
	ddb-oracle time --no-header | cut -f 1
}
rows() {
	ddb-route --no-header -c 'SELECT count(*) FROM t'
}
members() {
	ddb-oracle members --no-header 2>/dev/null | wc -l
}
# So many numbers of the table n, which no row keeps.
draw() {
	ddb-route --no-header -c "WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < $1) SELECT max(nextval('n_id_seq')) FROM c"
}
# A node that ddb-up does not know of.
start_newcomer() {
	test_start newcomer ddb-node serve --data "$trash/newcomer" --listen "127.0.0.1:$((cluster_base + 55))" -o "$DDB_ORACLE"
}
newcomer() {
	cluster_report ddb-node status --no-header "127.0.0.1:$((cluster_base + 55))" | cut -f 1 | sort -u
}

test_set_up 'a cluster with a table' '
	cluster_up && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (1, 1), (2, 2);
		CREATE TABLE n (id INTEGER PRIMARY KEY AUTOINCREMENT, v)" && now >before
'

test_expect_success 'while it runs it does not move' '
	test_expect_code 64 ddb-up -p "$((cluster_base + 100))" "$cluster" 2>err && grep "ddb-down stops it" err && test "$(rows)" = 2
'

test_expect_success 'all of it moves to other ports at once' '
	was=$DDB_ORACLE && cluster_down && moved=$(cluster_free_base) && eval "$(ddb-up -p "$moved" "$cluster")" && cluster_base=$moved &&
	test "$DDB_ORACLE" != "$was" && test "$(ddb-oracle get cluster/oracles --no-header | cut -f 2)" = "$DDB_ORACLE" &&
	test "$(rows)" = 2 && ddb-route -c "INSERT INTO t VALUES (3, 3)" && test "$(now)" -gt "$(cat before)" && now >before
'

test_expect_success 'a member that others answer for is not to go on alone' '
	survivor=$cluster/oracle-1 && cluster_kill oracle-1 &&
	test_expect_code 77 ddb-oracle recover "$survivor/data" --yes 2>err && grep "member [23] at .* answers" err &&
	test_expect_code 64 ddb-oracle recover "$cluster" 2>err && grep "holds no store" err &&
	cluster_kill node-3 && test_expect_code 77 ddb-oracle recover "$cluster/node-3/data" 2>err && grep "not that of a member of an oracle" err
'

# What only the others hear of from here on will be lost with them.
test_expect_success 'two of three are lost, and with them what they alone knew' '
	test_within 30 ddb-route -c "CREATE TABLE late (id INTEGER PRIMARY KEY); INSERT INTO late VALUES (1)" && now >before &&
	draw 700000 >numbers &&
	start_newcomer && test_within 30 ddb-split move "$(ddb-node status --no-header | sed -n 1p | cut -f 3)" 3 4 && newcomer >joined && grep -q ^4 joined &&
	ddb-route -c "ALTER TABLE t ADD COLUMN lost; UPDATE t SET lost = 7" && ddb-split at t 2 >ranges &&
	cluster_kill oracle-2 && cluster_kill oracle-3 && mkdir lost && mv "$cluster/oracle-2" "$cluster/oracle-3" lost &&
	test_expect_code 69 ddb-oracle time --timeout 2s
'

test_expect_success 'what is left is told, and nothing changes until somebody says so' '
	find "$cluster/oracle-1/data" -type f -exec cksum {} + >was && ddb-oracle recover "$cluster/oracle-1/data" >out 2>err && cat out err &&
	test "$(cut -f 1,3 out | tail -n +2 | tr "\t\n" "= ")" = "1=survivor 2=lost 3=lost " && grep -e "say --yes" err &&
	find "$cluster/oracle-1/data" -type f -exec cksum {} + >is && test_cmp was is
'

# Node 3 does not come at first; another one is in its place.
test_expect_success 'the one that is left goes on alone, and takes the nodes over; others are added to it' '
	ddb-oracle recover "$cluster/oracle-1/data" --yes 2>err && cat err && cluster_down && mv "$cluster/node-3" lost && cluster_up && test "$(members)" = 3 &&
	test "$(rows)" = 3 && test "$(now)" -gt "$(cat before)" && ddb-route -c "INSERT INTO t VALUES (4, 4)"
'

refuses() {
	test_expect_code 69 "$@" 2>err && cat err && grep "before node 3 at 127.0.0.1:.* has told which it holds: start it; if it is lost, write it off" err
}

test_expect_success 'while a node is missing no ids are given, and the message says what to do' '
	refuses ddb-route -c "CREATE TABLE no (id)" && refuses ddb-split at t 3 && refuses ddb-route -c "INSERT INTO n (v) VALUES (4)" &&
	ddb-route -c "UPDATE t SET v = 5 WHERE id = 4" && test "$(rows)" = 4
'

test_expect_success 'a node that joined while the survivor was away is awaited, too, and is let in as what it was' '
	cluster_down && rm -r "$cluster/node-3" && mv lost/node-3 "$cluster" && cluster_up &&
	test_expect_code 69 ddb-route -c "CREATE TABLE no (id)" 2>err && cat err && grep "before node 4 .*has told which it holds: start it" err &&
	test_stop newcomer && start_newcomer && test_within 30 ddb-route -c "CREATE TABLE yes (id)" && newcomer >is && cat newcomer.err && test_cmp joined is
'

test_expect_success 'ids that only the lost members gave out are not given again' '
	ddb-route -c "CREATE TABLE new (id INTEGER PRIMARY KEY)" && test "$(ddb-route --no-header -c "SELECT count(*) FROM new")" = 0 &&
	ddb-split at t 3 >made && cat made ranges && id=$(tail -n 1 made | cut -f 1) && ! cut -f 1 ranges | grep -qx "$id" && test "$(rows)" = 4 &&
	test "$(ddb-route --no-header -c "INSERT INTO n (v) VALUES (4) RETURNING id")" -gt "$(cat numbers)" &&
	test "$(ddb-route --no-header -c "ALTER TABLE t ADD COLUMN added DEFAULT 8; SELECT DISTINCT added FROM t")" = 8 &&
	cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted
'

test_expect_success 'it is an oracle like any other' '
	cluster_kill oracle-1 && test_within 30 now && test "$(rows)" = 4 && cluster_up
'

start_ghosts() {
	for i in 2 3; do
		test_start "ghost-$i" ddb-oracle serve --data "lost/oracle-$i/data" --listen "127.0.0.1:$((old + i))" --peers "$ghosts" || return
	done
}
old=$(cluster_free_base)
ghosts=127.0.0.1:$((old + 2)),127.0.0.1:$((old + 3))

test_expect_success 'lost members that come back hear of the one that has gone on, and end' '
	start_ghosts && for i in 2 3; do
		{ wait "$(cat "ghost-$i.pid")"; test $? -eq 77; } && rm "ghost-$i.pid" && grep "another cluster" "ghost-$i.err" || return
	done && test "$(rows)" = 4
'

test_expect_success 'where they cannot hear of it they find a majority, but no node' '
	cluster_down && start_ghosts && { test_within 60 ddb-oracle time -o "$ghosts" --timeout 2s || { tail ghost-*.err && false; }; } &&
	test_expect_code 77 ddb-node serve --data "$cluster/node-1/data" --listen 127.0.0.1:0 -o "$ghosts" 2>err && grep "another cluster" err &&
	test_stop ghost-2 && test_stop ghost-3 && cluster_up && test "$(rows)" = 4
'
test_stop newcomer

test_done
