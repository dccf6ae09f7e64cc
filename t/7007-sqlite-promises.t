#!/bin/sh
# ddb-sqlite: an adopted file keeps SQLite's promises, the manual's examples work, and bad input does no harm.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

python="/usr/bin/python3 -B"
library=$test_build/lib/ddb-sqlite.so

ask() { ddb-sqlite run -- sqlite3 "$@"; }
# The line of the manual's examples that has this text, for this build and directory.
example() { sed -n "/^.Sh EXAMPLES/,\$s/^.Dl //p" "$top/man/ddb-sqlite.1" | grep -F "$1" | sed "s|/usr/lib/ddb/ddb-sqlite.so|$library|; s|/srv/app|$trash|g"; }
# The indented block of the manual's examples that begins with this text.
listing() { sed -n "/^$1/,/^.Ed/p" "$top/man/ddb-sqlite.1" | sed "\$d; s|/srv/app|$trash|g"; }

test_expect_success 'a file keeps the promises' '
	sqlite3 file.db "PRAGMA journal_mode = WAL" && $python "$top/t/sqlite/promises.py" file.db
'

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1'

test_expect_success 'and so does an adopted file' '
	sqlite3 promised.db "PRAGMA journal_mode = WAL" && ddb-sqlite adopt promised.db &&
	ddb-sqlite run -- $python "$top/t/sqlite/promises.py" promised.db
'

test_expect_success 'seeded calls of the C interface end as on a file' '
	$python "$top/t/sqlite/calls.py" file.db 1 6 >expected && ddb-sqlite run -- $python "$top/t/sqlite/calls.py" promised.db 1 6 >out &&
	test_cmp expected out
'

test_expect_success 'opening and a query take few messages' '
	sqlite3 counted.db "CREATE TABLE large (id INTEGER PRIMARY KEY, n UNIQUE); INSERT INTO large SELECT value, value FROM generate_series(1, 1500)" &&
	ddb-sqlite adopt counted.db && ddb-oracle get --prefix database/ | grep -aq /statistics/ &&
	DDB_TEST_BATCHES=auto ddb-sqlite run -- $python "$top/t/sqlite/messages.py" counted.db
'

test_expect_success 'rows stream as from a file' '
	sqlite3 streams.db "PRAGMA journal_mode = WAL" && cp streams.db streams_file.db && $python "$top/t/sqlite/streams.py" streams_file.db &&
	ddb-sqlite adopt streams.db && ddb-sqlite run -- $python "$top/t/sqlite/streams.py" streams.db
'

test_expect_success 'writers take turns' '
	sqlite3 turns.db VACUUM && ddb-sqlite adopt turns.db && ddb-sqlite run -- $python "$top/t/sqlite/writers.py" turns.db
'

test_expect_success 'writers that overlap do not wait for each other in vain' '
	sqlite3 overlaps.db VACUUM && ddb-sqlite adopt overlaps.db && ddb-sqlite run -- $python "$top/t/sqlite/overlaps.py" overlaps.db
'

test_expect_success 'a database that an earlier release has adopted has concurrent writers, which lose nothing' '
	sqlite3 early.db VACUUM && ddb-sqlite adopt early.db &&
	ddb-oracle del --yes "$(ddb-oracle get --prefix database/ | grep -o "^[^[:space:]]*/sqlite_writers" | tail -n 1)" &&
	ddb-sqlite status early.db | grep concurrent && ddb-sqlite run -- $python "$top/t/sqlite/overlaps.py" early.db &&
	test_expect_code 64 ddb-sqlite adopt --writers two early.db 2>err && grep "turns, single or concurrent" err &&
	ddb-sqlite adopt --writers single early.db && ddb-sqlite adopt early.db && ddb-sqlite status early.db | grep single
'

test_expect_success 'virtual tables work as in a file' '
	gcc -shared -fPIC -o tally.so "$top/t/sqlite/tally.c" -lsqlite3 && sqlite3 modules.db "PRAGMA journal_mode = WAL" &&
	cp modules.db modules_file.db && $python "$top/t/sqlite/modules.py" modules_file.db ./tally.so &&
	ddb-sqlite adopt modules.db && ddb-sqlite run -- $python "$top/t/sqlite/modules.py" modules.db ./tally.so
