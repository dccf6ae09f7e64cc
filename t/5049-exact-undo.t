#!/bin/sh
# J43: after later changes, a command of ddb-backup history still gives the earlier state, or fails and says why.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v pg_dump >/dev/null || test_skip_all 'pg_dump is missing'

pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "${DDB_PG%/*}/$database" -c "$@"
}
state() {
	pg_dump --inserts "${DDB_PG%/*}/$database" >dumped && grep -Ev 'restrict |setval' dumped | sort
}

# given STATEMENTS: in a new database, whose state is expected from then on.
given() {
	cases=$((cases + 1)) && database=case$cases && psql -Xq "$DDB_PG" -c "CREATE DATABASE $database" && pg "$1" && state >expected
}
cases=0

# undo [EVENT]: runs the commands for the present database from the top, or the oldest one for this event.
undo() {
	ddb-backup incr --rate 0 saved && ddb-backup history saved --json >history.json &&
		jq -rs --arg database "$database" --arg event "${1-}" 'map(select(.database == $database)) |
			if $event == "" then . else map(select(.event == $event)) | .[-1:] end | .[].undo' history.json >undo.sh &&
		cat undo.sh && test -s undo.sh && sh -e undo.sh
}
is_undone() {
	undo "$@" && state >actual && test_cmp expected actual
}
# is_partly_undone PATTERN [EVENT]: the rows return, but for the difference that the pattern names.
is_partly_undone() {
	test_expect_code 77 undo "${2-}" 2>err && cat err && grep -q "restored, but .*$1" err
}
# is_refused EVENT PATTERN
is_refused() {
	state >before && ! undo "$1" 2>err && cat err && grep -q "$2" err && state | test_cmp before -
}

test_set_up 'a cluster with a backup' '
	cluster_up -n 1 -m 1 && psql -Xq "$DDB_PG" -c "CREATE ROLE clerk; CREATE ROLE maker" && ddb-backup incr --rate 0 saved
'

test_expect_success 'a namesake does not pass for the table, unless it is defined alike' '
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1); GRANT SELECT ON t TO clerk; ALTER TABLE t ENABLE ROW LEVEL SECURITY" &&
	pg "DROP TABLE t" -c "CREATE TABLE t (k int PRIMARY KEY)" && is_refused "drop table" "table t exists, with another definition" &&
	pg "GRANT SELECT ON t TO clerk" && is_refused "drop table" "table t exists" &&
	pg "ALTER TABLE t ENABLE ROW LEVEL SECURITY" && is_undone "drop table" && is_undone "drop table"
'

test_expect_success 'nor with another sequence, nor a partition without its own constraints' '
	given "CREATE TABLE t (k int, n serial); GRANT USAGE ON t_n_seq TO clerk" && pg "DROP TABLE t" -c "CREATE TABLE t (k int, n serial)" &&
	is_refused "drop table" "t_n_seq exists" &&
	given "CREATE TABLE p (k int PRIMARY KEY) PARTITION BY RANGE (k); CREATE TABLE q PARTITION OF p (CHECK (k > 1)) FOR VALUES FROM (0) TO (9)" &&
	pg "DROP TABLE q" -c "CREATE TABLE q PARTITION OF p FOR VALUES FROM (0) TO (9)" && is_refused "drop table" "q exists"
'

cat >guarded.sql <<'EOF'
CREATE TABLE t (k int); CREATE INDEX i ON t (k); CREATE INDEX j ON t (k); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON t USING (k > 0); GRANT SELECT ON t TO maker; CREATE TABLE own (k int); ALTER TABLE own OWNER TO maker;
EOF

