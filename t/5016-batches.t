#!/bin/sh
# Look-ups and checks of constraints share their requests, and transactions stay serializable.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

ask() {
	sql --no-align --tuples-only --command="$1" "${DDB_PG:?}"
}

# costs REQUESTS STATEMENT [ANSWER]: at most so many. A gateway also makes requests of its own, so one of three runs will do; @ is its number.
costs() {
	for run in 1 2 3; do
		before=$(figure requests) && got=$(ask "$(echo "$2" | tr @ "$run")") && sent=$(($(figure requests) - before)) || return
		echo "$2: $got, by $sent requests"
		test "$got" = "${3:-}" || return
		test "$sent" -gt "$1" || return 0
	done
	false
}

test_set_up 'a cluster with one range' '
	cluster_up -m 1 && ask "
		CREATE TABLE team (id int PRIMARY KEY, rival int);
		CREATE TABLE town (id int PRIMARY KEY);
		CREATE TABLE player (id serial PRIMARY KEY, badge int UNIQUE, team int REFERENCES team ON DELETE CASCADE,
			town int REFERENCES town, goals int);
		CREATE INDEX ON player (team);
		INSERT INTO team SELECT n, n * 77 % 400 FROM generate_series(0, 399) n;
		INSERT INTO town SELECT id FROM team;
		INSERT INTO player (badge, team, town, goals) SELECT n, n % 400, n % 7, 1 FROM generate_series(1, 2000) n"
'

test_expect_success 'R8: a SELECT by an index is one request' '
	costs 1 "SELECT goals FROM player WHERE badge = @" 1 &&
	costs 1 "SELECT sum(goals) FROM player WHERE team IN (@, 50, 300)" 15
'

test_expect_success 'K18: an INSERT with parents is two requests, and an upsert three' '
	insert="INSERT INTO player (badge, team, town) VALUES" &&
	costs 2 "$insert (300@, 1, 2)" &&
	costs 3 "$insert (400@, 1, 2), (500@, 3, 4) ON CONFLICT (badge) DO UPDATE SET goals = 1" &&
	costs 3 "$insert (@, 1, 2) ON CONFLICT (badge) DO UPDATE SET goals = 1"
'

test_expect_success 'R7: lists, subqueries and cascades take a few requests for each range' '
	ddb-split even player 3 >out &&
	costs 4 "SELECT sum(goals) FROM player WHERE team IN (1, 50, 90, 120, 170, 200, 250, 300, 333, 390)" 50 &&
	costs 25 "SELECT sum((SELECT sum(goals) FROM player WHERE team = rival)) FROM team" 2000 &&
	costs 30 "BEGIN; DELETE FROM team WHERE id < 300; SELECT count(*) FROM player; ROLLBACK" 500
'

ranges_above() {
	test "$(ddb-split list | wc -l)" -gt "$1"
}

test_expect_success 'transactions of batched joins are serializable while ranges split and a leader is killed' '
	ask "DROP TABLE player, team, town" && ddb-oracle put config/split_bytes 10000 &&
	test_start check ddb-bench check --joins --duration 10s --timeout 30s &&
	test_start auto ddb-split auto --every 500ms && test_within 60 ranges_above 5 &&
	cluster_kill "$(cluster_leader)" && cluster_up -m 1 && wait "$(cat check.pid)"
	status=$?
	test_stop auto; cat check.out check.err && test "$status" = 0
'

test_done
