#!/bin/sh
# Whole SQLite databases: the file itself, and dumps as sqlite3 and others write them, in any encoding.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"

# All in one process: no cluster is needed to see what comes over.
route() {
	ddb-route --data db "$@"
}
import() {
	ddb-route import --data db "$@"
}

cat >shop.sql <<'EOS'
CREATE TABLE part(id INTEGER PRIMARY KEY, item INT REFERENCES item(id), x AS (id * 2));
INSERT INTO part VALUES(1,2),(2,1);
CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, price REAL, data BLOB);
INSERT INTO item VALUES(1,'it''s',0.1,x'00ff'),(2,'two
lines',1e300,NULL),(9,'gone',3,'');
DELETE FROM item WHERE id = 9;
CREATE TABLE plain(a, b);
INSERT INTO plain WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) SELECT i, 'row ' || i FROM n;
CREATE INDEX item_price ON item(price);
CREATE VIEW cheap AS SELECT name FROM item WHERE price < 1;
CREATE TRIGGER tell AFTER INSERT ON item BEGIN INSERT INTO plain VALUES(new.id, 'new'); END;
PRAGMA user_version = 7;
ANALYZE;
EOS

test_expect_success 'ddb-route import takes a SQLite file, whatever its name, and gives the same back' '
	sqlite3 shop.any <shop.sql && cp shop.any before && import shop.any >out 2>err && sort out >sorted && printf "item\t2\npart\t2\nplain\t5000\ntable\trows\n" >expected &&
	test_cmp expected sorted && test_cmp /dev/null err && cmp shop.any before && ddb-dump --data db --sqlite back.db &&
	for query in "SELECT type, name, tbl_name, sql FROM sqlite_schema WHERE name NOT LIKE '\''sqlite_%'\'' ORDER BY name" "SELECT rowid, * FROM plain" "SELECT *, hex(data) FROM item" \
		"SELECT * FROM part" "SELECT * FROM sqlite_sequence" "PRAGMA user_version"; do
		sqlite3 shop.any "$query" >expected && sqlite3 back.db "$query" >actual && test_cmp expected actual || return 1
	done
'

test_expect_success 'JSON functions in an index, a CHECK and a generated column do not keep a file from being read' '
	sqlite3 json.db "CREATE TABLE doc (body CHECK (json_valid(body)), n AS (json_array_length(body))); CREATE INDEX by_type ON doc (json_type(body));
		CREATE VIEW long AS SELECT n FROM doc WHERE n > 1; INSERT INTO doc VALUES (json_array(4, 5))" &&
	ddb-route import --data json json.db && test "$(ddb-route --data json --no-header -c "SELECT n FROM long")" = 2 &&
	ddb-dump --data json --sqlite json-back.db && ddb-route import --data json json-back.db 2>err && grep "with the same rows" err
'

test_expect_success 'a file that is cut short, or none of SQLite but for its name, is told before anything is in' '
	head -c "$(($(stat -c %s shop.any) - 100))" shop.any >cut.db && test_expect_code 65 ddb-route import --data cut cut.db 2>err && grep "cut.db ends within a page: it is cut short" err &&
	test "$(ddb-route --data cut --no-header -c "SELECT count(*) FROM sqlite_schema")" = 0 &&
	: >empty.db && test_expect_code 65 import empty.db 2>err && grep "empty.db is no SQLite database" err
'

test_expect_success 'again it finds everything there; a table that is another one is not touched' '
	import shop.any >out 2>err && grep "table plain is there already, with the same rows" err &&
	route -c "UPDATE plain SET a = -a WHERE rowid = (SELECT max(rowid) FROM plain)" && test_expect_code 1 import shop.any plain 2>err && grep "table plain is there already, and its rows differ" err &&
	import --existing skip shop.any plain 2>err && grep "plain is there already, and differs" err &&
	import --existing replace shop.any plain && import shop.any plain 2>err && grep "with the same rows" err &&
	route -c "DELETE FROM plain WHERE a > 10" && test_expect_code 1 import shop.any >out 2>err && grep "its rows differ" err &&
	route -c "DROP TABLE plain" && import shop.any plain >out 2>err && printf "table\trows\nplain\t5000\n" >expected && test_cmp expected out &&
	test_expect_code 1 import shop.any nothing 2>err && grep "the file has no table nothing" err
