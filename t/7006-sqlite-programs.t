#!/bin/sh
# ddb-sqlite: programs written for SQLite work on a cluster, and their files go there and back.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1'

test_expect_success 'a database moves into the cluster' '
	sqlite3 app.db "PRAGMA journal_mode = WAL; CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT UNIQUE, price REAL);
		INSERT INTO item (name, price) VALUES ('\''lamp'\'', 20.5), ('\''chair'\'', 40); CREATE VIEW cheap AS SELECT name FROM item WHERE price < 30; PRAGMA user_version = 7" &&
	ddb-sqlite adopt app.db >out && printf "table\trows\nitem\t2\n" >expected && test_cmp expected out &&
	ddb-sqlite status --tsv --no-header app.db app.db-before nope.db >out &&
	printf "app.db\tadopted\t%s\tapp\t1\tturns\napp.db-before\tbefore\t\t\t\t\nnope.db\tmissing\t\t\t\t\n" "$DDB_ORACLE" >expected && test_cmp expected out
'

test_expect_success 'SQLite alone neither reads nor writes it, nor the old file' '
	for file in app.db app.db-before; do
		! sqlite3 $file "SELECT * FROM item" 2>err && grep "not a database" err && ! sqlite3 $file "CREATE TABLE x (a)" || return
	done
'

test_expect_success 'the sqlite3 shell works on the cluster' '
	ddb-sqlite run -- sqlite3 app.db "SELECT * FROM item; SELECT * FROM cheap; PRAGMA user_version" >out &&
	printf "1|lamp|20.5\n2|chair|40.0\nlamp\n7\n" >expected && test_cmp expected out &&
	ddb-sqlite run -- sqlite3 app.db "INSERT INTO item (name) VALUES ('\''desk'\''); SELECT changes(), last_insert_rowid()" >out && echo "1|3" >expected && test_cmp expected out &&
	! ddb-sqlite run -- sqlite3 app.db "INSERT INTO item (name) VALUES ('\''desk'\'')" 2>err && grep "UNIQUE constraint failed: item.name" err &&
	ddb-sqlite run -- sqlite3 other.db "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && test "$(sqlite3 other.db "SELECT a FROM t")" = 1
'

cat >app.py <<'END'
import sqlite3, sys, threading, os
con = sqlite3.connect("app.db", timeout=600)
con.create_function("twice", 1, lambda x: x * 2)
assert con.execute("SELECT twice(price) FROM item WHERE id = ?", (1,)).fetchone() == (41.0,)
con.create_collation("backwards", lambda a, b: (a < b) - (a > b))
assert [r[0] for r in con.execute("SELECT name FROM item WHERE id < 3 ORDER BY name COLLATE backwards")] == ["lamp", "chair"]
with con:
    con.execute("CREATE TABLE counter (n INTEGER)")
    con.execute("INSERT INTO counter VALUES (0)")
try:
    con.execute("SELEC 1")
    assert False
except sqlite3.OperationalError as e:
    assert 'near "SELEC": syntax error' in str(e), e

def work():
    own = sqlite3.connect("app.db", timeout=600)
    for _ in range(10):
        with own:
            own.execute("UPDATE counter SET n = n + 1")
    own.close()

def work_exclusively():
    own = sqlite3.connect("app.db", timeout=600, isolation_level=None)
    for _ in range(10):
        own.execute("BEGIN IMMEDIATE")
        n = own.execute("SELECT n FROM turn WHERE id = 1").fetchone()[0]
        own.execute("UPDATE turn SET n = ? WHERE id = 1", (n + 1,))
        own.execute("COMMIT")

with con:
    con.execute("CREATE TABLE turn (id INTEGER PRIMARY KEY, n INTEGER)")
    con.execute("INSERT INTO turn VALUES (1, 0)")
threads = [threading.Thread(target=work_exclusively) for _ in range(4)]
for t in threads: t.start()
for t in threads: t.join()
assert con.execute("SELECT n FROM turn").fetchone() == (40,)
con.execute("DROP TABLE turn")