test_expect_success 'no index, policy or grant goes to a namesake, but each goes to the restored table' '
	given "$(cat guarded.sql)" && pg "DROP INDEX i" -c "DROP POLICY p ON t" -c "DROP OWNED BY maker" -c "DROP TABLE t" -c "CREATE TABLE t (k int)" &&
	for event in "drop index" "drop trigger" revoke; do is_refused "$event" "table t has been replaced" || return; done &&
	given "$(cat guarded.sql)" && pg "DROP INDEX i" -c "BEGIN; DROP TABLE t; CREATE TABLE t (k int); COMMIT" &&
	is_refused "drop index" "table t has been replaced" &&
	given "$(cat guarded.sql)" && pg "DROP INDEX i" -c "DROP POLICY p ON t" -c "DROP TABLE t" &&
	undo "drop table" && undo "drop trigger" && is_undone "drop index" &&
	given "CREATE TABLE t (k int CONSTRAINT c CHECK (k > 0)); CREATE INDEX i ON t (k)" &&
	pg "DROP INDEX i" -c "ALTER TABLE t DROP CONSTRAINT c" -c "DROP TABLE t" && undo "drop table" && undo "drop check" && is_undone "drop index"
'

test_expect_success 'nor after a rename, within the same change, or in a new database of that name' '
	given "$(cat guarded.sql)" && pg "DROP POLICY p ON t" -c "ALTER TABLE t RENAME TO old" -c "CREATE TABLE t (k int)" -c "DROP TABLE old" &&
	is_refused "drop trigger" "table t has been replaced" &&
	given "$(cat guarded.sql)" && pg "BEGIN; DROP TABLE t; CREATE TABLE t (k int); COMMIT" && is_refused "drop trigger" "table t has been replaced" &&
	given "$(cat guarded.sql)" && pg "DROP INDEX i" && psql -Xq "$DDB_PG" -c "DROP DATABASE $database" -c "CREATE DATABASE $database" &&
	pg "CREATE TABLE t (k int)" && is_refused "drop index" "table t has been replaced" &&
	given "$(cat guarded.sql)" && pg "DROP POLICY p ON t" -c "ALTER TABLE t RENAME TO old" -c "DROP TABLE old" -c "CREATE TABLE t (k int)" -c "DROP TABLE t" &&
	is_refused "drop trigger" "t has been renamed to old"
'

test_expect_success 'a table of a restored database is no namesake, nor does one matter that a policy only reads' '
	given "CREATE TABLE t (k int CONSTRAINT c CHECK (k > 0)); CREATE INDEX i ON t (k); GRANT SELECT ON t TO clerk" &&
	pg "DROP INDEX i" -c "ALTER TABLE t DROP CONSTRAINT c" -c "REVOKE SELECT ON t FROM clerk" && psql -Xq "$DDB_PG" -c "DROP DATABASE $database" &&
	undo "drop database" && undo "drop check" && undo "drop index" && pg "GRANT SELECT ON t TO clerk" && state | test_cmp expected - &&
	given "CREATE TABLE t (k int); CREATE TABLE u (k int, v int); CREATE POLICY p ON t USING (k IN (SELECT k FROM u))" &&
	pg "DROP POLICY p ON t" -c "ALTER TABLE u ALTER v TYPE text" && undo "drop trigger" && test "$(pg "SELECT policyname FROM pg_policies")" = p
'

test_expect_success 'nor for a view or a function' '
	given "CREATE VIEW v AS SELECT 1 AS n; CREATE FUNCTION f() RETURNS int RETURN 1" && pg "DROP VIEW v" -c "DROP FUNCTION f" &&
	pg "CREATE VIEW v AS SELECT 2 AS n; CREATE FUNCTION f() RETURNS int RETURN 2" &&
	is_refused "drop view" "view v exists" && is_refused "drop function" "function f() exists"
'

test_expect_success 'numbers that were drawn again are refused; under another key the newer row stays, with a warning' '
	given "CREATE TABLE drawn (id serial PRIMARY KEY, v int); INSERT INTO drawn (v) VALUES (1), (2)" &&
	pg "TRUNCATE drawn RESTART IDENTITY" -c "INSERT INTO drawn (v) VALUES (7)" && is_refused truncate "other values for 1 of the saved keys" &&
	pg "DELETE FROM drawn WHERE v = 7" && is_undone truncate && is_undone truncate &&
	given "CREATE TABLE named (k text PRIMARY KEY, v int); INSERT INTO named VALUES (1, 1), (2, 2)" &&
	pg "TRUNCATE named" -c "INSERT INTO named VALUES (1, 7)" && undo 2>err && grep "warning: table named has other values for 1" err &&
	test "$(pg "SELECT v FROM named ORDER BY k" | xargs)" = "7 2" &&
	given "CREATE EXTENSION citext; CREATE TABLE named (k text PRIMARY KEY, v citext); INSERT INTO named VALUES (1, \$\$a\$\$)" &&
	pg "TRUNCATE named" -c "INSERT INTO named VALUES (1, \$\$A\$\$)" && undo 2>err && grep "warning: table named has other" err
