#!/bin/sh
# A client in SQLite's dialect can drop a type as a view. What needs the type then fails, and gives no wrong answer.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# database NAME FILE: both clients go on in a new database with these objects.
database() { sql -c "CREATE DATABASE $1" && PGDATABASE=$1 && sql -f "$2"; }
lite() { ddb-route --database "$PGDATABASE" --no-header -c "$1"; }
is() { answer "$1" | paste -sd ' ' - >got && echo "$2" >wanted && test_cmp wanted got; }
# fails SQLSTATE STATEMENT
fails() { ! sql --set=VERBOSITY=verbose -c "$2" 2>err && grep "ERROR: *$1" err; }

cat >types.sql <<-'END'
	CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
	CREATE TYPE pair AS (n int, m mood);
	CREATE DOMAIN feeling AS mood;
	CREATE TABLE log (what text);
	CREATE TABLE t (m mood);
	CREATE TABLE lists (ms mood[]);
	CREATE TABLE pairs (p pair);
	CREATE TABLE feelings (f feeling);
	CREATE VIEW glad AS SELECT count(*) FROM t WHERE m > 'sad';
	CREATE VIEW sorted AS SELECT max(m)::text FROM (VALUES ('ok'::mood), ('happy')) v (m);
	CREATE VIEW highest AS SELECT max(m)::text FROM t;
	CREATE TABLE asked (n int);
	CREATE FUNCTION ask() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM max(m) FROM t; RETURN new; END';
	CREATE TRIGGER tr AFTER INSERT ON asked EXECUTE FUNCTION ask();
	CREATE TABLE guarded (n int);
	ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
	CREATE POLICY p ON guarded USING (EXISTS (SELECT FROM t WHERE m <= 'sad'));
	CREATE TABLE ruled (n int);
	CREATE RULE r AS ON INSERT TO ruled DO ALSO DELETE FROM t WHERE m <= 'sad';
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (new.m); RETURN new; END';
	CREATE TRIGGER tr AFTER INSERT ON t FOR EACH ROW WHEN (new.m > 'sad') EXECUTE FUNCTION note();
	CREATE MATERIALIZED VIEW kept AS SELECT count(*) FROM log;
	INSERT INTO t VALUES ('sad'), ('ok');
END

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && pg_up'

test_expect_success 'a trigger fails while the type of a column is missing' '
	database types types.sql && lite "DROP VIEW mood" &&
	fails 42704 "INSERT INTO t VALUES ('\''happy'\'')" && grep "type \"mood\" does not exist, and column m of table t needs it" err &&
	! lite "INSERT INTO t VALUES ('\''happy'\'')" 2>err && grep "type \"mood\" does not exist" err &&
	test "$(lite "SELECT count(*) FROM t")" = 2 && is "TABLE log" ok
'

for statement in 'SELECT max(m) FROM t' "SELECT max(m) FROM t AS OF SYSTEM TIME '-1ms'" \
	'TABLE lists ORDER BY 1' 'TABLE pairs ORDER BY 1' 'TABLE feelings ORDER BY 1' \
	'TABLE glad' 'TABLE sorted' 'TABLE guarded' \
	'INSERT INTO ruled VALUES (1)' 'WITH d AS (DELETE FROM t RETURNING 1) SELECT 1' 'CREATE TABLE copy AS TABLE t ORDER BY 1' \
	'WITH q AS (TABLE t), d AS (DELETE FROM log WHERE false) TABLE q' 'WITH d AS (DELETE FROM log WHERE false) TABLE t' \
	'MERGE INTO t USING log ON true WHEN MATCHED THEN DELETE' 'COPY (TABLE t ORDER BY 1) TO STDOUT' "DO 'BEGIN PERFORM max(m) FROM t; END'"; do
	test_expect_success "so does $statement" 'fails 42704 "$statement"'
done

test_expect_success 'so does a function that a client in SQLite'\''s dialect fires' '
	! lite "INSERT INTO asked VALUES (1)" 2>err && grep "type \"mood\" does not exist" err
'

test_expect_success 'so does a view of a table that the role cannot see' '
	sql -c "CREATE ROLE reader" -c "GRANT SELECT ON highest TO reader" &&
	fails 42704 "SET ROLE reader; TABLE highest"
'

test_expect_success 'other tables stay usable' '
	is "WITH q AS (SELECT 1), d AS (DELETE FROM log WHERE false RETURNING 1) SELECT count(*) FROM d, q" 0 &&
	sql -c "REFRESH MATERIALIZED VIEW kept" && is "TABLE kept" 1 &&
	is "SELECT count(*) FROM log AS OF SYSTEM TIME '\''-1ms'\''" 1 && is "TABLE asked" ""
'

test_expect_success 'the rows can still be copied out, and dumped' '
	is "TABLE t" "sad ok" && is "COPY t TO STDOUT" "sad ok" && is "COPY ruled TO STDOUT" "" &&
	pg_dump --data-only --table=t >dump && grep -x sad dump
'

test_expect_success 'all works when the type is back' '
	head -n 1 types.sql | sql && sql -c "INSERT INTO t VALUES ('\''happy'\'')" &&
	is "TABLE log ORDER BY 1" "happy ok" && is "SELECT * FROM glad, sorted" "2|happy" && is "SELECT count(*) FROM pairs, guarded" 0
'

test_expect_success 'a table that was dropped with its type is read in the past' '
	sql -c "CREATE TYPE size AS ENUM ('\''s'\''); CREATE TABLE gone (s size); INSERT INTO gone VALUES ('\''s'\'')" &&
	before=$(ddb-oracle time --no-header | cut -f 2) && sql -c "DROP TABLE gone" -c "DROP TYPE size" &&
	is "SELECT * FROM gone AS OF SYSTEM TIME '\''$before'\''" s &&
	is "SELECT count(*) FROM gone AS OF SYSTEM TIME '\''$before'\''" 1
'

for order in 'type DESC, rowid' 'type, rowid' 'rowid DESC'; do
	test_expect_success "all objects can be dropped in the order of $order" '
		database "emptied_$(echo "$order" | tr -cd a-zA-Z | tr A-Z a-z)" types.sql &&
		lite "SELECT '\''DROP '\'' || type || '\'' ['\'' || name || '\''];'\'' FROM sqlite_schema
			WHERE type IN ('\''table'\'', '\''view'\'') ORDER BY $order" >drops &&
		grep -F "[kept\$query]" drops && lite "$(cat drops)" && test "$(lite "SELECT count(*) FROM sqlite_schema")" = 0
	'
done

test_done
