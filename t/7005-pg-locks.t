#!/bin/sh
# LOCK TABLE and row locks: programs wait for each other, on whichever gateway.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
command -v psql >/dev/null || test_skip_all "psql is missing"
unset PGDATABASE PGHOST PGPORT PGOPTIONS PGSERVICE
export PGUSER=app

# ask GATEWAY SQL
ask() {
	test -s "port-$1" && psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(cat "port-$1")" -d app -c "$2"
}

serve() {
	test_start "gateway-$1" ddb-route --pg 127.0.0.1:0 --log "log-$1" && test_within 30 grep -q "serves PostgreSQL clients on" "log-$1" &&
		sed -n 's/.*serves PostgreSQL clients on .*://p' "log-$1" >"port-$1"
}

# count GATEWAY: reads a number and writes the next one, ten times.
count() {
	for i in 1 2 3 4 5 6 7 8 9 10; do
		printf '%s\n' 'BEGIN;' 'LOCK TABLE n IN EXCLUSIVE MODE;' 'SELECT v + 1 AS next FROM n \gset' 'UPDATE n SET v = :next;' 'COMMIT;'
	done | psql -Xq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(cat "port-$1")" -d app
}

# add GATEWAY: puts ten rows at the end of a list, having looked at it first, as programs do that keep trees in tables.
add() {
	for i in 1 2 3 4 5 6 7 8 9 10; do
		printf '%s\n' 'BEGIN;' 'SELECT * FROM item WHERE id = 1;' 'SELECT id FROM item WHERE list = 1 ORDER BY id FOR UPDATE;' \
			'SELECT count(*) AS next FROM item WHERE list = 1 \gset' 'INSERT INTO item (list, place) VALUES (1, :next);' \
			'UPDATE item SET size = size + 1 WHERE id = 1;' 'COMMIT;'
	done | PGOPTIONS='-c default_transaction_isolation=read\ committed' psql -Xq -h 127.0.0.1 -p "$(cat "port-$1")" -d app
}

test_set_up 'two gateways' '
	cluster_up && serve 1 && serve 2 && ask 1 "CREATE TABLE n (v int); INSERT INTO n VALUES (0)" && test "$(ask 2 "SELECT v FROM n")" = 0
'

test_expect_success 'who locks the table first counts undisturbed: nobody has to begin again' '
	{ count 1 2>err-1 & } && one=$! && { count 2 2>err-2 & } && two=$! && count 1 2>err-3 && wait "$one" && wait "$two" &&
	cat err-1 err-2 err-3 >err && test_cmp /dev/null err &&
	test "$(ask 1 "SELECT v FROM n")" = 30
'

test_expect_success 'at read committed, whoever locks the rows of a list adds to it undisturbed' '
	ask 1 "CREATE TABLE item (id serial PRIMARY KEY, list int, place int, size int); CREATE INDEX item_list ON item (list);
		INSERT INTO item (list, place, size) VALUES (1, 0, 1)" &&
	{ add 1 >/dev/null 2>err-1 & } && one=$! && { add 2 >/dev/null 2>err-2 & } && two=$! && add 1 >/dev/null 2>err-3 && wait "$one" && wait "$two" &&
	cat err-1 err-2 err-3 >err && test_cmp /dev/null err &&
	ask 2 "SELECT count(*), count(*) = count(DISTINCT place), max(size) = count(*) FROM item" >list && printf "31|t|t\n" >expect && test_cmp expect list
'

# hold SQL: in a transaction at gateway 1, which release ends.
hold() {
	rm -f held.in held && mkfifo held.in && { psql -Xq -h 127.0.0.1 -p "$(cat port-1)" -d app <held.in >held.out 2>&1 & holder=$!; } && exec 3>held.in &&
		printf 'BEGIN;\n%s;\n\\! touch held\n' "$1" >&3 && test_within 20 test -e held
}
release() {
	echo "$1;" >&3 && exec 3>&- && wait "$holder"
}
waits() {
	test "$(ask 2 "SELECT count(*) FROM ddb_row_locks WHERE NOT granted AND relation = 'stock'")" = "$1"
}

test_expect_success 'a row that one gateway has locked is busy at another one, and its holder is named' '
	ask 1 "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock SELECT i, 0 FROM generate_series(1, 9) i" &&
	hold "UPDATE stock SET n = n + 1 WHERE id > 7; SELECT * FROM stock WHERE n = 0 AND id % 5 = 0 FOR UPDATE" &&
	! ask 2 "SELECT * FROM stock WHERE id = 8 FOR UPDATE NOWAIT" 2>err && grep "could not obtain lock on row in relation \"stock\"" err &&
	test "$(ask 2 "SELECT string_agg(id::text, '\'' '\'') FROM (SELECT id FROM stock ORDER BY id FOR UPDATE SKIP LOCKED) t")" = "1 2 3 4 6 7" &&
	! ask 2 "SET lock_timeout = 200; UPDATE stock SET n = 5 WHERE id = 9" 2>err && grep "canceling statement due to lock timeout" err &&
	! ask 2 "SET statement_timeout = 200; DELETE FROM stock WHERE id = 9" 2>err && grep "statement timeout" err &&
	test "$(ask 2 "SELECT string_agg(key, '\'' '\'' ORDER BY key) FROM ddb_row_locks WHERE granted AND relation = '\''stock'\''")" = "5 8 9"
