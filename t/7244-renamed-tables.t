#!/bin/sh
# Triggers and rules keep their stored names when a client in SQLite's dialect renames their table.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# database NAME FILE: both clients go on in a new database with these objects.
database() { sql -c "CREATE DATABASE $1" && PGDATABASE=$1 && sql -f "$2"; }
lite() { ddb-route --database "$PGDATABASE" --no-header -c "$1"; }
is() { answer "$1" | paste -sd ' ' - >got && echo "$2" >wanted && test_cmp wanted got; }
# fails SQLSTATE STATEMENT
fails() { ! sql --set=VERBOSITY=verbose -c "$2" 2>err && grep "ERROR: *$1" err; }

cat >triggers.sql <<-'END'
	CREATE TABLE log (what text);
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (tg_name || tg_table_name); RETURN new; END';
END
cat >table.sql <<-'END'
	CREATE TABLE t (n int);
	CREATE TRIGGER tr AFTER INSERT OR TRUNCATE ON t EXECUTE FUNCTION note();
	CREATE RULE ru AS ON INSERT TO t DO ALSO INSERT INTO log VALUES ('ru' || new.n);
END
fire() { sql -c "DELETE FROM log; INSERT INTO t VALUES (1); INSERT INTO u VALUES (2)" && is 'TABLE log ORDER BY 1' "$1"; }

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && pg_up'

test_expect_success 'a new table takes the names of the triggers and rules of a renamed one' '
	database triggers triggers.sql && sql -f table.sql && lite "ALTER TABLE t RENAME TO u" && sql -f table.sql &&
	fire "ru1 ru2 trt tru" && fails 42710 "CREATE RULE ru AS ON DELETE TO u DO NOTHING" &&
	fails 42710 "CREATE RULE ru AS ON DELETE TO t DO NOTHING"
'

test_expect_success 'both dumps keep them apart' '
	pg_dump --no-owner >pg.sql && ddb-dump --database triggers >ddb.sql &&
	database by_pg pg.sql >/dev/null && fire "ru1 ru2 trt tru" &&
	database by_ddb /dev/null && ddb-route --database by_ddb <ddb.sql && fire "ru1 ru2 trt tru" &&
	sql -c "DELETE FROM log; TRUNCATE t" && is "TABLE log" trt &&
	sql -c "DROP RULE ru ON t; DROP TRIGGER tr ON t" && fire "ru2 tru"
'

test_expect_success 'each statement finds the rule or trigger of its own table' '
	PGDATABASE=triggers && sql -c "ALTER TABLE t RENAME n TO k" && sql -c "ALTER FUNCTION note RENAME TO noted" && fire "ru1 ru2 trt tru" &&
	sql -c "ALTER TABLE t RENAME TO x" -c "ALTER TABLE x RENAME TO t" && fire "ru1 ru2 trt tru" &&
	sql -c "DROP RULE ru ON t" && fire "ru2 trt tru" && fails 42704 "DROP RULE ru ON t" &&
	sql -c "CREATE OR REPLACE RULE ru AS ON INSERT TO t DO ALSO INSERT INTO log VALUES (7)" && fire "7 ru2 trt tru" &&
	sql -c "ALTER RULE ru ON t RENAME TO x" -c "ALTER RULE x ON t RENAME TO ru" && fire "7 ru2 trt tru" &&
	sql -c "DROP RULE ru ON u" && fire "7 trt tru"
'

test_expect_success 'a rule of a renamed table can be replaced and renamed' '
	database rules triggers.sql && sql -f table.sql && lite "ALTER TABLE t RENAME TO u" && sql -f table.sql &&
	sql -c "CREATE OR REPLACE RULE ru AS ON INSERT TO u DO ALSO INSERT INTO log VALUES (7)" && fire "7 ru1 trt tru" &&
	lite "ALTER TABLE u RENAME TO v" && sql -c "ALTER RULE ru ON v RENAME TO other" &&
	is "SELECT tablename, rulename FROM pg_rules ORDER BY 1" "t|ru v|other"
'

test_done
