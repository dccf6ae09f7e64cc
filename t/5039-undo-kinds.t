#!/bin/sh
# Each object of ways-out/kinds.txt is dropped, each table truncated, and then their database: the commands of ddb-backup history bring back
# the same rows, definitions, rights and settings. The usual run takes a third of the tables and of their parts.
test_seconds=4200
test_computes=80
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v pg_dump >/dev/null || test_skip_all 'pg_dump is missing'
kinds=$top/t/ways-out/kinds.txt

main() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" "$@"
}
pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "${DDB_PG%/*}/shop" -c "$@"
}
sql() {
	ddb-route --database shop -c "$1"
}
roles() {
	main -c "$1"
}
make_kinds() {
	{ grep '^roles ' "$kinds" && grep -E '^(sql|pg) ' "$kinds"; } | while read -r dialect statements; do
		"$dialect" "$statements" </dev/null >/dev/null || return
	done
}

# Restored objects are the newest, so lines are sorted. Counters may be higher, so that no number is given twice. A constraint that is added
# again has another place in its table's stored text, so only pg_dump speaks for those tables, and for groups.
state() {
	pg_dump --create --inserts "${DDB_PG%/*}/shop" >dumped && ddb-dump --database shop >stored &&
		grep -Ev '^CREATE TABLE .*(REFERENCES|CHECK|DEFAULT)' stored >>dumped &&
		main -c "SELECT setrole, setconfig FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE datname = 'shop'" >>dumped &&
		grep -Ev 'restrict |setval|sqlite_sequence|key_sequences|PRAGMA group_tables' dumped | sort
}

# learn: writes the commands that history has gained into undo.sh.
learn() {
	mv commands known && ddb-backup incr --rate 0 saved && ddb-backup history saved --json >history.json &&
		jq -r 'select(.undo) | .from + " " + .undo' history.json >commands &&
		cut -d ' ' -f 1 known | grep -vFf - commands | cut -d ' ' -f 2- >undo.sh
}
undo() {
	learn && sh -e undo.sh >/dev/null
}

# is_undone STATEMENT
is_undone() {
	pg "$1" && undo && test -s undo.sh && state >actual && diff expected actual
}

# each_is_undone COUNT [THIRD]: of at least so many statements on the standard input. With 0, 1 or 2, the usual run takes that third.
each_is_undone() {
	cat >listed && test "$(wc -l <listed)" -ge "$1" && : >wrong || return
	awk -v third="$(test_size "${2-}" '')" 'third == "" || NR % 3 == third' listed >statements
	while read -r statement; do
		is_undone "$statement" </dev/null >said 2>&1 || { echo "== $statement" && cat undo.sh said && state >expected; } >>wrong
	done <statements
	test_cmp /dev/null wrong
}

# relations KINDS TEXT: the text, with each relation of these kinds for %s.
relations() {
	pg "SELECT format('$2', c.oid::regclass) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE position(relkind::text IN '$1') > 0 AND nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY c.oid"
}

test_set_up 'a database with every kind, and its backup' '
	cluster_up -n 1 -m 1 && main -c "CREATE DATABASE shop" && make_kinds && main -c "ALTER DATABASE shop OWNER TO keeper" \
		-c "ALTER DATABASE shop SET work_mem = 9000" -c "ALTER ROLE guest IN DATABASE shop SET lock_timeout = 8000" &&
	pg "INSERT INTO stock VALUES (20)" && : >commands && undo && state >expected
'

test_expect_success 'DROP TABLE ... CASCADE' 'relations rp "DROP TABLE %s CASCADE" | each_is_undone 45 0'
test_expect_success 'TRUNCATE ... CASCADE' 'relations rp "TRUNCATE %s CASCADE" | grep -v " pages " | each_is_undone 46 1'
test_expect_success 'a key that a strict client gave has not used up its sequence by returning' '
	is_undone "DROP TABLE badge CASCADE" && is_undone "TRUNCATE badge" &&
	test "$(pg "BEGIN; SET LOCAL ddb.strict = on; INSERT INTO badge DEFAULT VALUES RETURNING id < 900000; ROLLBACK")" = t
'
test_expect_success 'DROP VIEW ... CASCADE' '
	{ relations v "DROP VIEW %s CASCADE" && relations m "DROP MATERIALIZED VIEW %s CASCADE"; } | each_is_undone 7
