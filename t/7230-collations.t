#!/bin/sh
# Databases with a locale: their keys, their copies, and a gateway with another version of ICU (SV5).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
command -v psql >/dev/null || test_skip_all "psql is missing"
unset PGDATABASE PGHOST PGPORT PGOPTIONS PGSERVICE
export PGUSER=app

# at DATABASE [GATEWAY]
at() { echo "postgresql://127.0.0.1:$(cat "port-${2:-own}")/$1"; }

# ask DATABASE SQL [GATEWAY]: ^ stands for a single quote.
ask() { test -s "port-${3:-own}" && psql -XAtq -v ON_ERROR_STOP=1 "$(at "$1" "${3:-}")" -c "$(echo "$2" | tr ^ "'")"; }

# serve GATEWAY VERSION
serve() {
	test_start "$1" env "DDB_TEST_COLLATION_SUFFIX=$2" ddb-route --pg 127.0.0.1:0 --log "log-$1" &&
		test_within 30 grep -q "serves PostgreSQL clients on" "log-$1" &&
		sed -n 's/.*serves PostgreSQL clients on .*://p' "log-$1" >"port-$1"
}

# is_english DATABASE [GATEWAY]
is_english() {
	test "$(ask "$1" "SELECT name FROM fruit WHERE name < ^d^ ORDER BY name" "${2:-}" | xargs)" = "apple Banana cherry"
}

test_set_up 'a database in English' '
	cluster_up && serve own "" && ask main "CREATE DATABASE en LOCALE_PROVIDER icu ICU_LOCALE ^en-US^ LOCALE ^C^" &&
	ask en "CREATE COLLATION digits (provider = icu, locale = ^en-u-kn^); CREATE TABLE fruit (name text PRIMARY KEY, code text);
		CREATE INDEX by_code ON fruit (code COLLATE digits); CREATE TABLE sale (name text REFERENCES fruit);
		INSERT INTO fruit VALUES (^Plum^, ^10^), (^apple^, ^9^), (^cherry^, NULL), (^Banana^, NULL)" && is_english en
'

test_expect_success 'each kind of locale has its order and its case' '
	sorts() {
		ask main "CREATE DATABASE $1 $2" &&
			test "$(ask "$1" "SELECT upper(string_agg(w, ^,^ ORDER BY w)) FROM unnest(^{ab,_z,ä,Cß}^::text[]) w")" = "$3"
	} &&
	sorts plain "LOCALE ^C.UTF-8^" Cß,_Z,AB,Ä && sorts ascii "LOCALE ^C^" Cß,_Z,AB,ä &&
	sorts german "LOCALE ^de_DE.UTF-8^" Ä,AB,Cß,_Z && sorts swedish "LOCALE_PROVIDER icu LOCALE sv" _Z,AB,CSS,Ä &&
	test "$(ask german "SHOW lc_collate")" = de_DE.UTF-8
'

test_expect_success 'the key serves equality, ranges and order' '
	ask en "EXPLAIN SELECT * FROM fruit WHERE name IN (^a^, ^b^)" | grep "name IN" &&
	ask en "EXPLAIN SELECT * FROM fruit WHERE name > ^b^ ORDER BY name DESC LIMIT 2" | grep "name>.* down"
'

test_expect_success 'a template, a dump and pg_dump keep the locale' '
	ask main "CREATE DATABASE copied TEMPLATE en" && is_english copied &&
	test_expect_code 1 ask main "CREATE DATABASE other TEMPLATE en LOCALE ^sv_SE^" 2>err && grep incompatible err &&
	ddb-dump --database en >dump && ddb-route --database plain <dump && is_english plain &&
	pg_dump --create "$(at en)" | sed "s/\ben\b\([^-]\|$\)/loaded\1/" >dumped && grep "code COLLATE public.digits" dumped &&
	psql -Xq -v ON_ERROR_STOP=1 "$(at main)" <dumped && is_english loaded
'

test_expect_success 'only a database without tables gets another locale' '
	locale="CREATE COLLATION pg_catalog.\"default\" (provider = icu, locale = sv)" &&
	test_expect_code 1 ask en "$locale" 2>err && grep "has tables" err &&
	ask ascii "$locale" && ask ascii "DROP SCHEMA public CASCADE; CREATE SCHEMA public" &&
	test "$(ask ascii "SELECT ^a^ < ^B^")" = t
'

# Batches only scan, so forced ones would answer what is refused here.
test_expect_success 'SV5: another version only scans a table, until it has rebuilt it' '
	export PGOPTIONS="-c ddb.batches=off" &&
	serve newer .1 && test "$(ask en "SELECT count(*) FROM fruit" newer)" = 4 &&
	for statement in "SELECT * FROM fruit WHERE name = ^Plum^" "SELECT min(name) FROM fruit" "INSERT INTO fruit VALUES (^fig^)" \
		"DELETE FROM fruit WHERE name = ^Plum^" "INSERT INTO sale VALUES (^Plum^)"; do
		test_expect_code 1 ask en "$statement" newer 2>err && grep "table fruit was built with collation version" err || return
	done &&
	ask en "ALTER DATABASE en REFRESH COLLATION VERSION" newer && is_english en newer &&
	ask en "INSERT INTO sale VALUES (^Plum^)" newer &&
	test_within 30 test_expect_code 1 ask en "SELECT * FROM fruit WHERE name = ^Plum^" &&
	ask en "REINDEX TABLE fruit" && is_english en
'

test_done
