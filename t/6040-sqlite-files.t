#!/bin/sh
# ddb-sqlite around the SQL: the process that it runs in, what a file has besides its rows, and copies of a stub.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

python="/usr/bin/python3 -B"
ask() { ddb-sqlite run -- sqlite3 "$@"; }
header="PRAGMA journal_mode; PRAGMA page_size; PRAGMA auto_vacuum; PRAGMA default_cache_size"

test_set_up 'a cluster' '
	cluster_up -n 1 -m 1 && sqlite3 app.db VACUUM && ddb-sqlite adopt app.db 2>adopted
'

test_expect_success 'the library changes in a process only what the manual lists' '
	ddb-sqlite run -- $python "$top/t/sqlite/host.py" app.db && ! readelf -d "$test_build/lib/ddb-sqlite-engine.so" | grep STATIC_TLS
'

test_expect_success 'PRAGMAs, URIs, ATTACH and collations are those of a file (WL9)' '
	$python "$top/t/sqlite/files.py" file.db && ddb-sqlite run -- $python "$top/t/sqlite/files.py" app.db &&
	test "$(ask :memory: "ATTACH \"app.db\" AS a; SELECT count(*) FROM host")" = 1
'

test_expect_success 'the header and the collations of columns come along, and back' '
	sqlite3 kept.db "PRAGMA page_size = 2048; PRAGMA auto_vacuum = 2; PRAGMA default_cache_size = 77; PRAGMA journal_mode = WAL;
		CREATE TABLE t (a TEXT COLLATE uint); INSERT INTO t VALUES (10), (9)" &&
	sqlite3 kept.db "$header; SELECT * FROM t ORDER BY a" >expected && ddb-sqlite adopt kept.db &&
	ask kept.db "$header; SELECT * FROM t ORDER BY a" >out && test_cmp expected out &&
	! ask kept.db "CREATE INDEX i ON t (a)" 2>err && grep "cannot use the collation uint" err &&
	! ddb-route --database kept -c "SELECT max(a) FROM t" 2>err && grep "no such collation sequence: uint" err &&
	test_expect_code 75 flock kept.db-return-lock ddb-sqlite return kept.db &&
	ddb-sqlite return kept.db && ! test -e kept.db-return-lock && sqlite3 kept.db "$header; SELECT * FROM t ORDER BY a" >out && test_cmp expected out
'

test_expect_success 'a copied stub warns, until its path is enrolled' '
	grep "is no backup" adopted && cp app.db copy.db && ln -s app.db link.db &&
	ask copy.db "SELECT * FROM host" 2>err && grep "copy.db is a copied stub" err && ddb-status events | grep "stub_copied.*copy.db" &&
	ddb-sqlite enrol copy.db && for file in copy.db link.db; do ask $file "SELECT * FROM host" || return; done 2>err && test_cmp /dev/null err
'

test_expect_success 'with --paths enrolled, a copy cannot be opened, attached or returned' '
	test_expect_code 64 ddb-sqlite adopt --paths some app.db && ddb-sqlite adopt --paths enrolled app.db && ddb-sqlite enrol --remove copy.db &&
	! ask copy.db "DELETE FROM host" && ! ask :memory: "ATTACH \"copy.db\" AS a" && ! ask app.db "ATTACH \"copy.db\" AS a" &&
	test_expect_code 77 ddb-sqlite return copy.db && test_expect_code 77 ddb-sqlite enrol --remove app.db && ddb-status events | grep stub_refused &&
	ddb-sqlite enrol app.db later.db && cp app.db later.db && test "$(ask later.db "SELECT count(*) FROM host" 2>&1)" = 1
'

test_expect_success 'a stub that is copied back warns once, and one with a new mode does not' '
	chmod 700 app.db && test "$(ask app.db "SELECT 1" 2>&1)" = 1 && cp -p app.db saved && cp -p saved app.db &&
	ask app.db "SELECT 1" 2>err && grep "restores nothing" err && ddb-status events | grep stub_overwritten && test "$(ask app.db "SELECT 1" 2>&1)" = 1
'

test_done
