#!/bin/sh
# What a PostgreSQL client defines computes the same for every program that writes or copies it, and a missing library ends no gateway.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# holds COMMAND...: the database that it runs statements on computes as PostgreSQL does.
holds() {
	"$@" "INSERT INTO item (id, mail, price) VALUES (9, 'Ölaf', 30)" && "$@" "SELECT unit FROM item WHERE id = 9" | grep '^7\.50*$' &&
		! "$@" "INSERT INTO item (id, mail) VALUES (10, 'ölaf')" 2>err && grep -i unique err &&
		! "$@" "INSERT INTO item (id, price) VALUES (10, 8)" 2>err && grep -i check err &&
		"$@" "DELETE FROM item WHERE id = 9"
}
define() {
	answer "CREATE TABLE item (id int PRIMARY KEY, mail varchar(20), price numeric(10,2) CHECK (price / 4 <> 2),
			unit numeric(10,2) GENERATED ALWAYS AS (price / 4) STORED);
		CREATE UNIQUE INDEX item_mail ON item (lower(mail)); INSERT INTO item VALUES (1, 'Émil', 10)"
}

test_set_up 'a cluster' 'cluster_up && pg_up'

test_expect_success 'psql, ddb-route and an import' '
	define && holds answer && holds ddb-route -c &&
	printf "id,mail,price\n2,b,5\n" >item.csv && ddb-route import item.csv item && test "$(answer "SELECT unit FROM item WHERE id = 2")" = 1.25
'

test_expect_success 'psql shows the words of PostgreSQL' '
	sql -c "\\d item" >out && grep -F "lower(mail::text)" out && grep -F "price / 4" out && ! grep pg_ out
'

test_expect_success 'a dump and a backup' '
	ddb-dump | ddb-route --data dumped && holds ddb-route --data dumped -c &&
	ddb-backup full kept && ddb-backup restore --data restored kept && holds ddb-route --data restored -c
'

test_expect_success 'pg_dump' '
	answer "CREATE DATABASE second" && pg_dump --no-owner >dump.sql && ! grep "pg_[lns][out]" dump.sql && sql -d second -f dump.sql &&
	holds sql -At -d second -c
'

test_expect_success 'a migration' '
	mkdir migrations && echo "ALTER TABLE item ADD loud text CHECK (loud = upper(loud)); CREATE UNIQUE INDEX loud ON item (upper(mail));" >migrations/1.sql &&
	ddb-migrate start --finish --dialect postgresql && holds ddb-route -c &&
	! ddb-route -c "UPDATE item SET loud = '\''é'\''"
'

if command -v sqlite3 >/dev/null; then
	test_expect_success 'a program for SQLite' '
		sqlite3 app.db "CREATE TABLE t (a)" && ddb-sqlite adopt app.db && (PGDATABASE=app && define) &&
		holds ddb-sqlite run -- sqlite3 app.db
	'
else
	test_skip 'a program for SQLite' 'no sqlite3'
fi

without_libraries() {
	for statement in "SELECT 'a' < 'B' COLLATE \"sv-x-icu\"" "SELECT to_tsvector('english', 'cats')" "SELECT unaccent('é')" \
		"SELECT 'é'::ltree" "SELECT similarity('é', 'e')" "CREATE ROLE ada PASSWORD 'é'"; do
		! answer "$statement" 2>err && grep "install the package of lib" err || return 1
	done
	test "$(answer "SELECT 'É'::citext = 'é', count(*) > 0 FROM pg_collation")" = 't|t'
}

test_expect_success 'without ICU and the stemmer only the statements fail that need them' '
	mkdir lib && for file in $(/sbin/ldconfig -p | grep -o "lib\(icui18n\|stemmer\)\.so\.[0-9a-z]*"); do : >"lib/$file"; done &&
	(LD_LIBRARY_PATH=$PWD/lib && export LD_LIBRARY_PATH && pg_up bare --data bare && without_libraries)
'
test_done
