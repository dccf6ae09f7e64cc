#!/bin/sh
# Transactions on several gateways wait for each other as in PostgreSQL: the schedules of t/locks, and crowds.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'

# schedules FILE LEVEL DATABASE
schedules() {
	answer "CREATE DATABASE $3" && /usr/bin/python3 "$top/t/locks/run.py" "$top/t/locks/$1" "$2" "port=$one dbname=$3" "port=$two dbname=$3"
}

# hold PORT NAME SQL: runs it in a transaction. The file NAME.held says so; the rest of the transaction is written to NAME.in.
hold() {
	mkfifo "$2.in" && test_start "$2" sh -c 'exec psql -Xq --port="$1" --set=VERBOSITY=verbose --set=ON_ERROR_STOP=1 0<>"$2.in"' sh "$1" "$2" &&
		printf 'BEGIN;\n%s;\n\\! touch %s.held\n' "$3" "$2" >"$2.in" && test_within 30 test -e "$2.held"
}
finish() {
	printf '%s;\nCOMMIT;\n\\! touch %s.done\n\\q\n' "$2" "$1" >"$1.in"
}
waiting() {
	test "$(answer "SELECT count(*) FROM ddb_row_locks WHERE NOT granted")" = "$1"
}
held_for() {
	test "$(answer "SELECT count(*) FROM ddb_row_locks WHERE key = '9' AND seconds > $1")" = 1 || { sleep 1 && false; }
}

# The third will stand still until its locks expire, which takes as long as the default timeout of its requests.
test_set_up 'three gateways' '
	cluster_up && pg_up three --timeout 300s && three=$PGPORT three_pid=$pg_pid && pg_up two && two=$PGPORT && pg_up one && one=$PGPORT &&
	answer "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock SELECT i, 0 FROM generate_series(1, 9) i"
'

test_expect_success 'schedules at read committed' '
	schedules postgresql.txt "read committed" first && schedules ddb.txt "read committed" second
'

test_expect_success 'schedules at serializable' '
	schedules postgresql.txt serializable third && schedules ddb.txt serializable fourth
'

test_expect_success 'effects end with their transaction, savepoint or attempt' '
	schedules effects.txt "read committed" fifth && schedules effects.txt serializable sixth
'

test_expect_success 'K26: a locking clause changes no rows of a lone session, removes no conflict, and fails no worker of a queue' '
	answer "CREATE DATABASE searches" && /usr/bin/python3 "$top/t/locks/searches.py" "port=$one dbname=searches"
'

test_expect_success 'K13: a replay compares all that the client has received' '
	schedules replays.txt serializable replays
'

# outlasts_merge NAME
outlasts_merge() {
	ddb-split at stock 5 && hold "$one" "$1" "UPDATE stock SET n = 1 WHERE id IN (2, 8)" &&
		ddb-split merge "$(ddb-split where --no-header stock 2 | cut -f 1)" || return 1
	answer "SELECT * FROM stock WHERE id = 8 FOR UPDATE NOWAIT" 2>err
	finish "$1" "SELECT 1" && test_within 30 test -e "$1.done" && grep "could not obtain lock" err
}

# On a busy machine K12 may drop them: after five seconds, or with an election. Without K12 no round keeps them.
test_expect_success 'locks outlast a merge' '
	outlasts_merge first || outlasts_merge second || outlasts_merge third
'

