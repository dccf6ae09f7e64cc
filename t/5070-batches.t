#!/bin/sh
# Reports run in batches: what the nodes send, and what sessions see of it.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
unset DDB_TEST_BATCHES

metric() {
	curl -s --noproxy '*' "http://127.0.0.1:$((cluster_base + 50))/metrics" |
		awk -v name="^ddb_batch_$1_total" '$1 ~ name { sum += $2 } END { print sum + 0 }'
}
# counts METRIC COMMAND...: the command raises the counter. Forced batches do not depend on when a thread gets its statistics.
counts() {
	counter=$1 && shift && before=$(metric "$counter") && (export PGOPTIONS="-c ddb.batches=force" && "$@") &&
		test "$(metric "$counter")" -gt "$before"
}
shows_now() {
	answer "$2" >route && cat route && grep -q "$1" route
}
# shows PATTERN STATEMENTS: their output has it, once the gateway has statistics.
shows() {
	test_within 60 shows_now "$@"
}
# sends ROWS QUERY [SETTINGS]: it runs in batches, gets at most so many rows from the nodes, and has the answer that it has without.
sends() {
	shows '^batches|' "${3-} EXPLAIN ROUTE ANALYZE $2" && test "$(awk -F '|' '$1 == "total" { print $7 }' route)" -le "$1" &&
		answer "${3-} $2" >got && answer "SET ddb.batches = off; ${3-} $2" >wanted && test -s wanted && test_cmp wanted got
}

cat >tables.sql <<'EOF'
CREATE TABLE shop (id int PRIMARY KEY, town text);
CREATE TABLE sale (id bigint PRIMARY KEY, shop int, price numeric(10, 2), sold timestamptz, clerk text);
INSERT INTO shop SELECT i, 'town ' || i % 50 FROM generate_series(0, 104) i;
INSERT INTO sale SELECT i, i % 100, i % 997 * 0.01, timestamptz '2024-01-01 00:00Z' + i * interval '20 min', 'clerk' || i % 7
  FROM generate_series(0, 11999) i;
CREATE ROLE clerk3;
GRANT SELECT ON sale TO clerk3;
ALTER TABLE sale ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON sale USING (clerk = current_user OR clerk = current_setting('app.deputy'));
ANALYZE;
EOF
by_month="SELECT date_trunc('month', sold), sum(price), avg(price * shop) FROM sale GROUP BY 1 ORDER BY 1"
by_clerk="SELECT clerk, sum(price) FROM sale GROUP BY 1 ORDER BY 1"

test_set_up 'a table in three ranges' '
	cluster_up -n 1 -m 1 && pg_up pg --threads 2 --spin 0 --metrics "127.0.0.1:$((cluster_base + 50))" &&
	sql -f tables.sql && ddb-split at sale 4000 8000
'

test_expect_success 'the nodes send groups and first rows' '
	sends 30 "$by_month" && sends 30 "$by_month" "SET TIME ZONE '\''Asia/Tokyo'\'';" &&
	sends 50 "SELECT id FROM sale ORDER BY price * 3 DESC, id LIMIT 5" &&
	sends 70 "SELECT md5(clerk), count(*) FROM sale GROUP BY 1 ORDER BY 1"
'

test_expect_success 'a join sends them the keys of its small side' '
	sends 300 "SELECT sum(price * shop.id) FROM shop JOIN sale ON shop = shop.id WHERE town = '\''town 7'\''" && grep "key filter" route
'

test_expect_success 'EXPLAIN shows them or says why not, and the setting follows its transaction' '
	shows "scan sale (aggregate)" "EXPLAIN $by_clerk" && shows "scan sale" "EXPLAIN ANALYZE $by_clerk" &&
	ddb-route -c "PRAGMA batches = force; EXPLAIN ROUTE SELECT sum(id * 2) FROM sale" | grep "scan sale" &&
	shows "NO BATCHES: they are turned off" "BEGIN; SET LOCAL ddb.batches = off; EXPLAIN $by_clerk; COMMIT; SHOW ddb.batches" &&
	grep -x auto route &&
	! answer "SET ddb.batches = often" 2>err && grep "invalid value" err &&
	shows "NO BATCHES: its transaction has unsent writes" "BEGIN; DELETE FROM sale WHERE id = 1; EXPLAIN $by_clerk; ROLLBACK" &&
	shows "fragment 2 of" "PRAGMA disabled_mechanisms = fragment_costs; EXPLAIN ROUTE ANALYZE $by_clerk"
'

test_expect_success 'they have the rights, policies and settings of each run' '
	as_clerk="SET app.deputy = clerk5; SET ROLE clerk3;" && counts queries answer "$as_clerk $by_clerk" >got &&
	answer "SET ddb.batches = off; $as_clerk $by_clerk" >wanted && test_cmp wanted got &&
	shows "what a policy hides" "SET ddb.batches = force; $as_clerk EXPLAIN ROUTE ANALYZE $by_clerk" && ! grep "^batches|" route &&
	answer "SET ROLE clerk3; SET app.deputy = clerk5; PREPARE p AS $by_clerk; EXECUTE p; SET app.deputy = clerk6; EXECUTE p" >got &&
	test "$(cut -d "|" -f 1 got | xargs)" = "clerk3 clerk5 clerk3 clerk6" &&
	! answer "SET ROLE clerk3; SELECT sum(price) FROM sale, shop" 2>err && grep "permission denied" err
