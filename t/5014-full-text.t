#!/bin/sh
# Full-text tables: dumps and files both ways, every client, migrations; and a cluster that splits and loses a node meanwhile.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

{ command -v sqlite3 && command -v psql; } >/dev/null || test_skip_all 'no sqlite3, or no psql'

cat >app.sql <<'EOS'
CREATE TABLE page_content(id INTEGER PRIMARY KEY, title, body);
CREATE VIRTUAL TABLE page USING fts5(title, body, content=page_content, content_rowid=id, tokenize=porter);
CREATE TRIGGER page_ai AFTER INSERT ON page_content BEGIN INSERT INTO page(rowid, title, body) VALUES (new.id, new.title, new.body); END;
CREATE VIRTUAL TABLE "my notes" USING fts5(title, kind UNINDEXED, body, prefix='2 3');
CREATE VIRTUAL TABLE bare USING fts5(title, body, content='', tokenize='porter ascii');
CREATE VIRTUAL TABLE parts USING fts5(body, content='', columnsize=0, tokenize=trigram);
INSERT INTO page_content VALUES (1, 'Lamps', 'running lamps agreed to it''s
second line'), (2, 'Desks', 'a desk with a lamp, universal'), (5, NULL, NULL), (7, 'Café', 'they agree');
INSERT INTO page_content SELECT 10 + value, 'filler', 'number ' || value FROM generate_series(1, 300);
INSERT INTO "my notes"(rowid, title, kind, body) SELECT id, title, x'00ff', body FROM page_content;
INSERT INTO bare(rowid, title, body) SELECT * FROM page_content;
INSERT INTO parts(rowid, body) SELECT id, body FROM page_content WHERE body NOT NULL;
INSERT INTO page(page, rank) VALUES ('rank', 'bm25(10.0, 1.0)');
INSERT INTO "my notes"("my notes", rank) VALUES ('rank', 'bm25(3.0)');
EOS
cat >ask.sql <<'EOS'
INSERT INTO page_content VALUES (8, 'New', 'one more lamp');
SELECT rowid, printf('%.9g', rank), snippet(page, -1, '[', ']', '', 3) FROM page('lamp') ORDER BY rank;
SELECT rowid, printf('%.9g', rank), hex(kind) FROM "my notes"('la*') ORDER BY rank;
SELECT rowid, printf('%.9g', rank) FROM bare('agree') UNION ALL SELECT rowid, 0 FROM bare('body : "lamp agreed" OR university');
SELECT rowid FROM parts('"ith a l"');
INSERT INTO page(page, rank) VALUES ('integrity-check', 1);
INSERT INTO bare(bare) VALUES ('integrity-check');
PRAGMA integrity_check;
EOS

# The database in this directory answers as the file does.
answers() { ddb-route --data "$1" --list --no-header ask.sql >actual && test_cmp expected actual; }
file_answers() { sqlite3 -bail "$1" <ask.sql >actual && test_cmp expected actual; }
ask() { ddb-route --list --no-header -c "$1"; }

test_expect_success 'the same statements give the same answers' '
	sqlite3 -bail app.db <app.sql && cp app.db asked.db && sqlite3 -bail asked.db <ask.sql >expected && test "$(wc -l <expected)" -eq 11 &&
	ddb-route --data made app.sql && answers made
'

test_expect_success 'a dump loads: as it is, in batches, and of a vacuumed file, which has the tables in another order' '
	sqlite3 app.db .dump >dump.sql && ddb-route --data dumped <dump.sql 2>err && test ! -s err && answers dumped &&
	ddb-route --data batches --batch 50 dump.sql && answers batches &&
	cp app.db vacuumed.db && sqlite3 vacuumed.db VACUUM && sqlite3 vacuumed.db .dump | ddb-route --data vacuumed && answers vacuumed &&
	test "$(ddb-route --data vacuumed --no-header -c "SELECT count(*) FROM sqlite_schema")" = 6
'

# As iterdump() of today's Pythons writes it. That of Debian 12 says CREATE VIRTUAL TABLE, and its dump does not load into SQLite either.
python_dump() {
	/usr/bin/python3 - "$1" <<'EOS'
import sqlite3, sys
db = sqlite3.connect(sys.argv[1])
rows = dict(db.execute("""SELECT sql || ';', format('INSERT INTO sqlite_master(type,name,tbl_name,rootpage,sql)VALUES(%Q,%Q,%Q,0,%Q);', type, name, name, sql)
                          FROM sqlite_schema WHERE sql LIKE 'CREATE VIRTUAL%'"""))
for line in db.iterdump():
    print("PRAGMA writable_schema=ON;\n" + rows[line] if line in rows else line)
EOS
}

test_expect_success "so does a dump by Python, which has the rows twice" '
	cp app.db python.db && sqlite3 python.db "DROP TABLE parts" &&
	python_dump python.db >python.sql &&
	ddb-route --data python python.sql && grep -v parts ask.sql >some.sql && sqlite3 -bail python.db <some.sql >wanted &&
	ddb-route --data python --list --no-header some.sql >actual && test_cmp wanted actual
'

test_expect_success 'so does what .schema prints; --skip-virtual leaves them out' '
	sqlite3 app.db .schema | ddb-route --data schema && test "$(ddb-route --data schema --no-header -c "SELECT count(*) FROM sqlite_schema")" = 6 &&
	ddb-route --data skipped --skip-virtual dump.sql 2>err && grep "bare is left out" err
'

test_expect_success 'a tokenizer that is not here leaves its table out, and a missing part leaves it empty' '
	sed "s/tokenize=trigram/tokenize=icu/; /my notes_content/d" dump.sql >odd.sql && ddb-route --data odd odd.sql 2>err &&
	grep "parts is left out.*its tokenizer" err && grep "lacks my notes_content" err
'

test_expect_success 'a file is imported, and goes back as a file and as text' '
	ddb-route import --data imported app.db && ddb-route import --data imported app.db 2>err && grep "page is there already" err &&
	ddb-dump --data imported --sqlite back.db && ddb-dump --data imported >back.sql && answers imported &&
	file_answers back.db && sqlite3 -bail text.db <back.sql && file_answers text.db && ddb-route --data again back.sql && answers again
'

test_expect_success 'a program written for SQLite takes its full-text tables along, and gets them back' '
	cluster_up -m 1 && cp app.db program.db && ddb-sqlite adopt program.db && ddb-sqlite run sqlite3 -bail program.db <ask.sql >actual &&
	test_cmp expected actual && ddb-sqlite run sqlite3 program.db "DELETE FROM page_content WHERE id = 8; INSERT INTO page(page) VALUES ('\''rebuild'\'')" &&
	ddb-sqlite return program.db && file_answers program.db
'

test_expect_success 'a backup has them whole, and a feed has those with documents of their own' '
	ddb-route import app.db && ddb-backup full saved && ddb-backup restore --data restored saved && answers restored &&
	ddb-backup restore --table bare --as old saved && test "$(ask "SELECT rowid FROM old('\''desks'\''); PRAGMA integrity_check(old)" | xargs)" = "2 ok" &&
	ddb-changes --once --sql | sqlite3 copy.db && test "$(sqlite3 copy.db "SELECT rowid FROM \"my notes\"('\''desks'\'')")" = 2 &&
	test_expect_code 77 ddb-changes --once -t bare 2>err && grep "no documents of its own" err
