#!/bin/sh
# A transaction conflicts only with changes of the columns that it has read (CV1 to CV3).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'

cat >tables.sql <<'END'
CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, kind int, a int, b int, other int, doubled int GENERATED ALWAYS AS (2 * a) STORED);
CREATE INDEX ON item (kind);
INSERT INTO item SELECT i, i, i, 0, 0, 0 FROM generate_series(1, 9) i;
CREATE TABLE tally (id int PRIMARY KEY, n int);
INSERT INTO tally VALUES (1, 0);
CREATE TABLE sale (item int REFERENCES item, price int);
CREATE FUNCTION priced() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SELECT a INTO NEW.price FROM item WHERE id = NEW.item; RETURN NEW; END';
CREATE TRIGGER priced BEFORE INSERT ON sale FOR EACH ROW EXECUTE FUNCTION priced();
CREATE ROLE clerk;
GRANT SELECT ON item TO clerk;
ALTER TABLE item ENABLE ROW LEVEL SECURITY;
CREATE POLICY visible ON item USING (b >= 0);
END

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 && pg_up'

test_expect_success 'histories of registers and lists that share rows are strictly serializable' '
	ddb-bench check -d "$(test_size 2 30)s" --shared-rows register list-append
'

test_expect_success 'results, conditions, joins, policies and triggers count, and other columns do not' '
	sql -f tables.sql && ddb-split at item 5 && /usr/bin/python3 "$top/t/locks/columns.py" ""
'

test_done
