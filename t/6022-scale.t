#!/bin/sh
# GR1, GR3 on real processes: upkeep alone spreads tenants over six nodes, and their transactions still commit in one range.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
command -v psql >/dev/null || test_skip_all 'no psql: install postgresql-client'

holds() { # WORKLOAD CONDITION, in which is["NAME"] is a column
	cat table && awk -F '\t' -v workload="$1" '
		NR == 1 { split($0, names) }
		$1 == workload { for (i in names) is[names[i]] = $i; good = '"$2"' }
		END { exit !good }' table
}

# Runs the SQL again and again, until a command of ddb-split prints a line that matches; leaves that in "line".
under_load() { # SQL COMMAND PATTERN
	echo "$1" >load.sql && test_start load ddb-bench sql --pause 20ms -d 5m load.sql &&
		test_within 60 sh -c "sleep 1; ddb-split $2 | grep '$3' >line" && test_stop load
}

test_expect_success 'why proposes to spread ascending keys' '
	cluster_up -m 1 -n 1 && ddb-oracle put config/split_requests 1 &&
	ddb-route -c "CREATE TABLE event (id INTEGER PRIMARY KEY, a); CREATE INDEX by_a ON event (a)" &&
	under_load "INSERT INTO event (a) VALUES (:random)" "why 1" "^advice.the keys of event ascend" &&
	ddb-route -c "$(cut -f 3 line); PRAGMA table_groups" | grep event
'

test_expect_success 'of two possible groups, advise prefers the one that commits write' '
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY); CREATE TABLE shop (id INTEGER PRIMARY KEY);
		CREATE TABLE sale (item_id INT, shop_id INT)" && ddb-split advise | grep ^by_item &&
	under_load "BEGIN; INSERT INTO shop VALUES (:n); INSERT INTO sale VALUES (1, :n); COMMIT" advise "^by_shop.2.[1-9]" && cluster_down
'

test_expect_success 'the benchmark runs, and leaves nothing' '
	mkdir tmp && TMPDIR=$trash/tmp "$top/scripts/speed" --nodes 6 --only "tpcc|databases" --scale 6 --rate 6 --settle 90 --overtime 240 --seconds 6 >table &&
	cat table && test -z "$(ls tmp)"
'

test_expect_success 'with a database for each tenant, no commit has two phases, and no node has half of the requests' '
	holds databases "is[\"prepares\"] == 0 && is[\"ranges\"] >= 4 && is[\"requests_%\"] < 50"
'

# Nine in ten are expected, but a busy machine commits few in six seconds. Split by table, one in ten would be left.
test_expect_success 'in a group, most commits stay in one range' '
	holds tpcc "is[\"one_range_%\"] >= 70 && is[\"ranges\"] >= 6 && is[\"requests_%\"] < 50"
'

test_done
