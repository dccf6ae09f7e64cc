#!/bin/sh
# A restored database takes the place of a live one: its settings, RENAME TO and DROP ... WITH (FORCE) across gateways (DB5, DB6).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'psql is missing'

# ask GATEWAY DATABASE SQL [OPTION...]
ask() {
	ask_port=$(cat "port-$1") ask_database=$2 ask_sql=$3 && shift 3 &&
		psql -XAtq -v ON_ERROR_STOP=1 -v VERBOSITY=verbose -h 127.0.0.1 -p "$ask_port" -d "$ask_database" -U boss -c "$ask_sql" "$@"
}
# refuses PATTERN DATABASE SQL [OPTION...]
refuses() {
	refused_with=$1 && shift && ! ask 1 "$@" 2>err && cat err && grep -q "$refused_with" err
}
serve() {
	test_start "gateway-$1" ddb-route --pg 127.0.0.1:0 --log "log-$1" && test_within 30 grep -q 'serves PostgreSQL clients on' "log-$1" &&
		sed -n 's/.*serves PostgreSQL clients on .*://p' "log-$1" >"port-$1"
}
# settings DATABASE: as role app sees them.
settings() {
	ask 2 "$1" "SELECT current_setting('timezone'), current_setting('lock_timeout')" -U app
}
# sit ROLE DATABASE: a session at the second gateway that connects again whenever it is ended, as a pool does.
sit() {
	test_start sitter sh -c "while [ ! -e leave ]; do psql -X -h 127.0.0.1 -p $(cat port-2) -d $2 -U $1 -c 'SELECT pg_sleep(600)'; sleep 0.1; done" &&
		test_within 60 is_sitting "$2"
}
is_sitting() {
	test "$(ask 1 ddb "SELECT count(*) FROM pg_stat_activity WHERE datname = '$1' AND state = 'active'")" = 1
}
leave() {
	touch leave && wait "$(cat sitter.pid)" && rm sitter.pid leave
}
# undo EVENT: by the newest such row of the history.
undo() {
	ddb-backup incr --rate 0 saved && ddb-backup history saved --json >history.json &&
		jq -r --arg event "$1" 'select(.event == $event) | .undo' history.json | head -n 1 >undo.sh && cat undo.sh && test -s undo.sh && sh undo.sh
}

cat >shop.sql <<'EOF'
CREATE ROLE app LOGIN; CREATE ROLE tenant LOGIN;
CREATE DATABASE shop OWNER tenant;
ALTER DATABASE shop SET timezone = 'Asia/Tokyo';
ALTER ROLE app IN DATABASE shop SET lock_timeout = '7s';
\c shop
CREATE TABLE item (id int PRIMARY KEY); INSERT INTO item VALUES (1); GRANT SELECT ON item TO app;
CREATE TABLE note (n int); CREATE INDEX by_n ON note (n); INSERT INTO note VALUES (5);
EOF

test_set_up 'two gateways, a tenant, and a backup' '
	cluster_up -n 1 -m 1 && serve 1 && serve 2 && ask 1 ddb "CREATE ROLE boss LOGIN SUPERUSER" -f shop.sql && ddb-backup incr --rate 0 saved
'

test_expect_success 'a restored database has its settings under any name, and keeps those that it had' '
	ask 1 shop "DELETE FROM item" && ddb-backup restore saved --database shop --as shop_then --json >out && test "$(jq .tables out)" = 2 &&
	test "$(settings shop_then)" = "Asia/Tokyo|7s" &&
	ask 1 ddb "CREATE DATABASE prepared" -c "ALTER DATABASE prepared SET timezone = '\''Europe/Oslo'\''" &&
	ddb-backup restore saved --database shop --as prepared && test "$(settings prepared)" = "Europe/Oslo|7s"
'

