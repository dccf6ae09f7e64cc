#!/bin/sh
# ddb-migrate: what an application's SQL files change, with a cluster and without.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

mkdir migrations
cat >migrations/0001-person.sql <<'EOF1'
-- migrate:up
CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, age INT);
CREATE TABLE kind (id INTEGER PRIMARY KEY, name TEXT);
INSERT INTO kind (name) VALUES ('friend'), ('other');
-- migrate:down
DROP TABLE person;
DROP TABLE kind;
EOF1
cat >migrations/0002-names.sql <<'EOF2'
-- migrate:up
ALTER TABLE person ADD COLUMN first TEXT;
ALTER TABLE person ADD COLUMN last TEXT;
UPDATE person SET first = substr(name, 1, instr(name, ' ') - 1), last = substr(name, instr(name, ' ') + 1);
ALTER TABLE person DROP COLUMN name;
CREATE UNIQUE INDEX person_last ON person (last);
EOF2

test_expect_success 'lint names file, line, column and rule' '
	ddb-migrate lint >out 2>err && cat out err && test_cmp /dev/null err &&
	grep -q "^migrations/0002-names.sql:4:1: warning: every row of person .* \[copy\]$" out &&
	grep -q "^migrations/0002-names.sql:5:1: warning: old clients cannot be served: person.name .* \[no-down\]$" out &&
	grep -q "^migrations/0002-names.sql:6:1: warning: .* \[unique\]$" out &&
	test "$(wc -l <out)" -eq 3
'

test_expect_success 'warnings fail when that is asked for' '
	test_expect_code 1 ddb-migrate lint --strict >out && test "$(wc -l <out)" -eq 3 &&
	ddb-migrate lint --strict migrations/0001-person.sql >out && test_cmp /dev/null out
'

test_expect_success 'programs get columns' '
	ddb-migrate lint --json | head -n 1 >out && cat out &&
	grep -q "^{\"file\":\"migrations/0002-names.sql\",\"line\":4,\"column\":1,\"rule\":\"copy\",\"text\":" out
'

test_expect_success 'one file by itself needs what is there before' '
	test_expect_code 65 ddb-migrate lint migrations/0002-names.sql 2>err && cat err && grep -q "0002-names.sql:2:1: no such table: person: --schema FILE" err &&
	sqlite3 app.db "CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, age INT)" && sqlite3 app.db .schema >schema.sql &&
	ddb-migrate lint --schema schema.sql migrations/0002-names.sql >out && test "$(wc -l <out)" -eq 3 &&
	ddb-migrate lint --schema schema.sql - <migrations/0002-names.sql | grep -q "^stdin:4:1: warning: "
'

test_expect_success 'files of other editors are read' '
	mkdir odd && printf "\357\273\277-- Migrate:Up\r\nCREATE TABLE a (x);\r\n-- Migrate:Down\r\nDROP TABLE a;\r\n" >odd/1.sql &&
	printf -- "-- migrate:up\nCREATE TABLE b (x);\n" | iconv -t UTF-16 >odd/2.sql &&
	ddb-migrate lint --strict odd/
'

test_expect_success 'a wrong file is named in one line' '
	mkdir wrong && : >wrong/1.sql && test_expect_code 65 ddb-migrate lint wrong 2>err && test "$(wc -l <err)" -eq 1 && grep "wrong/1.sql: the file is empty" err &&
	printf -- "-- migrate:down\nDROP TABLE a;\n" >wrong/1.sql && test_expect_code 65 ddb-migrate lint wrong 2>err && test "$(wc -l <err)" -eq 1 && grep "wrong/1.sql: " err &&
	printf "CREATE TABLE a (x);\nCREATE TABEL b (x);\n" >wrong/1.sql && test_expect_code 65 ddb-migrate lint wrong 2>err && grep "wrong/1.sql:2:8: near \"TABEL\": syntax error" err &&
	sqlite3 wrong.sql "CREATE TABLE t (a)" && test_expect_code 65 ddb-migrate lint wrong.sql 2>err && test "$(wc -l <err)" -eq 1 && grep "wrong.sql: it is a SQLite database" err &&
	mkdir none && test_expect_code 1 ddb-migrate lint none 2>err && grep "no migrations in none" err &&
	(cd none && test_expect_code 1 ddb-migrate lint 2>err && grep "no directory migrations" err)
'

