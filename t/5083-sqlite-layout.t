#!/bin/sh
# Tables of an adopted database are stored by rowid, whatever their primary key, and all ways in and out know that.
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

ask() { ddb-sqlite run -- sqlite3 -cmd ".timeout 60000" "$@"; }
route() { ddb-route --database app "$@"; }
rows="SELECT rowid, * FROM job; SELECT rowid, * FROM person; SELECT rowid, * FROM tag"
set_up="CREATE TABLE job (token TEXT, kind TEXT, step INT, PRIMARY KEY (token, kind));
	INSERT INTO job VALUES ('f3', 'mail', 1), ('9c', 'mail', 2)"

test_set_up 'an adopted file' '
	cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1 &&
	sqlite3 file.db "$set_up" && cp file.db app.db && ddb-sqlite adopt app.db
'

test_expect_success 'rows, their order and errors are those of a file' '
	! sqlite3 file.db <"$top/t/sqlite/rowid_layout.sql" >expected 2>expected.err &&
	! ask app.db <"$top/t/sqlite/rowid_layout.sql" >out 2>err &&
	test_cmp expected out && test_cmp expected.err err
'

test_expect_success 'a rowid finds its row alone' '
	ask -line app.db "EXPLAIN ROUTE ANALYZE SELECT * FROM job WHERE rowid = 50" >out && grep examined out | tail -n 1 | grep "= 1$"
'

test_expect_success 'a dump keeps the order' '
	ddb-dump --database app >dump.sql && sqlite3 dumped.db <dump.sql &&
	sqlite3 file.db "SELECT * FROM tag" >expected && sqlite3 dumped.db "SELECT * FROM tag" >out && test_cmp expected out
'

test_expect_success 'a feed reports a changed key as a deletion and an insertion' '
	ddb-changes --database app --once --cursor cursor >/dev/null &&
	for file in app.db file.db; do ask $file "UPDATE job SET token = 22 WHERE rowid = 2" || return; done &&
	ddb-changes --database app --once --cursor cursor >feed &&
	test "$(grep -v resolved feed | cut -d \" -f 4 | paste -sd " ")" = "delete insert"
'

test_expect_success 'a rebuilt table keeps its rowids, and a grouped one its key' '
	route -c "ALTER TABLE job ALTER step TYPE TEXT USING step" &&
	ask app.db "CREATE TABLE moved (name TEXT PRIMARY KEY, shop); INSERT INTO moved VALUES (2, 1), (1, 1)" &&
	route -c "PRAGMA group_tables = \"shop(moved.shop)\"" && ! ask app.db "INSERT INTO moved VALUES (2, 2)" &&
	test "$(ask app.db "SELECT rowid FROM moved WHERE name = 1; PRAGMA integrity_check" | paste -sd " ")" = "2 ok" &&
	sqlite3 file.db "$rows" >expected && ask app.db "$rows" >out && test_cmp expected out
'

test_expect_success 'the file comes back with the same rowids' '
	ddb-sqlite return app.db && sqlite3 app.db "$rows" >out && test_cmp expected out
'

test_done