'

cat >many.sql <<'EOS'
PRAGMA synchronous = OFF;
CREATE TABLE first(id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO first WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200000) SELECT i, 'row ' || i FROM n;
CREATE TABLE second AS SELECT * FROM first WHERE id <= 50000;
CREATE INDEX second_a ON second(a);
EOS
test_expect_success 'killed or interrupted at any moment, the same command goes on, and each table is whole' '
	sqlite3 many.db <many.sql && for signal in KILL INT KILL; do
		timeout --signal=$signal 1 ddb-route import --data other many.db >out 2>err
		ddb-route --data other --list --no-header -c "SELECT name FROM sqlite_schema WHERE type = '\''table'\''" >there && while read -r table; do
			test "$(ddb-route --data other --list --no-header -c "SELECT count(*) FROM $table")" -eq "$(sqlite3 many.db "SELECT count(*) FROM $table")" || return 1
		done <there
	done &&
	ddb-route import --data other many.db >out && sort out >sorted && printf "first\t200000\nsecond\t50000\ntable\trows\n" >expected && test_cmp expected sorted &&
	echo "20000100000|ok" >expected && ddb-route --data other --list --no-header -c "SELECT sum(id), (SELECT * FROM pragma_integrity_check) FROM first" >actual && test_cmp expected actual
'

test_expect_success 'a database, a compressed file or a spreadsheet given as SQL is named, with what to do' '
	test_expect_code 65 route shop.any 2>err && grep "shop.any:1:1: it is a SQLite database, not text: ddb-route import shop.any takes it" err &&
	test_expect_code 65 route <shop.any 2>err && grep "ddb-route import FILE takes it" err &&
	printf "BZh91AY&SY" | test_expect_code 65 route 2>err && grep "compressed by bzip2" err
'

test_expect_success 'databases and dumps load compressed, from files and pipes, and not at all if they are cut off' '
	sqlite3 packed.db "PRAGMA journal_mode = WAL; CREATE TABLE p (x); INSERT INTO p SELECT randomblob(99) FROM generate_series(1, 2000)" >out &&
	sqlite3 packed.db .dump >packed.sql && mkdir copies && export TMPDIR="$PWD/copies" &&
	loaded() { test "$(ddb-route --data unpacked --no-header -c "SELECT count(*) FROM p" -c "DROP TABLE p")" -eq 2000; } &&
	ddb-route import --data unpacked - <packed.db >out && loaded &&
	for pack in gzip zstd; do
		$pack <packed.db >db.packed && ddb-route import --data unpacked db.packed >out && loaded &&
		$pack <packed.sql | tee sql.packed | ddb-route --data unpacked && loaded &&
		head -c -1 db.packed | test_expect_code 65 ddb-route import --data unpacked - 2>err && grep "stdin: its $pack data is cut off" err &&
		head -c -1 sql.packed >short && test_expect_code 65 ddb-route --data unpacked short 2>err && grep "its $pack data is cut off" err &&
		test_expect_code 1 ddb-route --data unpacked -c "SELECT * FROM p" 2>err || return 1
	done && unset TMPDIR && rmdir copies
'

test_expect_success 'SQL with a byte order mark, in UTF-16, joined from several files' '
	{ printf "\357\273\277CREATE TABLE mark(a);\n\357\273\277INSERT INTO mark VALUES('\''é'\'');\n" && printf "SELECT * FROM mark;"; } >mark.sql &&
	route --list mark.sql >out && echo é >expected && test_cmp expected out && route --list -c "$(printf "\357\273\277SELECT 1")" >out && echo 1 >expected && test_cmp expected out &&
	{ printf "\377\376" && printf "SELECT '\''é😀'\'';\r\n" | iconv -f UTF-8 -t UTF-16LE; } | route --list >out && echo é😀 >expected && test_cmp expected out &&
	echo "SELECT '\''é'\'';" | iconv -f UTF-8 -t WINDOWS-1252 | route --list 2>err >out && grep "stdin:1: text that is not UTF-8 is stored as it is: iconv" err &&
	printf -- "-- a comment\rCREATE TABLE never(a);\r" >mac.sql && test_expect_code 65 route mac.sql 2>err && grep "its lines end in CR alone" err
