#!/bin/sh
# Tenants: what the audit logs say about databases, settings and programs with keys (SE12), who sees which sizes, and an owner's dump.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# audited KIND OBJECT OUTCOME DATABASE
audited() {
	grep "kind=\"$1\" object=\"$2\" outcome=$3 database=\"$4\"\$" audit.log
}
# as USER DATABASE SQL
as() {
	PGUSER=$1 PGDATABASE=$2 answer "$3"
}

test_set_up 'a gateway that audits' '
	cluster_up -n 1 -m 1 -t 1 && rpc=127.0.0.1:$((cluster_base + 50)) && pg_up gate --audit audit.log --listen "$rpc" &&
	answer "CREATE ROLE boss SUPERUSER LOGIN; CREATE ROLE ada LOGIN; CREATE ROLE eve LOGIN; CREATE ROLE watch LOGIN IN ROLE pg_read_all_stats" &&
	PGUSER=boss && answer "CREATE DATABASE payroll OWNER ada" &&
	as ada payroll "CREATE TABLE salary (id serial PRIMARY KEY, n int); INSERT INTO salary (n) SELECT generate_series(1, 500)" &&
	as boss payroll "ALTER TABLE salary SET (audit = true)"
'

test_expect_success 'each statement names its database' '
	as ada payroll "SELECT count(*) FROM salary" && audited SELECT salary ok payroll &&
	ddb-route -r "$rpc" -U ada --database payroll -c "DELETE FROM salary WHERE id = 0" && audited DELETE salary ok payroll
'

test_expect_success 'a client that names its database with -d is warned' '
	ddb-route -r "$rpc" -U ada -d payroll -c "SELECT 1" 2>err && grep "no effect with -r.*--database" err && test ! -e payroll
'

test_expect_success 'creation, copies, gifts and removal of databases are recorded, also if they are refused' '
	audited "CREATE DATABASE" payroll ok ddb && answer "CREATE DATABASE leaked TEMPLATE payroll" && audited "CREATE DATABASE" leaked ok ddb &&
	audited "COPY DATABASE" payroll ok ddb && answer "ALTER DATABASE leaked OWNER TO eve" && audited "ALTER DATABASE" leaked ok ddb &&
	! as eve ddb "DROP DATABASE payroll" && grep "role=\"eve\" .* kind=\"DROP DATABASE\" object=\"payroll\" outcome=[^o]" audit.log &&
	answer "ALTER DATABASE leaked RENAME TO kept" && audited "RENAME DATABASE" leaked ok ddb && audited "ALTER DATABASE" kept ok ddb &&
	answer "DROP DATABASE kept" && audited "DROP DATABASE" kept ok ddb
'

test_expect_success 'settings are recorded by their names, without their values' '
	answer "ALTER ROLE eve SET app.token = sesame" && audited "ALTER ROLE SET app.token" eve ok ddb &&
	answer "ALTER ROLE eve IN DATABASE payroll RESET ALL" && audited "ALTER ROLE IN DATABASE payroll RESET all" eve ok ddb &&
	answer "ALTER DATABASE payroll SET app.token = sesame" && audited "ALTER DATABASE SET app.token" payroll ok ddb && ! grep sesame audit.log
'

test_expect_success 'a name adds no line and no field' '
	lines=$(wc -l <audit.log) && ! as eve "$(printf "x\" outcome=ok\nforged")" "DROP DATABASE payroll" &&
	! grep ^forged audit.log && ! tail -n "+$((lines + 1))" audit.log | grep "\"x\" outcome"
'

test_expect_success 'DDB_AUDIT records what programs do with a key of their own, without their arguments' '
	DDB_AUDIT=own.log ddb-route --database payroll -c "SELECT count(*) FROM salary WHERE n = 4711; CREATE TABLE note (t)" &&
	grep "command program=ddb-route pid=[0-9]* uid=$(id -u) key=none name=ddb-route$" own.log && ! grep "n = 4711" own.log &&
	grep "statement program=ddb-route .* kind=\"SELECT\" object=\"salary\" outcome=ok database=\"payroll\"$" own.log &&
	grep "kind=\"CREATE TABLE\" object=\"note\" outcome=ok" own.log &&
	DDB_AUDIT=own.log ddb-status versions && grep "command program=ddb-status .* name=versions$" own.log &&
	DDB_AUDIT=missing/own.log ddb-route -c "SELECT 1" 2>err && grep "nothing is audited.*DDB_AUDIT" err && test "$(wc -l <err)" = 1
'

test_expect_success 'the size of a database takes CONNECT, and that of the tablespace has no other database in it' '
	size="SELECT pg_database_size('\''payroll'\'') > 5000" && all="SELECT pg_tablespace_size('\''pg_default'\'') > 5000" &&
	test "$(as eve ddb "$size")" = t && answer "REVOKE CONNECT ON DATABASE payroll FROM PUBLIC" &&
	! as eve ddb "$size" 2>err && grep "permission denied for database payroll" err &&
	! as eve ddb "SELECT pg_database_size(oid) FROM pg_database" && test "$(as eve ddb "$all")" = f &&
	as eve ddb "\\l+" | grep "^payroll|.*No Access" &&
	test "$(as ada ddb "$size") $(as ada payroll "$size") $(as watch ddb "$size") $(as watch ddb "$all") $(answer "$all")" = "t t t t t"
'

test_expect_success 'an owner dumps its database' '
	answer "CREATE DATABASE shop OWNER eve" &&
	ddb-route -r "$rpc" -U eve --database shop -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO item VALUES (1, 77)" &&
	ddb-dump -r "$rpc" -U eve --database shop >dump && grep 77 dump && test "$(tail -n 1 dump)" = "COMMIT;" &&
	ddb-route -r "$rpc" -U eve --database shop -c "CREATE TABLE sale (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO sale VALUES (9)" &&
	ddb-dump -r "$rpc" -U eve --database shop >dump && grep "sqlite_sequence VALUES(.sale.," dump && test "$(tail -n 1 dump)" = "COMMIT;"
'

test_done
