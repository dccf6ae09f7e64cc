#!/bin/sh
# CREATE DATABASE: what a test run empties is its own.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
command -v psql >/dev/null || test_skip_all "psql is missing"
unset PGDATABASE PGHOST PGPORT PGOPTIONS PGSERVICE
export PGUSER=app

# ask DATABASE SQL [GATEWAY]
ask() {
	test -s "port-${3:-1}" && psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(cat "port-${3:-1}")" -d "$1" -c "$2"
}

serve() {
	test_start "gateway-$1" ddb-route --pg 127.0.0.1:0 --log "log-$1" && test_within 30 grep -q "serves PostgreSQL clients on" "log-$1" &&
		sed -n 's/.*serves PostgreSQL clients on .*://p' "log-$1" >"port-$1"
}

test_set_up 'two gateways' 'cluster_up && serve 1 && serve 2'

test_expect_success 'an application with its rows, under a name that nobody has created' '
	ask shop "CREATE TABLE item (id SERIAL PRIMARY KEY, name TEXT UNIQUE); INSERT INTO item (name) VALUES ('\''tea'\''), ('\''milk'\'')" 2>notices && test_cmp /dev/null notices
'

test_expect_success 'a test run creates a database, fills and empties it, and drops it; the rows of the application stay' '
	ask postgres "CREATE DATABASE \"test_shop\" WITH ENCODING = '\''UTF8'\'' TEMPLATE template0" &&
	ask test_shop "CREATE TABLE item (id SERIAL PRIMARY KEY, name TEXT UNIQUE); INSERT INTO item (name) VALUES ('\''tea'\'')" 2 &&
	test "$(ask test_shop "SELECT id, name FROM item")" = "1|tea" &&
	ask test_shop "TRUNCATE item RESTART IDENTITY CASCADE" &&
	test "$(ask test_shop "SELECT count(*), current_database() FROM item" 2)" = "0|test_shop" &&
	test "$(ask shop "SELECT count(*) FROM item" 2)" = 2 &&
	ask postgres "DROP DATABASE test_shop" 2 && test "$(ask shop "SELECT count(*) FROM item")" = 2
'

test_expect_success 'a dropped one does not exist: nobody gets another for it' '
	test_expect_code 2 ask test_shop "TRUNCATE item" 2>err && grep "database \"test_shop\" does not exist" err &&
	ask postgres "DROP DATABASE IF EXISTS test_shop" 2>err && grep "does not exist, skipping" err &&
	ask postgres "CREATE DATABASE test_shop" && test "$(ask test_shop "SELECT count(*) FROM pg_class WHERE relname = '\''item'\''")" = 0
'

test_expect_success 'what rows are reached by is neither created anew nor dropped' '
	test_expect_code 1 ask postgres "CREATE DATABASE shop" 2>err && grep "database \"shop\" already exists" err &&
	test_expect_code 1 ask postgres "DROP DATABASE shop" 2>err && grep "main database" err &&
	ask club "SELECT count(*) FROM item" 2>notices && grep "\"club\" was never created" notices && ask club "SELECT 1" 2>notices && test_cmp /dev/null notices &&
	test "$(ask postgres "SELECT 1 FROM pg_database WHERE datname = '\''shop'\''")" = 1 && test "$(ask shop "SELECT count(*) FROM item")" = 2
'

test_expect_success 'a second alias is a warning and an event; a strict cluster refuses it, and keeps its old names' '
	ask shpo "SELECT 1" 2>notices && grep "^WARNING.*shpo" notices && cluster_report ddb-status events | grep "database_alias.*shpo" &&
	ddb-oracle del --yes databases/name/shpo && test_expect_code 77 ddb-oracle put config/strict yes && ddb-up --strict "$cluster" &&
	for name in shpo "dbname=shpo options=-cddb.strict=off"; do
		test_expect_code 2 ask "$name" "TRUNCATE item" 2>err && grep "\"shpo\" does not exist" err || return
	done &&
	test "$(ask shop "SHOW ddb.strict") $(ask "dbname=shop options=-cddb.strict=off" "SHOW ddb.strict")" = "on off" &&
	test "$(ask ddb "SELECT count(*) FROM item" 2>&1)" = 2 && ddb-oracle put config/strict off
