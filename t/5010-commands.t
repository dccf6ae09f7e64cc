#!/bin/sh
# Commands with a dot in texts, files and -c, and the output modes: word for word what sqlite3 prints, where it has the same.
. t/lib/tap.sh
unset DDB_TEST_BATCHES # without ORDER BY, rows must come in the order of the index that sqlite3 chooses
. "$top/t/lib/cluster.sh"

test_set_up 'a cluster and a SQLite file with the same tables' '
	cluster_up -m 1 &&
	cat >schema.sql <<-\EOF &&
	CREATE TABLE person(id INTEGER PRIMARY KEY, name TEXT, height REAL);
	INSERT INTO person VALUES(1,'\''Ann O'\'''\''Hara'\'',1.75),(2,NULL,3.0),(3,'\''a,b|c'\'',-0.5),(4,'\''Zoë'\'',1e300),(5,'\'''\'',NULL);
	CREATE VIEW tall AS SELECT id, name AS "the name" FROM person WHERE height > 1;
	CREATE INDEX person_name ON person(name);
	EOF
	sqlite3 lite.db <schema.sql && ddb-route schema.sql
'

# The same lines to both.
same() {
	printf "%s\n" "$@" >lines
	sqlite3 lite.db <lines >expected 2>&1
	[ "$1" != ".mode tcl" ] || sed -i 's/ë/\\303\\253/' expected # as 3.40 writes it
	ddb-route lines >actual 2>&1 && test_cmp expected actual
}

for mode in table box column markdown line list tabs ascii tcl html; do
	test_expect_success "mode $mode prints what sqlite3 does, with and without headers" '
		same ".mode $mode" "SELECT id, name, height FROM person;" ".headers on" "SELECT name, count(*) AS n FROM person GROUP BY 1 LIMIT 2;" \
			"SELECT 1 WHERE 0;" ".nullvalue NIL" "SELECT * FROM person WHERE id = 2;" "SELECT '\''two
lines	and a tab'\'' AS text, 1 AS one UNION ALL SELECT '\''x'\'', 2;" "SELECT printf('\''%070d'\'', 1) AS long;"
	'
done

test_expect_success 'modes quote and insert print what sqlite3 does, but for the digits of reals' '
	same ".mode quote" "SELECT id, name, x'\''00ff'\'' FROM person;" ".headers on" "SELECT id, name FROM person;" \
		".mode insert" "SELECT id, name FROM person;" ".headers off" ".mode insert \"odd name\"" "SELECT id, name FROM person;" ".mode insert person" "SELECT id, name FROM person;" &&
	ddb-route --quote -c "SELECT 0.1" >actual && echo 0.1 >expected && test_cmp expected actual &&
	same ".mode qbox" "SELECT id, name, 0.5 AS half FROM person;" "SELECT printf('\''%070d'\'', 1) AS long;"
'

test_expect_success 'options print what those of sqlite3 do' '
	for mode in table box markdown line list tabs ascii html csv; do
		sqlite3 "-$mode" lite.db "SELECT id, name FROM person" >expected &&
		ddb-route "--$mode" $(test $mode = csv && echo --no-header) -c "SELECT id, name FROM person" >actual && test_cmp expected actual || return 1
	done &&
	sqlite3 -csv -header lite.db "SELECT * FROM person" >expected && ddb-route --format csv -c "SELECT * FROM person" >actual && test_cmp expected actual &&
	test_expect_code 64 ddb-route --format xml -c "SELECT 1" 2>err && grep "is not aligned, ascii, box, column, csv, html, insert, json, line, list, markdown, qbox, quote, table, tabs, tcl or tsv" err
'

test_expect_success 'separators and widths' '
	same ".mode list" ".separator \" - \" \";\\n\"" "SELECT id, name FROM person;" ".separator \"\\t\"" "SELECT id, name FROM person;" \
		".mode column" ".width 6 -12" "SELECT id, name FROM person;" ".mode box" "SELECT name, height FROM person;" ".width" "SELECT name, height FROM person;" \
		".mode box --wrap 4" "SELECT name FROM person;"
'

test_expect_success '.tables, .indexes, .schema, .print, .echo, .changes and query plans' '
	same .tables ".tables per%" .indexes ".indexes person" .schema ".schema person" ".schema tall" ".print a  b \"c  d\" '\''e\\t'\''" \
		".changes on" "INSERT INTO person(id) VALUES(6),(7);" "DELETE FROM person WHERE id > 5;" ".changes off" \
		".mode list" ".echo on" "SELECT 1;" ".print x" ".echo off" "EXPLAIN QUERY PLAN SELECT 1;" ".eqp on" "SELECT 2;" ".eqp off" ".explain off" "EXPLAIN QUERY PLAN SELECT 1;"
'