'

test_expect_success 'cursors, new tables, temporary tables and reads of the past use them' '
	sends 70 "$by_clerk" &&
	counts queries answer "BEGIN; DECLARE c CURSOR FOR $by_clerk; FETCH 2 FROM c; FETCH ALL FROM c; COMMIT" >got && test_cmp wanted got &&
	counts queries answer "CREATE TABLE summary AS $by_clerk" && answer "TABLE summary ORDER BY 1" >got && test_cmp wanted got &&
	sends 900 "SELECT k, total FROM picked JOIN (SELECT shop, sum(price) AS total FROM sale GROUP BY 1) g ON k = shop" "CREATE TEMP TABLE picked AS SELECT 7 AS k;" &&
	(export PGOPTIONS="-c ddb.as_of_system_time=-1s" && sends 70 "$by_clerk")
'

test_expect_success 'a cursor without groups still computes only the rows that are fetched' '
	answer "SET ddb.batches = force; BEGIN; DECLARE c CURSOR FOR SELECT 9000 / (9000 - id) FROM sale WHERE shop = 0 ORDER BY id;
		FETCH 1 FROM c" | grep -x 1
'

test_expect_success 'read committed sees a commit between two reports, and repeatable read does not' '
	for case in "READ COMMITTED:2" "REPEATABLE READ:1"; do
		counts queries sql -At -c "BEGIN ISOLATION LEVEL ${case%:*}" -c "SELECT sum(price) FROM sale" \
			-c "\\! psql -Xqc \"UPDATE sale SET price = price + 1 WHERE id = 5000\"" -c "SELECT sum(price) FROM sale" >got &&
			test "$(uniq got | wc -l)" = "${case#*:}" || return 1
	done
'

test_expect_success 'errors and timeouts are the usual ones' '
	counts declines test_expect_code 1 sql -v VERBOSITY=sqlstate -c "SELECT sum(1 / (id - 7000)) FROM sale" 2>err && grep 22012 err &&
	endless="SELECT max(a.id + b.id + c.id) FROM sale a, sale b, sale c" &&
	answer "SET ddb.batches = force; EXPLAIN $endless" | grep "hash join" &&
	! answer "SET ddb.batches = force; SET statement_timeout = 300; $endless" 2>err && grep timeout err
'

test_expect_success 'tables in a group, and spread ones' '
	answer "CREATE TABLE line (shop int, id int, n int, PRIMARY KEY (shop, id)); CREATE TABLE event (id bigint PRIMARY KEY, n int)" &&
	answer "PRAGMA group_tables = '\''shops(shop.id, line.shop)'\''" && answer "ALTER TABLE event ALTER id SET (ddb.spread = true)" &&
	answer "INSERT INTO line SELECT i % 20, i, i % 7 FROM generate_series(1, 400) i; INSERT INTO event SELECT id, n FROM line" &&
	for from in line "line WHERE shop = 3 AND id > 99" "line WHERE shop BETWEEN 3 AND 5" event "event WHERE id BETWEEN 20 AND 300"; do
		(export PGOPTIONS="-c ddb.batches=force" && sends 32 "SELECT count(*), sum(id * n) FROM $from") || return 1
	done
'

cat >program.py <<'EOF'
import sqlite3
db = sqlite3.connect("app.db", isolation_level=None)
db.executescript("CREATE TABLE word (w TEXT); INSERT INTO word VALUES ('a'), ('bcd'); PRAGMA batches = force")
query = "SELECT max(length(w)) FROM word"
assert db.execute(query).fetchall() == [(3,)]
db.create_function("length", 1, lambda text: 2 * len(text), deterministic=True)
assert db.execute(query).fetchall() == [(6,)]
assert any(row[3] == "BATCHES" for row in db.execute("EXPLAIN QUERY PLAN " + query))
calls = []
db.create_function("regexp", 2, lambda pattern, text: calls.append(text), deterministic=True)
db.executescript("INSERT INTO word VALUES ('e'), ('f'); CREATE VIEW noted AS SELECT w REGEXP '' FROM word")
for query in "SELECT * FROM noted", "WITH part AS (SELECT * FROM noted) SELECT * FROM part":
    calls.clear()
    db.execute(query).close()
    assert calls == ["a"], (query, calls)
db.set_authorizer(lambda action, table, column, *_: sqlite3.SQLITE_DENY if column == "w" else sqlite3.SQLITE_OK)
try:
    db.execute(query)
except sqlite3.DatabaseError as error:
    print(error)
EOF
test_expect_success 'a program for SQLite gets them, and keeps its own functions and authorizer' '
	sqlite3 app.db VACUUM && ddb-sqlite adopt app.db && ddb-sqlite run -- /usr/bin/python3 program.py | grep prohibited
'

test_expect_success 'a directory' '
	cluster_down && kill "$pg_pid" && unset DDB_ORACLE && pg_up lone --data db --threads 1 --spin 0 && sql -f tables.sql && sends 30 "$by_month"
'

test_done