'

test_expect_success 'a sequence that was drawn and restarted within one increment returns to its number' '
	for strict in on off; do
		given "SET ddb.strict = $strict; CREATE TABLE t (id serial PRIMARY KEY, n serial); INSERT INTO t VALUES (DEFAULT), (DEFAULT)" &&
			pg "TRUNCATE t RESTART IDENTITY" && is_undone && test "$(pg "INSERT INTO t DEFAULT VALUES RETURNING id > 2 AND n > 2")" = t || return
	done
'

test_expect_success 'the gateway gives up the numbers that it has taken since a restart, or from a namesake' '
	for strict in on off; do
		given "SET ddb.strict = $strict; CREATE TABLE t (id serial PRIMARY KEY, n serial); INSERT INTO t SELECT FROM generate_series(1, 50)" &&
			pg "TRUNCATE t RESTART IDENTITY" -c "BEGIN; INSERT INTO t DEFAULT VALUES; ROLLBACK" && is_undone &&
			test "$(pg "INSERT INTO t DEFAULT VALUES RETURNING id > 50 AND n > 50")" = t || return
	done &&
	given "CREATE SEQUENCE s; SELECT setval(\$\$s\$\$, 5000)" && pg "DROP SEQUENCE s" -c "CREATE SEQUENCE s" -c "SELECT nextval(\$\$s\$\$)" &&
	is_undone && test "$(pg "SELECT nextval(\$\$s\$\$) > 5000")" = t
'

test_expect_success 'rows return that are older than a NOT VALID constraint, while the valid ones hold' '
	given "CREATE TABLE p (k int PRIMARY KEY); INSERT INTO p VALUES (1); CREATE TABLE t (k int PRIMARY KEY, a int REFERENCES p, b int);
		INSERT INTO t VALUES (1, 1, -1); ALTER TABLE t ADD CHECK (b > 0) NOT VALID; ALTER TABLE t ADD FOREIGN KEY (b) REFERENCES p NOT VALID" &&
	pg "TRUNCATE t" && is_undone && pg "TRUNCATE t" -c "DELETE FROM p WHERE k = 1" && is_refused truncate "table t refers to rows that table p lacks" &&
	pg "ALTER TABLE t DROP CONSTRAINT t_b_fkey" && is_refused truncate "table t refers to rows that table p lacks"
'

test_expect_success 'only the restored rows count as orphans, and those of a NOT VALID key are named' '
	given "CREATE TABLE p (k int PRIMARY KEY); INSERT INTO p VALUES (1), (2); CREATE TABLE t (k int PRIMARY KEY, a int REFERENCES p, b int);
		ALTER TABLE t ADD FOREIGN KEY (b) REFERENCES p NOT VALID; INSERT INTO t VALUES (1, 1, 2)" &&
	pg "TRUNCATE t" -c "SET session_replication_role = replica" -c "INSERT INTO t VALUES (9, 9, 9)" && undo truncate 2>err && ! grep "NOT VALID" err &&
	pg "TRUNCATE t" -c "SET session_replication_role = replica" -c "INSERT INTO t VALUES (9, 9, 9)" -c "DELETE FROM p WHERE k = 2" &&
	undo truncate 2>err && grep "warning: table t refers to rows that table p lacks" err && test "$(pg "SELECT count(*) FROM t")" = 2
'