threads = [threading.Thread(target=work) for _ in range(8)]
for t in threads: t.start()
for t in threads: t.join()
assert con.execute("SELECT n FROM counter").fetchone() == (80,)

child = os.fork()
if child == 0:
    try:
        con.execute("SELECT 1")
        os._exit(1)
    except sqlite3.Error as e:
        if "fork" not in str(e): os._exit(2)
    work()
    os._exit(0)
assert os.waitpid(child, 0)[1] == 0
assert con.execute("SELECT n FROM counter").fetchone() == (90,)
many = ",".join("?" * 999)
assert con.execute(f"SELECT count(*) FROM item WHERE id IN ({many})", range(999)).fetchone() == (3,)
con.execute("BEGIN")
con.execute("DELETE FROM item")
# Ends with an open transaction.
END

test_expect_success 'a Python program has functions, threads and children, and ends as it likes' '
	ddb-sqlite run -- /usr/bin/python3 app.py && ddb-sqlite run -- sqlite3 app.db "SELECT count(*) FROM item" >out && echo 3 >expected && test_cmp expected out
'

test_expect_success 'files are attached, read and copied' '
	ddb-sqlite run -- sqlite3 app.db "ATTACH '\''other.db'\'' AS aux; CREATE TABLE aux.copy AS SELECT name FROM item WHERE id < 3; CREATE TABLE here (a);
		INSERT INTO here SELECT a FROM aux.t; SELECT count(*) FROM here" >out && echo 1 >expected && test_cmp expected out &&
	test "$(sqlite3 other.db "SELECT group_concat(name) FROM copy")" = lamp,chair
'

test_expect_success 'whoever has it open keeps it from going back' '
	ddb-sqlite run -- /usr/bin/python3 -c "