'

test_expect_success 'the shell and dumps work in a database by its name' '
	ask postgres "CREATE DATABASE moved" && sqlite3 old.db "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO item VALUES (7, '\''cup'\'')" &&
	sqlite3 old.db .dump | ddb-route --database moved && test "$(ask moved "SELECT id, name FROM item")" = "7|cup" &&
	ddb-dump --database moved | sqlite3 new.db && test "$(sqlite3 new.db "SELECT * FROM item")" = "7|cup" &&
	ddb-dump | grep -c milk && test_expect_code 1 ddb-dump --database nobodys 2>err && grep "there is no database nobodys" err
'

test_expect_success 'refused: within a transaction, the open one, one that others have open' '
	test_expect_code 1 ask postgres "BEGIN; CREATE DATABASE a" 2>err && grep "cannot run inside a transaction block" err &&
	test_expect_code 1 ask test_shop "DROP DATABASE test_shop" 2>err && grep "currently open" err &&
	test_start user psql -X -h 127.0.0.1 -p "$(cat port-2)" -d test_shop -c "SELECT 1" -c "\\! touch open; while [ -e open ]; do sleep 0.5; done" &&
	test_within 30 test -e open &&
	test_expect_code 1 ask postgres "DROP DATABASE test_shop" 2>err && grep "being accessed by other users" err &&
	rm open && wait "$(cat user.pid)" && rm user.pid && ask postgres "DROP DATABASE test_shop"
'

test_expect_success 'TEMPLATE copies one moment of a database that is being written' '
	ask postgres "CREATE DATABASE \"Bank\"" && ask Bank "CREATE TABLE account (id serial PRIMARY KEY, sum int, pad text); CREATE INDEX ON account (sum);
		INSERT INTO account (sum, pad) SELECT 0, repeat(md5(i::text), 30) FROM generate_series(1, 1000) i" &&
	{ until test -e copied; do ask Bank "UPDATE account SET sum = sum + sign(id - 2) WHERE id IN (1, 1000)" 2 || break; done & } &&
	{ ask Bank "CREATE DATABASE twin TEMPLATE \"Bank\""; : >copied; } && wait $! &&
	test "$(ask twin "SELECT count(*), sum(sum) FROM account" 2)" = "1000|0" && test "$(ddb-route --database twin --no-header -c "PRAGMA integrity_check")" = ok &&
	test "$(ask twin "INSERT INTO account DEFAULT VALUES RETURNING id > 1000")" = t && test "$(ask Bank "SELECT count(*) FROM account")" = 1000
'

test_expect_success 'a copy that fails leaves nothing, and the next one clears what a killed gateway has left' '
	test_expect_code 1 ask postgres "CREATE DATABASE a TEMPLATE bank" 2>err && grep "template database \"bank\" does not exist" err &&
	test_expect_code 1 ask postgres "CREATE DATABASE twin TEMPLATE shop" 2>err && grep "already exists" err &&
	(export PGOPTIONS="-c statement_timeout=1" && test_expect_code 1 ask postgres "CREATE DATABASE a TEMPLATE twin" 2>err) && grep "statement timeout" err &&
	ask postgres "SELECT datname FROM pg_database" >names && ! grep -w ^a names && ask postgres "CREATE DATABASE \"a (unfinished copy)\"" &&
	ask postgres "CREATE DATABASE a TEMPLATE shop" && test "$(ask a "SELECT count(*) FROM item")" = 2 &&
	ask postgres "SELECT datname FROM pg_database" >names && ! grep unfinished names
'