test_expect_success '.parameter gives values to statements' '
	same ".mode list" ".parameter init" ".parameter set :a 2" ".parameter set @b \"it'\''s\"" ".parameter set \$c 1+2" ".parameter set ?4 1.5" ".parameter set :long date" ".parameter list" \
		"SELECT :a, typeof(:a), @b, \$c + 1, ?4, :long;" "SELECT name FROM person WHERE id = :a OR id = \$c;" ".parameter unset :a" ".parameter list" ".parameter clear" ".parameter list" &&
	printf "%s\n" ".parameter set :a 1" "SELECT 1, :b;" >wrong.sql && test_expect_code 64 ddb-route wrong.sql 2>err && grep "no value for parameter :b: give it one with .parameter set :b VALUE" err &&
	test_expect_code 64 ddb-route -c ".parameter set a 1" 2>err && grep "names begin with" err
'

test_expect_success '.exit takes the exit status' '
	for status in 0 5 255; do echo ".exit $status" | test_expect_code "$status" ddb-route || return 1; done &&
	test_expect_code 3 ddb-route --list -c "SELECT 1" -c ".exit 3" -c "SELECT 2" >out && echo 1 >expected && test_cmp expected out &&
	test_expect_code 64 ddb-route -c ".exit soon" 2>err && grep "is no exit status" err
'

test_expect_success '.output and .once lead rows to files, .read runs them, and .quit leaves all' '
	echo "SELECT '\''from a file'\'';" >inner.sql && echo "SELECT 1;" >more.sql && echo .quit >>more.sql && echo "SELECT 2;" >>more.sql &&
	printf "%s\n" ".mode list" ".once a.out" "SELECT 1;" "SELECT 2;" ".output b.out" ".read inner.sql" ".tables" ".output" ".read more.sql" "SELECT 3;" | ddb-route >out &&
	echo 1 >expected && test_cmp expected a.out && printf "2\n1\n" >expected && test_cmp expected out &&
	ddb-route --list -c "SELECT 1" -c .quit -c "SELECT 2" >out && echo 1 >expected && test_cmp expected out &&
	head -n 1 b.out >first && echo "from a file" >expected && test_cmp expected first && grep person b.out
'

test_expect_success 'what a file cannot take is an error, and the output returns' '
	test_expect_code 74 ddb-route -k -c ".mode list" -c ".output /dev/full" -c "SELECT 1" -c "SELECT 2" >out 2>err &&
	echo 2 >expected && test_cmp expected out && grep "^ddb-route: -c:1:1: /dev/full: cannot write the output: No space left on device" err
'

test_expect_success 'with .bail off a key that exists is its own statement'"'"'s error, also in a transaction' '
	{ echo ".bail off" && echo "CREATE TABLE bail (id INTEGER PRIMARY KEY, p REFERENCES bail); INSERT INTO bail VALUES (1, NULL);" &&
		echo "BEGIN; INSERT INTO bail VALUES (1, 1); INSERT INTO bail VALUES (2, 7); INSERT INTO bail VALUES (3, 1); COMMIT; SELECT id FROM bail;"; } >bail.sql &&
	test_expect_code 1 ddb-route --list --no-header bail.sql >out 2>err && printf "1\n3\n" >expected && test_cmp expected out && cat err &&
	grep "bail.sql:3:8: UNIQUE" err && grep "bail.sql:3:40: FOREIGN KEY" err && test "$(wc -l <err)" -eq 2 && ddb-route -c "DROP TABLE bail"
'

test_expect_success 'errors of commands have a place, and end the text unless .bail is off' '
	printf "%s\n" "SELECT 1;" "" ".frobnicate" "SELECT 2;" >wrong.sql &&
	test_expect_code 64 ddb-route --list wrong.sql >out 2>err && echo 1 >expected && test_cmp expected out &&
	grep "^ddb-route: wrong.sql:3:1: there is no command .frobnicate: .help lists them" err &&
	test_expect_code 1 ddb-route --list -c ".bail off" -c "SELECT x; SELECT 2;" >out 2>err && echo 2 >expected && test_cmp expected out &&
	test_expect_code 64 ddb-route -c ".restore x" 2>err && grep "ddb-route import FILE" err
'

test_expect_success 'names, beginnings and options of sqlite3 mean what they do there, and what is about its inside does nothing' '
	same .indices ".mode columns" ".headers ON" "SELECT id, name FROM person;" ".mode li" "SELECT id FROM person;" ".mode --wrap 3 box" "SELECT '\''abcdef'\'' AS x;" \
		".mode box --quote" "SELECT '\''abcdef'\'' AS x;" ".mode col" "SELECT 1 AS x;" ".log off" ".stats off" ".schema --nosys" ".dump --preserve-rowids tall"
'