test_expect_success 'a parent that returns to its own table hides no orphan' '
	given "CREATE TABLE t (k int PRIMARY KEY, boss int); INSERT INTO t VALUES (1, NULL), (2, 1), (3, 99);
		ALTER TABLE t ADD FOREIGN KEY (boss) REFERENCES t ON DELETE SET NULL NOT VALID" &&
	ddb-backup incr --rate 0 saved && pg "DELETE FROM t WHERE k <> 2" &&
	ddb-backup restore saved --database "$database" --table t --missing --exact 2>err && grep "warning: table t refers to rows that table t lacks" err &&
	state | test_cmp expected -
'

test_expect_success 'a type returns, then the copy of its column, and the view once the column is there' '
	given "CREATE TYPE e AS ENUM (\$\$a\$\$); CREATE TABLE t (k int PRIMARY KEY, e e); INSERT INTO t VALUES (1, \$\$a\$\$); CREATE VIEW v AS SELECT e FROM t;
		CREATE MATERIALIZED VIEW m AS SELECT e FROM t" &&
	pg "DROP TYPE e CASCADE" && test_expect_code 77 undo 2>err && grep "column e of table t" err &&
	pg "ALTER TABLE t ADD e e" -c "UPDATE t SET e = c.e FROM t_then c WHERE c.k = t.k" && undo "drop view" && test "$(pg "TABLE v" -c "TABLE m" | xargs)" = "a a"
'

test_expect_success 'a policy that cannot return is found in a copy of its table' '
	given "CREATE TABLE t (k int); CREATE POLICY p ON t USING (k > 0)" && pg "DROP POLICY p ON t" -c "ALTER TABLE t RENAME k TO n" &&
	is_refused "drop trigger" "create the policy by hand" &&
	ddb-backup restore saved --to "$(sed "s/.*--to //; s/ .*//" err)" --database "$database" -t t --as t_then &&
	test "$(pg "SELECT tablename, qual FROM pg_policies")" = "t_then|(k > 0)"
'

test_expect_success 'references return although their key or default has changed since' '
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2);
		CREATE TABLE c (id serial PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL, b int REFERENCES t ON DELETE SET DEFAULT);
		INSERT INTO c (a, b) VALUES (1, 1)" &&
	pg "DELETE FROM t" -c "ALTER TABLE c DROP CONSTRAINT c_a_fkey, ADD FOREIGN KEY (a) REFERENCES t ON DELETE RESTRICT" \
		-c "ALTER TABLE c ALTER b SET DEFAULT 2" && undo truncate && test "$(pg "TABLE c")" = "1|1|1"
'

test_expect_success 'references that SET NULL and SET DEFAULT have overwritten return' '
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2);
		CREATE TABLE c (id serial PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL, b int REFERENCES t ON DELETE SET DEFAULT);
		INSERT INTO c (a, b) VALUES (1, 2), (NULL, 1), (2, NULL)" && pg "DELETE FROM t" && is_undone &&
	pg "DELETE FROM t" -c "DELETE FROM c WHERE id = 3" -c "UPDATE c SET id = 7 WHERE id = 2" && undo truncate &&
	test "$(pg "SELECT * FROM c ORDER BY 1" | xargs)" = "1|1|2 7||" &&
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE c (id int PRIMARY KEY, a int) PARTITION BY LIST (id);
		CREATE TABLE d PARTITION OF c (FOREIGN KEY (a) REFERENCES t ON DELETE SET NULL) FOR VALUES IN (1);
		CREATE TABLE e PARTITION OF c FOR VALUES IN (2); INSERT INTO c VALUES (1, 1), (2, 1)" &&
	pg "DELETE FROM t" -c "UPDATE e SET a = NULL" && undo && test "$(pg "SELECT * FROM c ORDER BY 1" | xargs)" = "1|1 2|" &&
	given "CREATE TABLE t (k int PRIMARY KEY); CREATE TABLE c (id serial PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL, n int);
		INSERT INTO t VALUES (1); INSERT INTO c (a, n) VALUES (1, 1), (1, 2)" &&
	pg "DELETE FROM t" -c "DELETE FROM c WHERE id = 1" -c "INSERT INTO c VALUES (1, NULL, 9)" -c "ALTER TABLE c RENAME TO d" &&
	is_partly_undone "table d lacks its references to t in 1 of" && is_partly_undone "table d lacks its references to t in 1 of" &&
	test "$(pg "SELECT * FROM d ORDER BY 1" | xargs)" = "1||9 2|1|2" &&
	given "CREATE TABLE t (k int PRIMARY KEY); CREATE TABLE c (id serial PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL);
		INSERT INTO t VALUES (1); INSERT INTO c (a) VALUES (1)" &&
	ddb-route --database "$database" -c "PRAGMA foreign_keys = ON; DROP TABLE t" && is_undone