'

# strftime() has %F from SQLite 3.44 on.
cat >later.sql <<'EOF'
CREATE TABLE day (id INTEGER PRIMARY KEY, at, next AS (id + 1), date TEXT GENERATED ALWAYS AS (strftime('%Y-%m-%d', at)) STORED NOT NULL, note);
CREATE UNIQUE INDEX by_date ON day (date);
INSERT INTO day VALUES (1, '2020-01-02 03:04', 'a'), (2, '2021-01-02 03:04', 'b');
PRAGMA writable_schema = ON;
UPDATE sqlite_schema SET sql = replace(sql, '%Y-%m-%d', '%F');
EOF

test_expect_success 'stored values that only a newer SQLite computes come in and go out as they are' '
	query="SELECT * FROM day WHERE date > 2021; SELECT sql FROM sqlite_schema ORDER BY 1" &&
	sqlite3 later.db <later.sql && sqlite3 -tabs later.db "$query" >expected && ddb-route import --data later later.db &&
	ddb-route --data later --no-header -c "$query" >actual && test_cmp expected actual &&
	ddb-dump --data later --sqlite later-again.db && sqlite3 -tabs later-again.db "$query" >actual && test_cmp expected actual
'

test_expect_success 'a table whose stored generated values would change is refused' '
	sqlite3 newer.db "CREATE TABLE sum (a, b AS (a + 1) STORED); INSERT INTO sum VALUES (1)" && cp newer.db same.db &&
	sqlite3 newer.db "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 1, 2)" &&
	test_expect_code 77 ddb-route import --data generated newer.db 2>err && grep "values of sum.b would change" err &&
	ddb-route import --data generated same.db && test "$(ddb-route --data generated --no-header -c "SELECT b FROM sum")" = 2
'

test_expect_success 'a dump with tables of fts4: the others load, and these are named' '
	cat >fts.sql <<-\EOS &&
	PRAGMA foreign_keys=OFF;
	BEGIN TRANSACTION;
	CREATE TABLE page(id INTEGER PRIMARY KEY, body TEXT);
	INSERT INTO page VALUES(1,'\''hello world'\'');
	PRAGMA writable_schema=ON;
	INSERT INTO sqlite_schema(type,name,tbl_name,rootpage,sql)VALUES('\''table'\'','\''page_fts'\'','\''page_fts'\'',0,'\''CREATE VIRTUAL TABLE page_fts USING fts4(body)'\'');
	CREATE TABLE IF NOT EXISTS '\''page_fts_stat'\''(id INTEGER PRIMARY KEY, value BLOB);
	INSERT INTO page_fts_stat VALUES(0,4);
	CREATE TRIGGER page_ai AFTER INSERT ON page BEGIN INSERT INTO page_fts(body) VALUES(new.body); END;
	PRAGMA writable_schema=OFF;
	COMMIT;
	INSERT INTO page VALUES(2,'\''more'\'');
	SELECT count(*) FROM page;
	EOS
	route --list --no-header fts.sql >out 2>err && echo 2 >expected && test_cmp expected out &&
	grep "fts.sql:6:1: page_fts is left out, with what only it holds: virtual tables, as of fts4, are not supported" err && grep "trigger page_ai is left out: it uses page_fts" err && test "$(wc -l <err)" -eq 2
'

test_expect_success 'CREATE VIRTUAL TABLE of another module is an error, unless --skip-virtual leaves it out' '
	printf "CREATE VIRTUAL TABLE docs USING rtree(id, a, b);\nCREATE TABLE '\''docs_node'\''(id INTEGER PRIMARY KEY, block BLOB);\nCREATE TABLE after(a);\n" >schema.sql &&
	test_expect_code 77 route schema.sql 2>err && grep "docs" err && route --skip-virtual schema.sql 2>err && grep "docs is left out" err && route -c .tables >out && grep after out && ! grep docs out
'

test_done