test_expect_success 'plan shows what a database would get' '
	ddb-route --data base -c "CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, age INT); INSERT INTO person (name) VALUES ('\''Ada Lovelace'\''), ('\''Alan Turing'\'')" &&
	ddb-migrate plan --data base --tsv - >out <<-EOF &&
	ALTER TABLE person RENAME COLUMN age TO years;
	ALTER TABLE person ADD COLUMN short TEXT;
	UPDATE person SET short = substr(name, 1, 3);
	CREATE INDEX person_short ON person (short);
	EOF
	cut -f 1-6,8 out >columns && cat out && cat >expected <<-EOF &&
	object	name	change	detail	rows_are	rows	old_clients
	column	person.years	rename	was age	shared	\\N	see age
	column	person.short	add	TEXT made of substr(name, 1, 3)	copied	2	do not see it
	index	person_short	add	ON person (short)	indexed	2	
	EOF
	test_cmp expected columns && test "$(cut -f 7 out | grep -cE "^[1-9][0-9]*\$")" -eq 2 && ddb-route --data base --no-header -c "SELECT count(*) FROM sqlite_schema" | grep -qx 1
'

test_expect_success 'plan refuses what cannot be served' '
	test_expect_code 65 ddb-migrate plan --data base migrations/0002-names.sql 2>err && cat err && grep "0002-names.sql:5:1: old clients cannot be served: person.name is NOT NULL" err &&
	echo "ALTER TABLE person ADD city TEXT NOT NULL" | test_expect_code 65 ddb-migrate plan --data base - 2>err && cat err && grep "stdin:1:1: person.city is NOT NULL, and 2 rows have no value" err &&
	test_expect_code 1 ddb-migrate plan --data nowhere migrations 2>err && grep "no database in nowhere" err && ! test -e nowhere
'

test_set_up 'a cluster' 'cluster_up -m 1 -n 1'

test_expect_success 'plan, with a table that the first file makes' '
	ddb-migrate plan --json >out && cat out && grep -q "\"name\":\"kind\"" out &&
	ddb-route -c "CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, age INT)" && rm migrations/0001-person.sql &&
	cat >>migrations/0002-names.sql <<-EOF
	-- migrate:down
	ALTER TABLE person ADD COLUMN name TEXT NOT NULL DEFAULT "";
	UPDATE person SET name = first || char(32) || last;
	ALTER TABLE person DROP COLUMN first;
	DROP INDEX person_last;
	ALTER TABLE person DROP COLUMN last;
	EOF
'

test_expect_success 'old clients see what the part down says' '
	ddb-migrate plan >out && cat out && grep "^column	person.name	drop	TEXT	shared	.*	see \"first\" || char(32) || \"last\"	" out
'

# A record as it is stored (proto/migration.hpp): order, files, started, done, who.
record() {
	sum=$(sha256sum <"$2" | cut -c 1-64)
	printf '\225\001\221\222\304%b%s\304\100%s\001\002\304\003ada' "$(printf '\\0%03o' ${#1})" "$1" "$sum" | ddb-oracle put --yes "migration/$1" -
}

test_expect_success 'what is recorded is left out, and must not change' '
	mkdir "done" && echo "CREATE TABLE a (x);" >done/01-a.sql && echo "CREATE TABLE c (x);" >done/03-c.sql && record 03-c done/03-c.sql &&
	ddb-migrate list >out && cat out && test "$(tail -n 1 out)" = "1	03-c	03-c	1970-01-01T00:00:00.001Z	1970-01-01T00:00:00.002Z	ada" &&
	test_expect_code 1 ddb-migrate list 04 2>err && grep "no migration 04" err &&
	ddb-migrate plan "done" >out 2>err && cat out err && grep "^table	a	add" out && ! grep "^table	c" out && grep "01-a comes before" err &&
	echo "CREATE TABLE c (y);" >done/03-c.sql && test_expect_code 65 ddb-migrate plan "done" 2>err && grep "done/03-c.sql: the file has changed since it was run" err
'

test_expect_success 'the examples of the page work' '
	sed -n "/^[.]Sh EXAMPLES/,/^[.]Sh SEE/s/^[.]Dl //p" "$top/man/ddb-migrate.1" | grep -vE "strict|start|advance|finish|run" >examples && test "$(wc -l <examples)" -ge 4 && cat examples &&
	sh -eu examples >out && cat out
'

test_done