'

test_expect_success 'also in a table that has lost other rows by a cascade, but not to a newer row' '
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1);
		CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES t ON DELETE CASCADE, b int REFERENCES t ON DELETE SET NULL);
		INSERT INTO c VALUES (1, 1, 1), (2, NULL, 1)" && pg "DELETE FROM t" && is_undone &&
	pg "TRUNCATE t, c" -c "INSERT INTO c VALUES (1, NULL, NULL)" && undo truncate 2>err && grep "warning: table c has other" err &&
	test "$(pg "SELECT * FROM c ORDER BY 1" | xargs)" = "1|| 2||1"
'

cat >referrer.sql <<'EOF'
CREATE TABLE t (k int PRIMARY KEY); CREATE TABLE u (k int PRIMARY KEY); INSERT INTO t VALUES (1); INSERT INTO u VALUES (1), (2);
CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL, b int REFERENCES u ON DELETE SET NULL); INSERT INTO c VALUES (1, 1, 1);
EOF

test_expect_success 'nor to a row with another reference, to a namesake, to another column, or to a newer parent' '
	given "$(cat referrer.sql)" && pg "TRUNCATE t, c" -c "INSERT INTO c VALUES (1, NULL, 2)" && undo 2>err && grep "warning: table c has other" err &&
	test "$(pg "TABLE c")" = "1||2" &&
	given "$(cat referrer.sql)" && pg "DELETE FROM t" -c "ALTER TABLE c RENAME TO old" \
		-c "CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL, b int); INSERT INTO c VALUES (1, NULL, 1)" && undo &&
	test "$(pg "TABLE old" -c "TABLE c" | xargs)" = "1|1|1 1||1" &&
	given "$(cat referrer.sql)" && pg "DELETE FROM t" -c "ALTER TABLE c RENAME a TO former" -c "ALTER TABLE c ADD a int" &&
	is_refused truncate "column a of table c is called former now" &&
	given "$(cat referrer.sql)" && pg "DELETE FROM t" -c "INSERT INTO t VALUES (1)" && is_partly_undone "table c lacks its references to t in 1 of"
'

test_expect_success 'references return in the siblings of a partition that was emptied with their parents' '
	given "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1);
		CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES t ON DELETE SET NULL) PARTITION BY LIST (id);
		CREATE TABLE d PARTITION OF c FOR VALUES IN (1); CREATE TABLE e PARTITION OF c FOR VALUES IN (2); INSERT INTO c VALUES (1, 1), (2, 1)" &&
	pg "BEGIN; DELETE FROM t; TRUNCATE d; COMMIT" && is_undone
'

test_expect_success 'but not those to a partition that does not return; and in both of two keys that share a column' '
	given "CREATE TABLE c (id int PRIMARY KEY, boss int REFERENCES c ON DELETE SET NULL) PARTITION BY RANGE (id);
		CREATE TABLE d PARTITION OF c FOR VALUES FROM (1) TO (10); CREATE TABLE e PARTITION OF c FOR VALUES FROM (10) TO (20);
		INSERT INTO c VALUES (1, NULL), (10, NULL), (11, 10), (12, 1)" &&
	at=$(ddb-oracle time --no-header --tsv | cut -f 1) && pg "DELETE FROM c WHERE id IN (1, 10)" && ddb-backup incr --rate 0 saved &&
	ddb-backup restore saved --to "$at" --database "$database" -t d --missing --exact && test "$(pg "TABLE c ORDER BY 1" | xargs)" = "1| 11| 12|1" &&
	given "CREATE TABLE t (x int, k int, PRIMARY KEY (x, k)); CREATE TABLE u (x int, k int, PRIMARY KEY (x, k));
		INSERT INTO t VALUES (1, 2); INSERT INTO u VALUES (1, 3); CREATE TABLE c (id int PRIMARY KEY, x int, a int, b int,
		FOREIGN KEY (x, a) REFERENCES t ON DELETE SET NULL, FOREIGN KEY (x, b) REFERENCES u ON DELETE SET NULL (b)); INSERT INTO c VALUES (1, 1, 2, 3)" &&
	pg "BEGIN; DELETE FROM u; DELETE FROM t; COMMIT" && is_undone