test_expect_success 'RENAME refuses as PostgreSQL does, and within a transaction' '
	refuses 3D000 ddb "ALTER DATABASE nobodys RENAME TO x" && refuses 42P04 ddb "ALTER DATABASE shop RENAME TO shop_then" &&
	refuses 42P04 shop "ALTER DATABASE shop_then RENAME TO ddb" && refuses "current database" shop "ALTER DATABASE shop RENAME TO x" &&
	refuses "main database" shop "ALTER DATABASE ddb RENAME TO x" && refuses 25001 ddb "BEGIN; ALTER DATABASE shop RENAME TO x" &&
	refuses "42501.*must be owner" ddb "ALTER DATABASE shop RENAME TO x" -U app &&
	refuses "42501.*rename database" ddb "ALTER DATABASE shop RENAME TO x" -U tenant &&
	sit app shop && refuses 55006 ddb "ALTER DATABASE shop RENAME TO x" && test "$(settings shop)" = "Asia/Tokyo|7s"
'

test_expect_success 'FORCE ends no session unless the role may end all, and then admits clients again' '
	refuses "42501.*being terminated" ddb "DROP DATABASE shop WITH (FORCE)" -U tenant && ! grep terminating sitter.err &&
	test "$(settings shop)" = "Asia/Tokyo|7s"
'

test_expect_success 'DB5: FORCE ends the sessions of another gateway, and those that come again' '
	ask 1 ddb "GRANT pg_signal_backend TO tenant" && ask 1 ddb "DROP DATABASE shop WITH (FORCE)" -U tenant && leave &&
	grep "terminating connection" sitter.err && refuses "does not exist" shop "SELECT 1" && ask 1 ddb "DROP DATABASE IF EXISTS shop WITH (FORCE)" &&
	test -z "$(ddb-oracle get --prefix dropping/ --no-header)"
'

test_expect_success 'DB6: the copy takes the name with its rows, rights and settings, and the old name means nothing' '
	ask 1 ddb "ALTER ROLE tenant CREATEDB" && settings shop_then && ask 1 ddb "ALTER DATABASE shop_then RENAME TO shop" -U tenant &&
	test "$(ask 2 shop "SELECT id, current_database() FROM item" -U app) $(settings shop)" = "1|shop Asia/Tokyo|7s" &&
	! settings shop_then && ! ddb-route --database shop_then -c "SELECT 1" &&
	ask 1 ddb "CREATE DATABASE shop_then" && test "$(settings shop_then)" = "$(settings ddb)"
'

test_expect_success 'history undoes a loss in the database that had it, whatever that is called now' '
	ask 1 shop "DROP INDEX by_n" -c "DROP TABLE item" && ask 1 ddb "ALTER DATABASE shop RENAME TO former" -c "ALTER DATABASE shop_then RENAME TO shop" &&
	undo "drop table" && undo "drop index" && test "$(ask 1 former "SELECT id FROM item" -U app)" = 1 && ask 1 former "DROP INDEX by_n" &&
	refuses 42P01 shop "TABLE item" && test_expect_code 64 ddb-backup restore saved --database former --into shop
'

test_expect_success 'a feed does not take another database for the one that had its name' '
	ddb-changes --database former --once --cursor cursor && ask 1 ddb "ALTER DATABASE former RENAME TO first" -c "ALTER DATABASE shop RENAME TO former" &&
	! ddb-changes --database former --once --cursor cursor && ask 1 first "INSERT INTO item VALUES (2)" &&
	test "$(ddb-changes --database first --once --cursor cursor | jq -r "select(.op == \"insert\") | .table")" = item
'

test_expect_success 'a restore warns before it fills a database to its size limit' '
	ask 1 first "CREATE TABLE wide (id int PRIMARY KEY, v text); INSERT INTO wide SELECT g, repeat(md5(g::text), 10) FROM generate_series(1, 4000) g" &&
	ask 1 ddb "ALTER DATABASE first SET ddb.size_limit = '\''2MB'\''" && ddb-backup incr --rate 0 saved &&
	ddb-backup restore saved --database first -t wide --as wide_then 2>err && test "$(grep -c "warning: .*first.*size limit of 2MB" err)" = 1 &&
	ask 1 ddb "ALTER DATABASE first SET ddb.size_limit = '\''20MB'\''" && ddb-backup restore saved --database first -t wide --as wide_too 2>err &&
	test_cmp /dev/null err && ask 1 first "DROP TABLE wide_then, wide_too; TRUNCATE wide" &&
	ask 1 ddb "ALTER DATABASE first SET ddb.size_limit = '\''1MB'\''" &&
	ddb-backup restore saved --database first -t wide --missing 2>err && grep "size limit of 1MB" err
'

test_done