'

test_expect_success 'a migration makes one, or renames it, and leaves its rows to a script' '
	mkdir migrations && echo "CREATE VIRTUAL TABLE memos USING fts5(body);" >migrations/0001-memos.sql && ddb-migrate start --finish &&
	ask "INSERT INTO memos(rowid, body) SELECT value, '\''the w'\'' || (value % 20) || '\'' '\'' FROM generate_series(1, 1500)" &&
	echo "INSERT INTO memos VALUES (1);" >migrations/0002-more.sql && ! ddb-migrate start 2>err && grep "rows of the full-text table memos" err &&
	echo "ALTER TABLE memos RENAME TO notes;" >migrations/0002-more.sql && ddb-migrate start --finish &&
	test "$(ask "SELECT count(*) FROM notes WHERE notes MATCH '\''w7'\''")" = 75
'

test_expect_success "PostgreSQL's clients search it too" '
	test "$(psql --no-psqlrc -At "$DDB_PG" -c "SELECT highlight(notes, 0, '\''<'\'', '\''>'\''), rank < 0 FROM notes WHERE notes MATCH '\''w7'\'' ORDER BY rank LIMIT 1")" = "the <w7> |t"
'

cat >note.awk <<'EOS'
BEGIN {
	for (srand(seed); ; n++) {
		word = "w" int(rand() * 20); row = int(rand() * 300)
		if (n % 5 == 0) printf "SELECT 'differs' WHERE (SELECT total(rowid) FROM notes('%s') WHERE rank < 0) <> (SELECT total(rowid) FROM notes WHERE instr(body, '%s '));\n", word, word
		else if (n % 7 == 0) printf "DELETE FROM notes WHERE rowid = %d;\n", row
		else printf "REPLACE INTO notes(rowid, body) VALUES (%d, 'the %s w%d ');\n", row, word, rand() * 20
		if (n == 50000) exit
	}
}
EOS
fingerprint() { ask "SELECT total(rowid * length(body)) FROM notes"; }
has_changed() { now=$(fingerprint) && test "$now" != "$before"; }
goes_on() { test_within 60 fingerprint && before=$(fingerprint) && test_within 60 has_changed; }
index_is_cut() { test "$(ddb-split list --tsv | grep -c "notes.notes_idx")" -ge 2; }

test_expect_success 'index and rows stay equal while ranges split and a node is killed' '
	for writer in 1 2; do
		{ echo ".bail off" && awk -v seed="$writer" -f note.awk; } >"$writer.sql" &&
		test_start "writer-$writer" sh -c "exec ddb-route --no-header --timeout 30s <$writer.sql" || return
	done && goes_on && ddb-oracle put config/split_bytes 30000 && test_start auto ddb-split auto --every 500ms &&
	test_within 60 index_is_cut && test_start check ddb-bench check --search --duration 6s --timeout 30s set && goes_on &&
	cluster_kill "$(cluster_leader)" && goes_on && cluster_up && goes_on && wait "$(cat check.pid)" || return
	for name in writer-1 writer-2 auto; do test_stop "$name"; done;
	cat check.out check.err && grep -w ok check.out && ! grep differs writer-*.out && test "$(ask "PRAGMA integrity_check")" = ok &&
	test "$(ask "SELECT count(*) FROM notes('\''the'\'')")" = "$(ask "SELECT count(*) FROM notes")" && cluster_down
'

test_done