'

cat >rows.sql <<'EOF'
CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE SEQUENCE q;
CREATE TABLE t (k int PRIMARY KEY, price int CONSTRAINT halves CHECK (price / 2 > 1), m mood DEFAULT 'sad', n int DEFAULT nextval('q'));
INSERT INTO t VALUES (1, 100);
EOF

test_expect_success 'rows do not return to a column or a label that has got the old name' '
	given "$(cat rows.sql)" && pg "DELETE FROM t" -c "ALTER TABLE t RENAME price TO former" -c "ALTER TABLE t ADD price int" &&
	is_refused truncate "column price of table t is called former" && pg "ALTER TABLE t RENAME TO u" && is_refused truncate "t is called u" &&
	given "$(cat rows.sql)" && pg "DELETE FROM t" -c "ALTER TYPE mood RENAME VALUE \$\$sad\$\$ TO \$\$low\$\$" -c "ALTER TYPE mood ADD VALUE \$\$sad\$\$" &&
	is_refused truncate "type mood has changed"
'

test_expect_success 'an expression does not return to another type, label or sequence' '
	given "$(cat rows.sql)" && pg "ALTER TABLE t DROP CONSTRAINT halves" -c "ALTER TABLE t ALTER price TYPE numeric" &&
	is_refused "drop check" "column price of table t has another type" &&
	given "$(cat rows.sql)" && pg "ALTER TABLE t ALTER m DROP DEFAULT" -c "ALTER TYPE mood RENAME VALUE \$\$sad\$\$ TO \$\$low\$\$" &&
	is_refused "drop default" "type mood has changed" &&
	given "$(cat rows.sql)" && pg "ALTER TABLE t ALTER n DROP DEFAULT" -c "ALTER SEQUENCE q RENAME TO r" -c "CREATE SEQUENCE q" &&
	is_refused "drop default" "q is called r" &&
	given "$(cat rows.sql)" && pg "DROP TABLE t" -c "DROP SEQUENCE q" -c "CREATE SEQUENCE q INCREMENT 10" && is_refused "drop table" "q exists"
'

test_expect_success 'an index returns once with its partition, and before the key that needs it; no key returns twice' '
	given "CREATE TABLE p (k int PRIMARY KEY, v int) PARTITION BY RANGE (k); CREATE TABLE q PARTITION OF p FOR VALUES FROM (0) TO (9);
		CREATE TABLE rest PARTITION OF p DEFAULT; CREATE INDEX ON q (v)" && pg "DROP TABLE q" && is_undone &&
	given "CREATE TABLE t (k int); CREATE UNIQUE INDEX u ON t (k); CREATE TABLE c (k int REFERENCES t (k))" &&
	pg "DROP INDEX u CASCADE" && is_undone && is_refused "drop foreign key" "already exists"
'

cat >trigger.sql <<'EOF'
CREATE TABLE t (k int); CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER g BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f();
EOF