test_expect_success '.backup writes a database that sqlite3 reads, and spares a file that is none' '
	ddb-route -c ".backup main back.db" && sqlite3 back.db .dump >actual && sqlite3 lite.db .dump >expected && test_cmp expected actual &&
	ddb-route -c ".backup back.db" && ddb-route -c ".save new.db" && test -s new.db && : >empty.db && ddb-route -c ".save empty.db" && test -s empty.db &&
	echo precious >notes.txt && test_expect_code 73 ddb-route -c ".backup notes.txt" 2>err && grep "notes.txt is there, and no SQLite database" err &&
	echo precious >expected && test_cmp expected notes.txt
'

test_expect_success '.dump --data-only prints rows for tables that are there, and a program is named as what it is' '
	printf ".dump --data-only person\n" | ddb-route >rows.sql && ! grep CREATE rows.sql && sqlite3 lite.db .schema >only.sql && sqlite3 only.db <only.sql && sqlite3 only.db <rows.sql &&
	sqlite3 only.db "SELECT * FROM person" >actual && sqlite3 lite.db "SELECT * FROM person" >expected && test_cmp expected actual &&
	test_expect_code 64 ddb-route -c ".import \"|cat x\" person" 2>err && grep "cat x | ddb-route import --csv - person" err
'

test_expect_success 'programs are started by what is typed, never by a file' '
	echo ".shell touch started" >evil.sql && test_expect_code 77 ddb-route evil.sql 2>err && grep "a file cannot start programs" err &&
	echo ".output |touch started" | test_expect_code 77 ddb-route 2>err && test ! -e started &&
	ddb-route --list -c ".once |tr a-z A-Z >shouted" -c "SELECT '\''quiet'\''" && echo QUIET >expected && test_cmp expected shouted &&
	ddb-route -c ".shell touch started" && test -e started
'

test_expect_success '.dump goes into sqlite3, .import takes what .once wrote' '
	printf ".dump\n" | ddb-route >dump.sql && sqlite3 copy.db <dump.sql && sqlite3 copy.db .dump >actual && sqlite3 lite.db .dump >expected && test_cmp expected actual &&
	printf "%s\n" ".mode csv" ".once p.csv" "SELECT * FROM person;" ".import p.csv again" ".mode list" "SELECT count(*) FROM again;" ".separator ;" ".once s.txt" \
		"SELECT id, name FROM person WHERE id < 3;" "CREATE TABLE s(a, b);" ".import s.txt s" "SELECT * FROM s;" | ddb-route >out 2>&1 &&
	printf "%s\n" 5 "1;Ann O'\''Hara" "2;" >expected && test_cmp expected out
'

cat >import.sql <<'EOS'
CREATE TABLE p(id INTEGER PRIMARY KEY, name TEXT, note TEXT DEFAULT 'd');
.timeout 100
# a comment; of the shell
.mode csv
.import --skip 1 blank.csv p
.mode list
.import bars.txt p
BEGIN;
.separator ;
.import semi.txt p
ROLLBACK;
.import semi.txt p
.import -ascii ascii.txt p
.separator |
.mode quote
SELECT * FROM p;
.mode list
.import bars.txt made
.schema made
SELECT * FROM made;
EOS
test_expect_success '.import reads what it does in sqlite3: separators, blanks, fields that are missing or too many, transactions' '
	printf "id,name,note\n1,Ann,\n2,,x\n3,c\n4,d,e,f\n" >blank.csv && printf "5|a,b|\n6|\"c|d\"|2\n" >bars.txt && printf "7;x;y\n" >semi.txt && printf "8\037a\"\0379\0369\037b\037\036" >ascii.txt &&
	sqlite3 lite.db <import.sql >expected 2>expected.err && ddb-route import.sql >actual 2>actual.err && test_cmp expected actual &&
	sed "s/^ddb-route: //" actual.err >told && test_cmp expected.err told
'

test_expect_success 'a row that .import refuses is told and leaves the exit status of a failure; the text goes on' '
	printf "1,again\n9,new\n" >rows.csv && printf "%s\n" ".mode csv" ".import rows.csv person" "SELECT count(*) FROM person WHERE id = 9;" >refused.sql &&
	test_expect_code 1 ddb-route --no-header refused.sql >out 2>err && grep "^ddb-route: rows.csv:1: UNIQUE constraint failed: person.id" err && tail -n 1 out >last && echo 1 >expected && test_cmp expected last
'

echo "CREATE TABLE evil(a TEXT); INSERT INTO evil VALUES(char(27) || '[2J' || char(7));" >evil.sql
test_expect_success 'what a table holds moves no cursor on a terminal' '
	{ command -v script >/dev/null || return 0; } && ddb-route evil.sql &&
	for mode in list line; do
		script --quiet --return --command "ddb-route --no-pager --$mode -c \"SELECT a FROM evil\"" screen </dev/null >/dev/null &&
			grep -F "\\x1b[2J\\x07" screen && ! grep "$(printf "\033")\[2J" screen || return 1
	done
'

test_expect_success 'cluster down' 'cluster_down'

test_done