'

test_expect_success 'locks outlast a split and a new leader, and whoever waits goes on from what was committed' '
	{ ask 2 "UPDATE stock SET n = n + 10 WHERE id = 8 RETURNING n" >eight & } && eight=$! &&
	{ ask 2 "INSERT INTO stock VALUES (5, 7)" 2>five & } && five=$! && test_within 20 waits 2 &&
	ddb-split at stock 6 && test_within 20 waits 2 && ! ask 2 "SELECT * FROM stock WHERE id = 9 FOR UPDATE NOWAIT" 2>err &&
	release COMMIT && wait "$eight" && test "$(cat eight)" = 11 && ! wait "$five" && grep "duplicate key" five && test_within 20 waits 0
'

test_expect_success 'FOR UPDATE locks rows in a cursor and in COPY' '
	hold "DECLARE c CURSOR FOR SELECT id * 111 FROM stock WHERE id + 0 IN (2, 3) ORDER BY id FOR UPDATE; FETCH c; FETCH c;
		DECLARE d CURSOR FOR SELECT id * 111 FROM stock WHERE id = 4 FOR SHARE; FETCH ALL d;
		COPY (SELECT id * 111 FROM stock WHERE id + 0 = 6 FOR UPDATE) TO STDOUT" &&
	free=$(ask 2 "COPY (SELECT id FROM stock WHERE id = 1 FOR UPDATE) TO STDOUT" && ask 2 "SELECT id FROM stock ORDER BY id FOR UPDATE SKIP LOCKED") &&
	release COMMIT && cat held.out && test "$(echo $free)" = "1 1 5 7 8 9" && test "$(grep -cE "222|333|444|666" held.out)" = 4
'

test_expect_success 'a client that vanishes frees its rows' '
	hold "DELETE FROM stock WHERE id = 1" && ! ask 2 "SELECT * FROM stock WHERE id = 1 FOR SHARE NOWAIT" 2>err &&
	kill -KILL "$holder" && exec 3>&- && ask 2 "UPDATE stock SET n = 3 WHERE id = 1" && test "$(ask 1 "SELECT n FROM stock WHERE id = 1")" = 3
'

test_expect_success 'LOCK TABLE stops writers at a gateway that starts afterwards' '
	hold "LOCK n; LOCK stock IN SHARE MODE" && serve 3 3>&- &&
	! ask 3 "SET lock_timeout = 200; UPDATE n SET v = 7" 2>err && grep "lock timeout" err &&
	! ask 3 "SET lock_timeout = 200; INSERT INTO stock VALUES (10, 0)" 2>err && grep "lock timeout" err &&
	ask 3 "UPDATE item SET size = 0 WHERE id = 1" && release COMMIT && ask 3 "UPDATE n SET v = 7" && test_stop gateway-3
'

test_expect_success 'a gateway that dies leaves its locks to others' '
	hold "LOCK n" && ! ask 2 "BEGIN; LOCK n NOWAIT" 2>err && grep "could not obtain lock on relation \"n\"" err &&
	{ test_stop gateway-1 KILL || true; } && exec 3>&- && ask 2 "BEGIN; LOCK n; UPDATE n SET v = 0; COMMIT" && test "$(ask 2 "SELECT v FROM n")" = 0
'

test_expect_success 'it takes a right to keep others out' '
	ask 2 "CREATE USER boss SUPERUSER PASSWORD '\''b'\''; CREATE USER ada PASSWORD '\''a'\''; GRANT SELECT ON n TO ada" &&
	PGUSER=ada PGPASSWORD=a && export PGUSER PGPASSWORD && ask 2 "BEGIN; LOCK n IN ACCESS SHARE MODE; COMMIT" &&
	! ask 2 "BEGIN; LOCK n IN ROW SHARE MODE" 2>err && grep "permission denied for table n" err &&
	PGUSER=boss PGPASSWORD=b && ask 2 "GRANT INSERT ON n TO ada" && PGUSER=ada PGPASSWORD=a && ask 2 "BEGIN; LOCK n IN ROW EXCLUSIVE MODE; COMMIT"
'

test_expect_success 'the cluster ends' 'test_stop gateway-2; cluster_down'

test_done