test_expect_success 'changes that lose nothing are not listed, and no policy returns beside its namesake' '
	given "CREATE TABLE t (k int CONSTRAINT c CHECK (k > 0)); INSERT INTO t VALUES (1); CREATE POLICY p ON t USING (true); CREATE INDEX i ON t (k);
		CREATE MATERIALIZED VIEW m AS TABLE t; CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS \$\$BEGIN RETURN NEW; END\$\$;
		CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()" &&
	pg "ALTER POLICY p ON t USING (k > 5)" -c "ALTER POLICY p ON t TO clerk" -c "ALTER POLICY p ON t RENAME TO q" -c "REFRESH MATERIALIZED VIEW m" \
		-c "ALTER TRIGGER g ON t RENAME TO h" -c "ALTER INDEX i RENAME TO j" -c "ALTER TABLE t RENAME CONSTRAINT c TO d" -c "ALTER FUNCTION f RENAME TO e" \
		-c "CREATE OR REPLACE TRIGGER h BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION e()" &&
	! undo && test_cmp /dev/null undo.sh &&
	pg "DROP POLICY q ON t" -c "CREATE POLICY q ON t USING (false)" && is_refused "drop trigger" "t has a policy q again" &&
	given "$(cat trigger.sql)" && pg "DROP TRIGGER g ON t" && is_undone &&
	given "$(cat trigger.sql)" && pg "DROP TRIGGER g ON t" -c "CREATE TRIGGER g BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION f()" &&
	is_refused "drop trigger" "t has a trigger g again"
'

test_expect_success 'a table waits for the name of its key, and each dropped column gets a copy of its own' '
	given "CREATE TABLE t (k int PRIMARY KEY, a int, b int)" && pg "DROP TABLE t" -c "CREATE TABLE t (k int PRIMARY KEY)" -c "ALTER TABLE t RENAME TO u" &&
	is_refused "drop table" "key called t_pkey" && pg "ALTER TABLE u RENAME CONSTRAINT t_pkey TO u_pkey" && undo "drop table" &&
	given "CREATE TABLE t (k int, a int, b int); INSERT INTO t VALUES (1, 2, 3)" && pg "ALTER TABLE t DROP a" -c "ALTER TABLE t DROP b" && undo &&
	test "$(pg "SELECT a, t_then.b FROM t_then, t_then2")" = "2|3"
'

cat >keys.sql <<'EOF'
CREATE TABLE parent (k int PRIMARY KEY); INSERT INTO parent VALUES (1);
CREATE TABLE child (a int CONSTRAINT beside REFERENCES parent (k), b int, CONSTRAINT positive CHECK (a > 0));
INSERT INTO child VALUES (1, 5);
ALTER TABLE child ADD CONSTRAINT late FOREIGN KEY (b) REFERENCES parent NOT VALID;
COMMENT ON CONSTRAINT beside ON child IS 'it''s */ one'; COMMENT ON CONSTRAINT late ON child IS E'two\n\tlines';
COMMENT ON CONSTRAINT positive ON child IS 'three';
EOF

test_expect_success 'constraints return with NOT VALID and their comments' '
	given "$(cat keys.sql)" && pg "DROP TABLE parent CASCADE" -c "ALTER TABLE child DROP CONSTRAINT positive" && is_undone
'

test_expect_success 'a constraint says which rename is in its way' '
	given "$(cat keys.sql)" && pg "ALTER TABLE child DROP CONSTRAINT beside" -c "ALTER TABLE parent RENAME TO elder" &&
	is_refused "drop foreign key" "table parent is called elder now" && pg "ALTER TABLE elder RENAME TO parent" -c "ALTER TABLE parent RENAME k TO n" &&
	is_refused "drop foreign key" "column k of table parent" && pg "ALTER TABLE parent RENAME n TO k" && is_undone
'

cat >uses.sql <<'EOF'
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE parent (k int PRIMARY KEY, open bool); INSERT INTO parent VALUES (1, true);
CREATE FUNCTION passed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TABLE t (k int REFERENCES parent, m mood); INSERT INTO t VALUES (1, 'sad'); GRANT SELECT ON t TO maker;
CREATE TRIGGER passes BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION passed();
CREATE POLICY opened ON t TO clerk USING (k IN (SELECT k FROM parent WHERE open));
EOF

# is_obstacle 'ALTER ...' FORMER NEW PATTERN
is_obstacle() {
	pg "$1 $2 TO $3" && is_refused "drop table" "$4"
}