import sqlite3, time
con = sqlite3.connect(\"app.db\"); con.execute(\"SELECT 1\").fetchall(); open(\"open\", \"w\"); time.sleep(600)" & program=$!
	test_within 20 test -e open && test_expect_code 75 ddb-sqlite return app.db 2>err && grep "programs have .*app.db open" err && kill $program || return
	wait $program
	ddb-sqlite run -- sqlite3 app.db "SELECT count(*) FROM item" >out && echo 3 >expected && test_cmp expected out
'

test_expect_success 'a disk that fills while it goes back loses nothing' '
	ddb-sqlite run -- sqlite3 app.db "CREATE TABLE big (b); INSERT INTO big SELECT hex(zeroblob(500)) FROM generate_series(1, 300)" &&
	test_expect_code 74 sh -c "trap \"\" XFSZ; ulimit -f 64; exec ddb-sqlite return app.db" && ddb-sqlite run -- sqlite3 app.db "SELECT count(*) FROM big" >out &&
	echo 300 >expected && test_cmp expected out && ddb-sqlite run -- sqlite3 app.db "DROP TABLE big"
'

test_expect_success 'it goes back, also just after a signal has ended its program, and is a SQLite file again' '
	! ddb-sqlite run -- /usr/bin/python3 -c "import os, sqlite3; db = sqlite3.connect(\"app.db\"); db.execute(\"SELECT * FROM item\"); os.kill(os.getpid(), 15)" &&
	ddb-sqlite return app.db && sqlite3 app.db "SELECT count(*) FROM item; SELECT * FROM cheap; SELECT n FROM counter; PRAGMA user_version; PRAGMA integrity_check" >out &&
	printf "3\nlamp\n90\n7\nok\n" >expected && test_cmp expected out && test_expect_code 64 ddb-sqlite return app.db
'

test_expect_success 'programs of one machine share a database in a directory' '
	sqlite3 local.db "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && ddb-sqlite adopt -d data local.db &&
	for i in 1 2 3; do ddb-sqlite run -- sqlite3 -cmd ".timeout 60000" local.db "INSERT INTO t VALUES ($i)" & done && wait &&
	ddb-sqlite run -- sqlite3 local.db "SELECT count(*) FROM t" >out && echo 4 >expected && test_cmp expected out &&
	ddb-sqlite return local.db && test "$(sqlite3 local.db "SELECT count(*) FROM t")" = 4
'

# The file is the database, or the cluster has it: whichever answers has all rows.
rows() {
	sqlite3 kill.db "SELECT count(*) FROM t" 2>/dev/null || ddb-sqlite run -- sqlite3 kill.db "SELECT count(*) FROM t" 2>/dev/null
}

is_file() { sqlite3 kill.db "SELECT 1 FROM t LIMIT 1" >/dev/null 2>&1; }
repeat() {
	if [ "$1" = return ]; then is_file || ddb-sqlite return kill.db; else ddb-sqlite adopt kill.db; fi
}

test_expect_success 'killed at any moment, both ways are simply repeated' '
	sqlite3 kill.db "CREATE TABLE t (a); INSERT INTO t SELECT value FROM generate_series(1, 2000)" || return
	for way in adopt return; do
		for delay in 0.02 0.05 0.1 0.2 0.4 1.1; do
			timeout -s KILL $delay ddb-sqlite $way kill.db >/dev/null 2>&1
			# Between the two steps of return it is only there once that was repeated.
			[ $way = return ] || test "$(rows)" = 2000 || return
		done
		repeat $way && test "$(rows)" = 2000 || return
		[ $way = return ] || ! is_file || return
	done
	test "$(sqlite3 kill.db "SELECT count(*) FROM t")" = 2000
'

test_expect_success 'stored values go back as they are, also if their expression gives others' '
	sqlite3 own.db "CREATE TABLE t (a, b AS (abs(a)) STORED)" && ddb-sqlite adopt own.db && ddb-sqlite run -- /usr/bin/python3 -c "
import sqlite3
with sqlite3.connect(\"own.db\") as db: db.create_function(\"abs\", 1, lambda a: 7, deterministic=True); db.execute(\"INSERT INTO t VALUES (1)\")" &&
	ddb-sqlite return own.db && test "$(sqlite3 own.db "SELECT b FROM t")" = 7
'

test_expect_success 'adopt waits for the lease of a run that was killed' '
	sqlite3 lease.db "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && cp lease.db held.db && ddb-sqlite adopt --database lease held.db &&
	! ddb-sqlite run -- /usr/bin/python3 -c "import os, sqlite3; db = sqlite3.connect(\"held.db\"); os.kill(os.getpid(), 9)" &&
	cp held.db lease.db-adopting && ddb-sqlite adopt lease.db
'

# As a newer SQLite would have written it: the stored value is not what the expression gives here.
test_expect_success 'a file whose values would change is refused, and stays whole' '
	sqlite3 newer.db "CREATE TABLE t (a, b AS (a + 1) STORED); INSERT INTO t VALUES (1); CREATE TABLE u (c BLOB); INSERT INTO u VALUES (1);
		PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '\''+ 1'\'', '\''+ 2'\'')" &&
	test_expect_code 77 ddb-sqlite adopt newer.db 2>err && grep "values of t.b would change" err && test "$(sqlite3 newer.db "SELECT b FROM t")" = 2 &&
	sqlite3 newer.db "DROP TABLE t; PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '\''BLOB'\'', '\''TEXT'\'')" &&
	test_expect_code 77 ddb-sqlite adopt newer.db 2>err && grep "values of u.c would change" err
'

test_expect_success 'bad input has one clear line' '
	test_expect_code 1 ddb-sqlite adopt nope.db 2>err && grep "cannot open nope.db" err &&
	echo text >text && test_expect_code 65 ddb-sqlite adopt text 2>err && grep "no SQLite database" err &&
	printf "ddb-sqlite 1\noracle 127.0.0.1:1\ndatabase x\n" >lost.db && ! ddb-sqlite run -- /usr/bin/python3 -c "
import sqlite3, sys
try: sqlite3.connect(\"lost.db\")
except sqlite3.Error as error: sys.exit(f\"{error.sqlite_errorname} {error}\")" 2>err && grep "^SQLITE_CANTOPEN .*127.0.0.1:1" err
'

test_done