test_expect_success 'a row stays locked for longer than any timeout of the cluster, while a circle is broken by a gateway that stands still' '
	hold "$two" idle "UPDATE stock SET n = 7 WHERE id = 9" &&
	hold "$one" a "UPDATE stock SET n = n + 1 WHERE id = 3" && hold "$two" b "UPDATE stock SET n = n + 1 WHERE id = 4" &&
	hold "$three" c "UPDATE stock SET n = n + 1 WHERE id = 5" &&
	finish c "UPDATE stock SET n = n + 1 WHERE id = 3" && test_within 30 waiting 1 && kill -STOP "$three_pid" &&
	finish a "UPDATE stock SET n = n + 1 WHERE id = 4" && finish b "UPDATE stock SET n = n + 1 WHERE id = 5" &&
	test_within 60 test -e a.done && test_within 30 test -e b.done && kill -CONT "$three_pid" && test_within 60 test -e c.done &&
	test "$(answer "SELECT string_agg(n::text, '\'' '\'' ORDER BY id) FROM stock WHERE id BETWEEN 3 AND 5")" = "2 2 2" &&
	test_within 60 held_for 24 &&
	finish idle "SELECT 1" && test_within 30 test -e idle.done || { ls ./*.done; tail a.err b.err c.err idle.err; false; }
'

test_expect_success 'SC13, SC14: five transactions add a column each, while five others create tables and roll back' '
	storms="" adds="" failed=0
	for i in 1 2 3 4 5; do
		port=$((i % 2 == 0 ? one : two))
		yes "BEGIN; CREATE TABLE storm$i (x int); ROLLBACK;" | psql -Xq --port="$port" >/dev/null 2>"storm-$i" & storms="$storms $!"
		sql --port="$port" -c BEGIN -c "ALTER TABLE stock ADD COLUMN c$i int" -c "CREATE TABLE made$i (x int)" -c COMMIT & adds="$adds $!"
	done
	for pid in $adds; do wait "$pid" || failed=1; done
	answer "CREATE TABLE after_all (x int)" || failed=1
	kill $storms && test "$failed" = 0 && cat storm-? >err && test_cmp /dev/null err &&
	answer "SELECT c1, c2, c3, c4, c5 FROM stock, made1, made2, made3, made4, made5, after_all"
'

test_expect_success 'SC15: a transaction that has written a table fails when its column gets another type' '
	answer "CREATE TABLE crate (a int); INSERT INTO crate VALUES (1)" &&
	! sql --port="$two" --set=VERBOSITY=verbose -c BEGIN -c "INSERT INTO crate VALUES (80)" \
		-c "\\! psql -X --port=$one -c \"ALTER TABLE crate ALTER a TYPE boolean USING a <> 0\"" -c COMMIT 2>err &&
	grep 40001 err && test "$(answer "SELECT a FROM crate")" = t
'

# keeps_update TABLE LEVEL: an UPDATE of a column comes between the copy and the commit. It adds no row, and removes none.
keeps_update() {
	answer "INSERT INTO $1 VALUES (1, 10, 1)" &&
		! sql --port="$two" --set=VERBOSITY=verbose -c "BEGIN ISOLATION LEVEL $2" -c "ALTER TABLE $1 ALTER n TYPE numeric(10,2)" \
			-c "\\! psql -X --port=$one -c 'UPDATE $1 SET a = a + 100'" -c COMMIT 2>err &&
		grep 40001 err && test "$(answer "SELECT a FROM $1")" = 110
}

test_expect_success 'SC15, CV3: a rebuild below serializable fails when a row is updated, also in a group' '
	for table in till_1 till_2 till_3; do answer "CREATE TABLE $table (id int PRIMARY KEY, a int, n int)" || return; done &&
	keeps_update till_1 "READ COMMITTED" && keeps_update till_2 "REPEATABLE READ" &&
	answer "PRAGMA group_tables = '\''tills(till_3.id)'\''" && keeps_update till_3 "READ COMMITTED"
'

# deletes_after NAME CHANGE: a DELETE through two views waits for rows of the transaction that changes one.
deletes_after() {
	answer "CREATE TABLE $1 AS SELECT generate_series(1, 2) AS id, 0 AS n; CREATE VIEW $1_inner AS TABLE $1; CREATE VIEW $1_outer AS TABLE $1_inner" &&
		hold "$one" "$1" "UPDATE $1 SET n = n + 1; $2" &&
		test_start "$1-delete" psql -XAtq --port="$two" -c "BEGIN ISOLATION LEVEL READ COMMITTED" -c "DELETE FROM $1_outer" -c COMMIT &&
		test_within 30 waiting 1 && finish "$1" "SELECT 1" && test_within 30 test -e "$1.done" &&
		test_within 30 test_gone "$(cat "$1-delete.pid")" && cat "$1-delete.err"
}

test_expect_success 'K13: a change that has waited goes through its view as that is now' '
	deletes_after narrowed "CREATE OR REPLACE VIEW narrowed_inner AS SELECT * FROM narrowed WHERE id = 2" &&
	test "$(answer "SELECT id FROM narrowed")" = 1 &&
	deletes_after bare "DROP VIEW bare_outer" && grep "does not exist" bare-delete.err && test "$(answer "SELECT count(*) FROM bare")" = 2
'

test_expect_success 'SC15: a change of a type misses no writer and no table' '
	schedules types.txt "read committed" types && schedules types.txt serializable more_types
'

test_expect_success 'SC15, SC16: a table is rebuilt while two gateways write it, and has every row that they committed' '
	/usr/bin/python3 "$top/t/locks/rebuild.py" "port=$one" "port=$two"
'

# leader_of TABLE KEY: the name of the node that leads the row.
leader_of() {
	range=$(ddb-split where --no-header "$1" "$2" | cut -f 1) &&
		ddb-node status --tsv | awk -F '\t' -v base="$cluster_base" -v range="$range" '
			NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
			$column["range"] == range && $column["role"] == "leader" { port = $column["address"] }
			END { if (port == "") exit 1; sub(/.*:/, "", port); print "node-" port - base - 20 }'
}

# outlasts_pause NAME: the query ends only when another node leads.
outlasts_pause() {
	hold "$one" "$1" "SELECT FROM stock WHERE id = 9 FOR UPDATE" && test_within 30 held_for 0.5 &&
		paused=$(cluster_pid "$(test_within 30 leader_of stock 9)") && kill -STOP "$paused" || return 1
	job=$(answer "SELECT id FROM stock ORDER BY id DESC LIMIT 1 FOR UPDATE SKIP LOCKED")
	kill -CONT "$paused" && finish "$1" "SELECT 1" && test_within 30 test -e "$1.done" && test "$job" = 8
}

# On a busy machine the copy may be too old after the election. Without K24 no round keeps the lock.
test_expect_success 'K10, K24: a lock outlasts a pause of its leader' '
	outlasts_pause fourth || outlasts_pause fifth || outlasts_pause sixth
'

test_expect_success 'K21: each pair of conflicting locks books a seat once, though all nodes restart between them' '
	answer "CREATE DATABASE seats" && mkfifo locked restarted || return 1
	{
		/usr/bin/python3 "$top/t/locks/lost.py" "port=$three dbname=seats" "$(test_size 11 1)" "echo more >locked; cat restarted" && touch right
		echo over >locked
	} &
	while [ "$(cat locked)" = more ]; do
		cluster_kill node-1 && cluster_kill node-2 && cluster_kill node-3 && cluster_up
		echo >restarted
	done
	test -e right
'

test_done
