#!/bin/sh
# Processes with the system's SQLite and with the newest one share a cluster (SV1 to SV4).
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

newest=$top/build/sqlite/lib/libsqlite3.so.0
[ -f "$newest" ] || test_skip_all 'no newer SQLite in build/sqlite: scripts/check fetches it'

with_newest() {
	LD_LIBRARY_PATH=${newest%/*} "$@"
}
old() {
	ddb-route --no-header -c "$1"
}
new() {
	with_newest ddb-route --no-header -c "$1"
}
# refused STATEMENT WORDS: the older process fails with one line that has them, and the remedy.
refused() {
	test_expect_code 1 old "$1" 2>err && cat err && test "$(wc -l <err)" -eq 1 && grep -q "$2.*this process has 3.*newer SQLite" err
}

test_expect_success 'SQL tests with the newest SQLite' '
	(cd "$top" && with_newest env DDB_CALL_SEEDS=8 "$test_build/unit-sql" -sf="*sqlite_versions*,*sqlite_bugs*,*differential*,*volatile_calls*" &&
		with_newest "$test_build/unit-pg" -sf="$(test_size "" "*scripts*,")*shared_functions*,*query/query*")
'

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && pg_up'
minor=$(old 'SELECT sqlite_version()' | cut -d . -f 2)
if [ "$minor" -gt 46 ]; then
	test_skip 'two versions' "the programs have SQLite 3.$minor, and this needs 3.46 or older"
	test_done
fi

cat >newer.sql <<'END'
CREATE TABLE item (a); INSERT INTO item VALUES (2), (1);
CREATE VIEW listed AS SELECT group_concat(a ORDER BY a) AS every, iif(1, 1_0) AS ten FROM item;
CREATE VIEW dated AS SELECT a, date('2020-02-01', 'end of month') AS day FROM item;
CREATE TRIGGER kept BEFORE DELETE ON item BEGIN SELECT RAISE(ABORT, 'keep ' || old.a); END;
CREATE TABLE bill (n INT, due TEXT DEFAULT (date('2020-02-01', 'end of month')));
CREATE TABLE doc (j CHECK (iif(1, 1_0)), more AS (json_array_insert(j, '$[0]', 0))); INSERT INTO doc VALUES ('[1]');
CREATE TABLE list (j); CREATE INDEX last ON list (j ->> -1); INSERT INTO list VALUES ('[1,2]');
CREATE VIRTUAL TABLE words USING fts5(a, content = '', contentless_delete = 1); INSERT INTO words (rowid, a) VALUES (7, 'red fox');
END
cat >postgres.sql <<'END'
CREATE TABLE p (j jsonb, k jsonb GENERATED ALWAYS AS (jsonb_set(j, '{a}', '1')) STORED, o jsonb DEFAULT jsonb_object('{a}', '{b}'));
CREATE INDEX ON p (jsonb_insert(j, '{b}', '2'));
CREATE VIEW pv AS SELECT jsonb_set(j, ARRAY['c'], '3') AS c FROM p;
END

test_expect_success 'the older process fails only the statements that need a newer definition' '
	with_newest ddb-route newer.sql &&
	refused "SELECT every FROM listed" "view listed needs SQLite 3.48 for iif()" &&
	refused "SELECT * FROM dated" "view dated needs SQLite 3.54" &&
	refused "DELETE FROM item" "trigger kept needs SQLite 3.47" &&
	refused "INSERT INTO bill (n) VALUES (1)" "DEFAULT of table bill needs SQLite 3.54" &&
	refused "UPDATE doc SET j = 1" "table doc needs SQLite 3" &&
	refused "DELETE FROM list" "index last needs SQLite 3.47" &&
	refused "CREATE INDEX second ON item (a ->> -2)" "index second needs SQLite 3.47" &&
	old "INSERT INTO item VALUES (3); INSERT INTO bill VALUES (1, 0); ALTER TABLE bill RENAME n TO m; CREATE INDEX by_j ON doc (j)" &&
	test "$(old "SELECT more FROM doc")" = "[0,1]" && test "$(old "SELECT rowid FROM words(\"fox\")")" = 7 &&
	test "$(new "INSERT INTO doc VALUES (json_array(2)) RETURNING more")" = "[0,2]" && test "$(new "SELECT every FROM listed")" = 1,2,3
'

test_expect_success 'so do its clients of PostgreSQL, whose catalogs still work' '
	for statement in "SELECT every FROM listed" "INSERT INTO bill VALUES (2, DEFAULT)" "UPDATE dated SET a = 0 WHERE day IS NULL"; do
		! sql -v VERBOSITY=verbose -c "$statement" 2>err && cat err && grep "0A000.* needs SQLite 3" err || return 1
	done &&
	sql -c "\d" -c "\d doc" -c "SELECT count(*) FROM information_schema.columns"
'

test_expect_success 'its dump has every definition and row' '
	ddb-dump >old.sql && with_newest ddb-route --data copy old.sql &&
	with_newest ddb-dump >expected && with_newest ddb-dump --data copy >out && test_cmp expected out
'

test_expect_success 'a view that is too deep for the older parser' '
	deep=1 && for _ in $(seq 30); do deep="* FROM (SELECT $deep)"; done &&
	new "CREATE VIEW deep AS SELECT $deep" && old "ALTER TABLE bill RENAME m TO n" &&
	{ test "$minor" -eq 46 || refused "SELECT * FROM deep" "view deep needs SQLite 3.46"; }
'

test_expect_success 'it drops them' '
	old "DROP VIEW listed; DROP VIEW deep; DROP TRIGGER kept; DROP TABLE doc; DROP INDEX last; DROP TABLE words" &&
	old "ALTER TABLE bill ALTER due DROP DEFAULT; DELETE FROM item; DELETE FROM list; INSERT INTO bill (n) VALUES (1)"
'

test_expect_success 'both write the same entries, or the one that would differ is refused' '
	old "CREATE TABLE r (x); CREATE INDEX same ON r (round(x, 2), x / 3 || 0); INSERT INTO r VALUES (2.675), (-0.01)" &&
	test "$(new "UPDATE r SET x = x; PRAGMA integrity_check")" = ok &&
	shown="printf('\''%#.1f'\'', x)" && old "CREATE INDEX shown ON r ($shown)" &&
	test "$(new "SELECT x FROM r WHERE $shown = '\''0.0'\''")" = -0.01 &&
	test_expect_code 1 new "DELETE FROM r" 2>err && grep "index shown needs SQLite older than .*create it again" err &&
	new "DROP INDEX shown; CREATE INDEX shown ON r ($shown); DELETE FROM r" && refused "INSERT INTO r VALUES (1)" "index shown needs"
'

test_expect_success 'the functions of newer SQLite do not hide those of PostgreSQL in its definitions' '
	sql -f postgres.sql && change="DELETE FROM p; INSERT INTO p (j) VALUES (json_object()); SELECT * FROM p, pv" &&
	old "$change" >expected && new "$change" >out && test_cmp expected out
'

test_done