test_expect_success 'a table says which rename is in its way, and returns after that is undone' '
	given "$(cat uses.sql)" && pg "DROP TABLE t" && quote=$(printf "\047") &&
	is_obstacle "ALTER TYPE mood RENAME VALUE" "${quote}sad$quote" "${quote}low$quote" "type mood has changed" &&
	pg "ALTER TYPE mood RENAME VALUE ${quote}low$quote TO ${quote}sad$quote" &&
	is_obstacle "ALTER TYPE" "mood RENAME" temper "type mood is called temper" && pg "ALTER TYPE temper RENAME TO mood" &&
	is_obstacle "ALTER TABLE" "parent RENAME" elder "table parent is called elder" && pg "ALTER TABLE elder RENAME TO parent" &&
	is_obstacle "ALTER TABLE parent RENAME" open shut "column open of table parent" && pg "ALTER TABLE parent RENAME shut TO open" &&
	is_obstacle "ALTER FUNCTION" "passed RENAME" let "function passed() is called let" && pg "ALTER FUNCTION let RENAME TO passed" &&
	is_obstacle "ALTER ROLE" "clerk RENAME" scribe "role clerk is called scribe" && pg "ALTER ROLE scribe RENAME TO clerk" &&
	is_obstacle "ALTER ROLE" "maker RENAME" smith "role maker is called smith" && pg "ALTER ROLE smith RENAME TO maker" &&
	is_undone "drop table"
'

test_expect_success 'so does a policy; a comment, or a new body of a function for triggers, is in the way of nothing' '
	given "$(cat uses.sql)" && pg "DROP POLICY opened ON t" -c "ALTER ROLE clerk RENAME TO scribe" &&
	is_refused "drop trigger" "role clerk is called scribe" && pg "ALTER ROLE scribe RENAME TO clerk" && is_undone &&
	pg "DROP TABLE t" -c "COMMENT ON TYPE mood IS \$\$new\$\$" \
		-c "CREATE OR REPLACE FUNCTION passed() RETURNS trigger LANGUAGE plpgsql AS \$\$BEGIN RETURN NULL; END\$\$" &&
	undo "drop table" && test "$(pg "SELECT m FROM t")" = sad
'

test_expect_success 'a table whose parent has lost rows meanwhile returns, but not with 0' '
	given "$(cat uses.sql)" && pg "DROP TABLE t" -c "DELETE FROM parent WHERE k = 1" &&
	! undo "drop table" 2>err && grep "refers to rows that table parent lacks" err && test "$(pg "SELECT k FROM t")" = 1
'

cat >owned.sql <<'EOF'
CREATE ROLE leaver; CREATE SCHEMA side; CREATE TABLE own (k int); ALTER TABLE own OWNER TO leaver;
CREATE TABLE other (k int, v int); GRANT SELECT, UPDATE (v) ON other TO leaver WITH GRANT OPTION; GRANT USAGE ON SCHEMA side TO leaver;
GRANT CREATE ON SCHEMA public TO leaver; GRANT INSERT ON other TO clerk;
CREATE POLICY narrow ON other AS RESTRICTIVE TO leaver, clerk USING (k > 0);
ALTER DEFAULT PRIVILEGES FOR ROLE maker GRANT SELECT ON TABLES TO leaver;
EOF

test_expect_success 'DROP OWNED is undone with its grants, once the role is there' '
	given "$(cat owned.sql)" && pg "DROP OWNED BY leaver" -c "DROP ROLE leaver" && is_refused "drop table" "no role leaver" &&
	pg "CREATE ROLE leaver" && is_undone
'

test_expect_success 'a database needs its roles too, and --exact makes no copy of a table' '
	given "CREATE ROLE gone; CREATE TABLE t (k int); GRANT SELECT ON t TO gone" &&
	psql -Xq "$DDB_PG" -c "DROP DATABASE $database" -c "DROP ROLE gone" && ! undo 2>err && grep "no role gone" err && ! pg "SELECT 1" &&
	psql -Xq "$DDB_PG" -c "CREATE ROLE gone" && is_undone && test_expect_code 64 ddb-backup restore saved -t t --as u --exact
'

test_done