'

test_expect_success 'they are adopted, copied and returned whole' '
	check="INSERT INTO page (page) VALUES ('\''integrity-check'\''); SELECT rtreecheck('\''box'\''), rtreecheck('\''shared_boxes'\'')" &&
	query="SELECT count(*), total(low) FROM box WHERE high > 500; SELECT snippet(page) FROM page WHERE page MATCH '\''lamp'\''" &&
	sqlite3 modules_file.db "$query" >expected && ddb-sqlite adopt modules_file.db >out && grep box_node out && grep tally_log out &&
	ask modules_file.db "$query" >out && test_cmp expected out &&
	ask -cmd ".load ./tally" modules_file.db "SELECT * FROM sum" >out && grep -x 7 out &&
	sqlite3 restored.db "VACUUM" && ddb-sqlite adopt restored.db && ask modules.db ".backup copy.db" &&
	ask restored.db ".restore copy.db" "$query" >out && test_cmp expected out &&
	ddb-sqlite return modules.db && sqlite3 modules.db "$query" >out && test_cmp expected out &&
	test "$(sqlite3 modules.db "$check")" = "ok|ok"
'

test_expect_success 'after a module has left by longjmp, no change is acknowledged that would never commit' '
	PYTHONPATH=$top/t/sqlite ddb-sqlite run -- $python -c "