'
cat >sale.sql <<'EOF'
CREATE TABLE sales (id serial, at numeric, maker int, note text, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE sales_low PARTITION OF sales (note DEFAULT 'low', CHECK (id > 0)) FOR VALUES FROM (2) TO (10);
CREATE TABLE sales_high PARTITION OF sales FOR VALUES FROM (10) TO (100);
CREATE TABLE sales_rest PARTITION OF sales DEFAULT;
CREATE UNIQUE INDEX ON sales_low (note); CREATE UNIQUE INDEX ON sales_rest (note); CREATE INDEX ON sales_rest (maker);
ALTER TABLE sales_low ADD FOREIGN KEY (maker) REFERENCES makers; ALTER TABLE sales_low ALTER maker SET NOT NULL;
ALTER TABLE sales_low OWNER TO keeper; GRANT SELECT, INSERT ON sales_low TO guest; COMMENT ON TABLE sales_low IS 'small ones';
ALTER TABLE sales_low ENABLE ROW LEVEL SECURITY; CREATE POLICY noted ON sales_low TO guest USING (note IS NOT NULL);
CREATE FUNCTION passed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER passes BEFORE INSERT ON sales FOR EACH ROW EXECUTE FUNCTION passed(); ALTER TABLE sales_low DISABLE TRIGGER passes;
CREATE VIEW low_sales AS SELECT id FROM sales_low;
INSERT INTO sales (at, maker, note) VALUES (2.5, 1, 'a'), (9, 1, 'b'), (10.0, 7, 'c'), (99, 7, 'c'), (100, 7, 'd'), (1, 7, 'e');
EOF

test_expect_success 'J41: a partition beside a default one returns with all that was its own' '
	pg "$(cat sale.sql)" && undo && state >expected &&
	for name in sales_low sales_high sales_rest sales; do echo "DROP TABLE $name CASCADE" && echo "TRUNCATE $name"; done | each_is_undone 8
'

# is_refused PATTERN: the last undo.
is_refused() {
	state >before && ! sh -e undo.sh 2>err && cat err && grep -q "$1" err && state | test_cmp before -
}

test_expect_success 'J41: it brings no rows of its siblings, and is refused where it does not fit' '
	pg "DELETE FROM sales WHERE at = 9; DROP TABLE sales_high" -c "INSERT INTO sales (at) VALUES (50)" && ! undo && is_refused "default partition has rows" &&
	pg "DELETE FROM sales WHERE at = 50; CREATE TABLE sales_mid PARTITION OF sales FOR VALUES FROM (50) TO (60)" && is_refused "would overlap" &&
	pg "DROP TABLE sales_mid; CREATE TABLE sales_high (n int)" && is_refused "no partition of table sales" &&
	pg "DROP TABLE sales_high; ALTER TABLE sales RENAME TO sold" && is_refused "table sales is called sold now" && pg "ALTER TABLE sold RENAME TO sales" &&
	sh undo.sh && test "$(pg "SELECT note FROM sales ORDER BY 1" | xargs)" = "a c c d e" && learn && state >expected
'

cat >parts.sql <<'EOF'
SELECT format('DROP INDEX %s', indexrelid::regclass) FROM pg_index WHERE indexrelid NOT IN (SELECT conindid FROM pg_constraint)
UNION ALL SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE NOT tgisinternal AND tgparentid = 0
UNION ALL SELECT format('DROP POLICY %I ON %s', polname, polrelid::regclass) FROM pg_policy
UNION ALL SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) FROM pg_constraint
	WHERE contype IN ('f', 'c', 'x') AND conrelid <> 0 AND conname <> 'sales_low_id_check' -- history lists no CHECK of one partition
UNION ALL SELECT format('DROP ROUTINE %s CASCADE', oid::regprocedure) FROM pg_proc WHERE pronamespace = 2200
ORDER BY 1
EOF
cat >others.sql <<'EOF'
DROP RULE keep ON echo
DROP SEQUENCE down CASCADE
DROP SCHEMA era CASCADE
DROP SCHEMA vault CASCADE
DROP TYPE debt CASCADE
ALTER TABLE tariff DROP CONSTRAINT tariff_terms_key
DROP TABLE spelt; DROP COLLATION caseless, swedish
DROP SCHEMA shop CASCADE; DROP TYPE mood, pair, span; DROP DOMAIN positive; DROP EXTENSION citext
EOF

test_expect_success 'indexes, triggers, policies, constraints and functions' 'pg "$(cat parts.sql)" | each_is_undone 30 2'
test_expect_success 'rules, sequences, schemas, types, collations and extensions' 'each_is_undone 8 <others.sql'

test_expect_success 'an index of documents in another table is refused' '
	pg "TRUNCATE pages" && ! undo && is_refused "no documents of its own" && state >expected
'

test_expect_success 'DROP DATABASE' '
	main -c "DROP DATABASE shop WITH (FORCE)" && undo && state >actual && test_cmp expected actual
'

# keyless NAME: a partitioned table without a primary key.
keyless() {
	pg "CREATE TABLE $1 (k int, v int) PARTITION BY LIST (k)" -c "CREATE TABLE ${1}1 PARTITION OF $1 FOR VALUES IN (1)" \
		-c "CREATE TABLE ${1}2 PARTITION OF $1 FOR VALUES IN (2)"
}
truncations() { # PARTITION
	learn && jq -r 'select(.event == "truncate") | .object' history.json | grep -cx "$1"
}

test_expect_success 'a partition is listed as truncated only if its rows went' '
	keyless kept && pg "INSERT INTO kept VALUES (1, 1), (2, 2)" &&
	pg "BEGIN; ALTER TABLE kept DETACH PARTITION kept1; ALTER TABLE kept ATTACH PARTITION kept1 FOR VALUES IN (1); COMMIT" &&
	pg "ALTER TABLE kept ALTER COLUMN v TYPE bigint" && test "$(truncations kept1)" = 0 &&
	pg "TRUNCATE kept1" && test "$(truncations kept1)" = 1
'

test_expect_success 'J19: another table of the same name without a key takes the saved rows only while it is empty' '
	keyless anew && pg "INSERT INTO anew VALUES (1, 1), (1, 2), (2, 3), (2, 4)" && learn && pg "DROP TABLE anew" &&
	keyless anew && pg "INSERT INTO anew VALUES (1, 5), (2, 6)" && learn && is_refused "not the one that was saved.*--as" &&
	pg "TRUNCATE anew" && sh -e undo.sh && test "$(pg "SELECT v FROM anew ORDER BY 1" | xargs)" = "1 2 3 4"
'

test_done