test_expect_success 'so do clients of a gateway, and an unknown name changes nothing' '
	test_start rpc ddb-route --listen 127.0.0.1:0 --log log-rpc && test_within 30 grep -q "serves on" log-rpc &&
	DDB_RPC=127.0.0.1:$(sed -n "s/.*serves on .*://p" log-rpc) && export DDB_RPC &&
	test "$(ddb-route -r "$DDB_RPC" --database moved --no-header -c "SELECT name FROM item")" = cup &&
	echo "INSERT INTO item (name) VALUES (:n)" >insert.sql && ddb-bench sql --database moved -n 5 insert.sql &&
	test "$(ask moved "SELECT count(*) FROM item")" = 6 &&
	test_expect_code 1 ddb-route -r "$DDB_RPC" --database nobodys -c "DELETE FROM item" 2>err && grep "there is no database nobodys" err &&
	test_expect_code 1 ddb-bench sql --database nobodys -n 5 insert.sql 2>err && grep "there is no database nobodys" err &&
	test "$(ask shop "SELECT count(*) FROM item")" = 2
'

test_expect_success 'sessions begin as ALTER DATABASE and ALTER ROLE say, through each gateway' '
	ask postgres "CREATE DATABASE set_up" && ask postgres "ALTER DATABASE set_up SET search_path TO app, public; ALTER ROLE app SET timezone TO '\''Asia/Tokyo'\''" &&
	test "$(ask set_up "SHOW search_path" 2)" = "app, public" && test "$(ask set_up "SHOW timezone" 2)" = Asia/Tokyo &&
	test "$(ask shop "SHOW search_path" 2)" = "\"\$user\", public" && test "$(PGOPTIONS="-c timezone=UTC" ask set_up "SHOW timezone")" = UTC &&
	ask postgres "ALTER ROLE app RESET ALL" 2 && test "$(ask set_up "SHOW timezone")" != Asia/Tokyo &&
	test_expect_code 1 ask postgres "ALTER DATABASE nowhere SET timezone TO '\''UTC'\''" 2>err && grep "database \"nowhere\" does not exist" err
'

test_expect_success 'whoever owns a database works in it' '
	ask postgres "CREATE USER boss SUPERUSER PASSWORD '\''b'\''; CREATE USER ada PASSWORD '\''a'\''; CREATE USER bob PASSWORD '\''a'\''" &&
	PGUSER=boss PGPASSWORD=b && export PGUSER PGPASSWORD && ask postgres "CREATE DATABASE hers WITH OWNER = ada" && ask postgres "CREATE DATABASE his" &&
	ask postgres "ALTER DATABASE his OWNER TO bob" && test_expect_code 1 ask his "ALTER DATABASE shop OWNER TO bob" 2>err && grep "main database" err &&
	ask shop "ALTER DATABASE shop OWNER TO bob; ALTER DATABASE his SET timezone TO '\''Asia/Tokyo'\''" &&
	PGUSER=ada PGPASSWORD=a && ask hers "CREATE TABLE t (a int); ALTER DATABASE hers SET timezone TO '\''UTC'\''" &&
	test_expect_code 1 ask his "CREATE TABLE t (a int)" 2>err && grep "permission denied" err &&
	test_expect_code 1 ask his "ALTER DATABASE his SET timezone TO '\''UTC'\''" 2>err && grep "must be owner" err &&
	PGUSER=bob && ask his "CREATE TABLE t (a int)" && ask shop "CREATE TABLE bobs (a int)" && test "$(ask his "SHOW timezone")" = Asia/Tokyo &&
	PGUSER=boss PGPASSWORD=b && ask postgres "CREATE ROLE cyd; ALTER ROLE cyd SET timezone TO '\''UTC'\''" &&
	test "$(ask postgres "SELECT rolname FROM pg_db_role_setting JOIN pg_roles r ON r.oid = setrole")" = cyd &&
	ask postgres "DROP ROLE IF EXISTS cyd, nobody; CREATE ROLE cyd" && test -z "$(ask postgres "SELECT setconfig FROM pg_db_role_setting WHERE setrole <> 0")" &&
	ask postgres "DROP DATABASE his" && ask postgres "CREATE DATABASE his" && test "$(ask his "SHOW timezone")" != Asia/Tokyo
'

test_done