import capi, ctypes
db, tally = capi.Database(\"modules_file.db\"), ctypes.CDLL(\"./tally.so\")
db.call(\"create_module\", b\"tally\", tally.tally_module, None)
assert tally.jump_and_run(db.handle, b\"SELECT * FROM sum\", b\"DELETE FROM shared_log\") == 21"
'

test_expect_success 'other clients cannot use them, and their dump serves SQLite and ddb' '
	route() { ddb-route --database modules_file "$@"; } &&
	! route -c "SELECT count(*) FROM box" 2>err && grep "box needs the module rtree" err && ! route -c "DELETE FROM box" &&
	ddb-dump --database modules_file >modules.sql && sqlite3 dumped.db <modules.sql && sqlite3 dumped.db "$query" >out && test_cmp expected out &&
	ddb-route --data loaded modules.sql && ddb-dump --data loaded >again.sql && test_cmp modules.sql again.sql
'

test_expect_success 'the schema behaves as that of a file' '
	$python "$top/t/sqlite/schema.py" schema_file.db far_file.db &&
	for file in schema.db far.db; do sqlite3 $file VACUUM && ddb-sqlite adopt $file || return; done &&
	ddb-sqlite run -- $python "$top/t/sqlite/schema.py" schema.db far.db
'

test_expect_success 'other edits of sqlite_schema fail, and change nothing' '
	ask schema.db .schema >expected &&
	for edit in "UPDATE sqlite_schema SET sql = replace(sql, '\''note TEXT'\'', '\''note INT'\'')" \
		"UPDATE sqlite_schema SET sql = replace(replace(sql, '\''< 100'\'', '\''< 0'\''), '\''SELECT 5'\'', '\''SELECT 6'\'')" \
		"UPDATE sqlite_schema SET sql = replace(sql, '\''UNIQUE (n)'\'', '\''UNIQUE (id, n)'\'')" \
		"UPDATE sqlite_schema SET sql = sql || '\''; DROP TABLE part'\''" "UPDATE sqlite_schema SET rootpage = 2" "DELETE FROM sqlite_schema"; do
		! ask schema.db "PRAGMA writable_schema = ON" "$edit" || return
	done && ask schema.db .schema >out && test_cmp expected out
'

test_expect_success 'the dump of the sqlite3 shell restores whole, in a file and in an adopted one' '
	ask schema.db "CREATE VIRTUAL TABLE bare USING fts5(a, content = '\'\'\'\''); INSERT INTO bare (rowid, a) VALUES (4, '\''desk'\'');
		CREATE VIRTUAL TABLE box USING rtree(id, a, b); INSERT INTO box VALUES (1, 2, 3); DELETE FROM recounted" .dump >whole.sql &&
	check="SELECT rowid, * FROM words('\''lamp'\''); SELECT rowid FROM bare('\''desk'\''); SELECT * FROM box; SELECT * FROM sqlite_sequence;
		INSERT INTO words (words) VALUES ('\''integrity-check'\''); SELECT * FROM part" &&
	ask schema.db "$check" >expected && grep -x 4 expected && sqlite3 -bail whole.db <whole.sql && sqlite3 whole.db "$check" >out && test_cmp expected out &&
	sqlite3 again.db VACUUM && ddb-sqlite adopt again.db && ask -bail again.db <whole.sql && ask again.db "$check" >out && test_cmp expected out
'

test_expect_success 'a stub has the header and size of a database, and may be edited; the text alone is one, too' '
	sqlite3 marked.db "PRAGMA application_id = 1196444487; CREATE TABLE t (a); INSERT INTO t VALUES (1)" && ddb-sqlite adopt marked.db &&
	test "$(head -c 15 marked.db)" = "SQLite format 3" && test "$(tail -c +69 marked.db | head -c 4)" = GPKG &&
	test $(($(wc -c <marked.db) % 1024)) = 0 && ! sqlite3 marked.db "VACUUM" 2>err && grep "not a database" err &&
	LC_ALL=C sed "s/^oracle .*/&,$DDB_ORACLE/" marked.db >edited.db && test "$(ask edited.db "SELECT * FROM t")" = 1 &&
	printf "ddb-sqlite 1\noracle %s\ndatabase marked\n" "$DDB_ORACLE" >text.db && test "$(ask text.db "SELECT * FROM t")" = 1
'

test_expect_success 'the example in Python' '
	sqlite3 app.db "CREATE TABLE visit (at TEXT DEFAULT CURRENT_TIMESTAMP)" && eval "$(example "ddb-sqlite adopt" | sed "s/10.0.0.1:7101/$DDB_ORACLE/")" &&
	listing "import sqlite3" >visit.py && test "$(PATH=$PATH:/usr/bin && eval "$(example "python3 " | sed "s|python3|$python|")")" = 1
'

test_expect_success 'the line for a systemd unit, and that for cron' '
	test "$(env -i "$(example Environment= | sed s/^Environment=//)" $python visit.py)" = 2 &&
	printf "#!/bin/sh\nexec $python $trash/visit.py\n" >nightly && chmod +x nightly &&
	test "$(env -i PATH="$PATH" /bin/sh -c "$(example nightly | cut -d " " -f 6-)")" = 3
'

if php -r 'exit(extension_loaded("pdo_sqlite") ? 0 : 1);' 2>/dev/null; then
	test_expect_success 'the example in PHP' '
		listing "<?php" >index.php && address=127.0.0.1:$((cluster_base + 59)) &&
		test_start php sh -c "exec $(example "php -S" | sed "s/localhost:8080/$address/")" && test_within 20 grep -q started php.err &&
		test "$(php -r "readfile(\"http://$address/\");")" = 4 && { test_stop php || :; }
	'
else
	test_skip 'the example in PHP' 'no php with pdo_sqlite'
fi

test_expect_success 'a program that is killed in a transaction leaves no row and no lock' '
	ask app.db "CREATE TABLE account (id INTEGER PRIMARY KEY, n); INSERT INTO account VALUES (1, 0)" &&
	test_expect_code 137 ddb-sqlite run -- $python -c "
import os, sqlite3
db = sqlite3.connect(\"app.db\")
db.executescript(\"BEGIN IMMEDIATE; UPDATE account SET n = 7; INSERT INTO account VALUES (2, 7)\")
os.kill(os.getpid(), 9)" &&
	test "$(ask -cmd ".timeout 60000" app.db "BEGIN IMMEDIATE; UPDATE account SET n = n + 1; COMMIT; SELECT * FROM account")" = "1|1"
'

test_expect_success 'commands of the sqlite3 shell: parameters, and sessions' '
	test "$(ask app.db ".parameter set @id 1" "SELECT n FROM account WHERE id = @id")" = 1 &&
	sqlite3 same.db "CREATE TABLE account (id INTEGER PRIMARY KEY, n); INSERT INTO account VALUES (1, 1)" &&
	for file in app same; do
		ask $file.db ".session open main s" ".session s attach account" "INSERT INTO account VALUES (5, 5)" ".session s changeset $file.changes" \
			"DELETE FROM account WHERE id = 5" || return
	done && test -s app.changes && cmp app.changes same.changes
'

test_expect_success 'an extension is loaded, and its function sees the rows' '
	cat >extension.c <<-\END &&
	#include <sqlite3ext.h>
	SQLITE_EXTENSION_INIT1
	static void twice(sqlite3_context* context, int count, sqlite3_value** values) {
		sqlite3_result_int(context, 2 * sqlite3_value_int(values[0]));
	}
	int sqlite3_extension_init(sqlite3* db, char** error, const sqlite3_api_routines* api) {
		SQLITE_EXTENSION_INIT2(api);
		return sqlite3_create_function(db, "twice", 1, SQLITE_UTF8, 0, twice, 0, 0);
	}
	END
	gcc -shared -fPIC -o extension.so extension.c &&
	test "$(ask -cmd ".load ./extension" app.db "SELECT twice(n) FROM account")" = 2 &&
	! ask app.db ".load ./missing" 2>err && grep "missing.so: cannot open" err &&
	! ask -cmd ".load ./extension" app.db "CREATE INDEX doubled ON account (twice(n))" 2>err && grep "no such function: twice" err
'

test_expect_success 'a program that opens no adopted file loads nothing more, and finds its own libraries' '
	mkdir private && cp extension.so private/libprivate.so && cat >loads.c <<-\END &&
	#include <dlfcn.h>
	int main(void) { return dlopen("libprivate.so", RTLD_LAZY) == 0; }
	END
	gcc -o loads loads.c -Wl,--enable-new-dtags,-rpath,"$trash/private" && ddb-sqlite run -- ./loads &&
	ask file.db "SELECT 1 FROM ticket LIMIT 0" ".shell cat /proc/\$PPID/maps" >maps && grep ddb-sqlite.so maps && ! grep ddb-sqlite-engine maps
'

test_expect_success 'a program with its own SQLite is told that the stub is no database' '
	cat >own.c <<-\END &&
	#include <sqlite3.h>
	#include <stdio.h>
	int main(void) {
		sqlite3* db;
		sqlite3_open("app.db", &db);
		sqlite3_exec(db, "CREATE TABLE astray (a)", 0, 0, 0);
		puts(sqlite3_errmsg(db));
	}
	END
	gcc -o own own.c -l:libsqlite3.a -lm && cp app.db stub && test "$(ddb-sqlite run -- ./own)" = "file is not a database" && test_cmp stub app.db
'

test_expect_success 'what cannot be done is refused, and nothing is written elsewhere' '
	! ask app.db "CREATE VIRTUAL TABLE pages USING dbstat" 2>err && grep "not supported: pages USING dbstat" err &&
	for sql in "CREATE VIEW v AS SELECT * FROM aux.t" "UPDATE account SET n = (SELECT a FROM aux.t)"; do
		! ask app.db "ATTACH '\'':memory:'\'' AS aux; CREATE TABLE aux.t (a); $sql" 2>err && grep -E "attached|another database" err || return
	done &&
	! ask -readonly app.db "DELETE FROM account" 2>err && grep "attempt to write a readonly database" err
'

test_expect_success 'a file is not adopted while a program writes to it, or has it open in WAL mode' '
	for mode in DELETE WAL; do
		sqlite3 $mode.db "PRAGMA journal_mode = $mode; CREATE TABLE t (a)" &&
		[ $mode = WAL ] && sql="SELECT * FROM t" || sql="BEGIN; INSERT INTO t VALUES (1)"
		sqlite3 $mode.db "$sql" ".shell ddb-sqlite adopt $mode.db 2>err; echo \$? >status" &&
		test "$(cat status)" = 75 && grep "in use by another program" err || return
	done
'

test_expect_success 'a program that had the file open, and idle, cannot write to the old one' '
	! sqlite3 DELETE.db "SELECT * FROM t" ".shell ddb-sqlite adopt --database idle DELETE.db" "INSERT INTO t VALUES (2)" 2>err &&
	grep "not a database" err
'

test_expect_success 'a file that cannot be adopted keeps its journal mode' '
	sqlite3 tree.db "PRAGMA journal_mode = WAL; CREATE VIRTUAL TABLE places USING dbstat" &&
	test_expect_code 77 ddb-sqlite adopt tree.db 2>err && grep "places is left out" err && test "$(sqlite3 tree.db "PRAGMA journal_mode")" = wal
'

test_expect_success 'a slow node is no busy row to a program without a busy timeout' '
	node=$(cluster_pid node-1) && ask promised.db "CREATE TABLE slow (id INTEGER PRIMARY KEY, n); INSERT INTO slow VALUES (1, 0)" &&
	ask promised.db "SELECT n FROM slow" ".shell kill -STOP $node; (sleep 0.5; kill -CONT $node) &" "UPDATE slow SET n = n + 1 WHERE id = 1" &&
	test "$(ask promised.db "SELECT n FROM slow")" = 1
'

# Starts a program whose open transaction has read and changed the account, and whose input is descriptor 9.
hold() {
	ask app.db "REPLACE INTO account VALUES (1, 1)" && rm -f commands && mkfifo commands &&
	test_start holder sh -c "exec ddb-sqlite run -- sqlite3 app.db <commands" && exec 9>commands &&
	echo "BEGIN IMMEDIATE; UPDATE account SET n = n + 1 RETURNING n;" >&9 && test_within 30 grep -x 2 holder.out
}
end_holder() { echo "COMMIT;" >&9 && exec 9>&- && { wait "$(cat holder.pid)"; rm holder.pid; }; }

test_expect_success 'K19: a writer keeps its lock when the node fails' '
	hold && test_start rival ddb-sqlite run -- sqlite3 -cmd ".timeout 60000" app.db "UPDATE account SET n = n * 10" 9>&- &&
	cluster_kill node-1 && cluster_up -n 1 -m 1 9>&- && test "$(ask app.db "SELECT n FROM account")" = 1 &&
	! ask -cmd ".timeout 1500" app.db "UPDATE account SET n = 0" && end_holder && test_cmp /dev/null holder.err &&
	wait "$(cat rival.pid)" && rm rival.pid && test "$(ask app.db "SELECT n FROM account")" = 20
'

test_expect_success 'one that is stopped meanwhile loses it, and fails rather than overwrite the next one' '
	hold && kill -STOP "$(cat holder.pid)" && cluster_kill node-1 && cluster_up -n 1 -m 1 9>&- &&
	ask -cmd ".timeout 60000" app.db "UPDATE account SET n = n + 10" && kill -CONT "$(cat holder.pid)" && end_holder &&
	grep "database is locked" holder.err && test "$(ask app.db "SELECT n FROM account")" = 11
'

# The node stands still, so the first one cannot finish.
test_expect_success 'while one adopts, neither a second one nor a writer gets the file' '
	sqlite3 twice.db "CREATE TABLE t (a); INSERT INTO t SELECT value FROM generate_series(1, 1000)" &&
	kill -STOP "$(cluster_pid node-1)" && test_start first ddb-sqlite adopt twice.db && test_within 20 test -e twice.db-adopting &&
	test_expect_code 75 ddb-sqlite adopt twice.db && ! sqlite3 twice.db "INSERT INTO t VALUES (0)"
	refused=$?
	kill -CONT "$(cluster_pid node-1)" && wait "$(cat first.pid)" && rm first.pid && test $refused = 0 &&
	test "$(ask twice.db "SELECT count(*) FROM t")" = 1000
'

test_done
