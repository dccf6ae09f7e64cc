#!/bin/sh
# N7: a recovered oracle that has missed changes of tables takes them from the nodes.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

lite() {
	ddb-route --no-header --tsv --timeout 60s "$@"
}
for table in joins leaves spreads retyped emptied indexed migrated; do
	echo "CREATE TABLE $table (id INTEGER PRIMARY KEY AUTOINCREMENT, n INT); INSERT INTO $table SELECT value, value % 5 FROM generate_series(1, 20);" >>first.sql
	echo "INSERT INTO $table (n) VALUES (1);" >>more.sql
done
cat >>first.sql <<'EOF'
CREATE TABLE keyed (id INT, n INT); INSERT INTO keyed SELECT * FROM joins;
CREATE INDEX by_n ON indexed (n); PRAGMA group_tables = 'old(leaves.n)';
EOF
cat >missed.sql <<'EOF'
PRAGMA group_tables = 'g(joins.n)'; PRAGMA ungroup_tables = leaves; PRAGMA spread_tables = spreads;
ALTER TABLE retyped ALTER n TYPE TEXT USING n || 'x'; ALTER TABLE keyed ADD PRIMARY KEY (id); DROP INDEX by_n;
INSERT INTO keyed VALUES (21, 1);
EOF
mkdir migrations && cat >migrations/0001_text.sql <<'EOF'
-- migrate:up
ALTER TABLE migrated ADD COLUMN cents INT;
UPDATE migrated SET cents = n * 100;
-- migrate:down
ALTER TABLE migrated DROP COLUMN cents;
EOF
rows() {
	ddb-dump "$@" | grep -v sqlite_sequence
}

test_expect_success 'tables change after a copy of the oracle was made' '
	cluster_up -n 1 -m 1 -t 1 && pg_up && answer "CREATE DATABASE other" && test_stop pg && lite first.sql && lite --database other first.sql &&
	cluster_down && cp -r "$cluster/oracle-1/data" behind && cluster_up &&
	lite missed.sql && pg_up second && answer "TRUNCATE emptied" && test_stop second && ddb-migrate start --finish migrations && lite more.sql &&
	lite --database other missed.sql more.sql && rows >expected && rows --database other >expected.other
'

test_expect_success 'the copy is recovered, and all tables are as they were last' '
	cluster_down && rm -r "$cluster/oracle-1/data" && mv behind "$cluster/oracle-1/data" && ddb-oracle recover --yes "$cluster/oracle-1/data" &&
	cluster_up && rows >actual && test_cmp expected actual && ddb-oracle get migration/ --prefix | grep -a 0001_text
'

test_expect_success 'so are those of a database that a backup is the first to read' '
	ddb-backup full --rate 0 saved && ddb-backup restore saved --database other --as twin && rows --database twin >actual && test_cmp expected.other actual
'

test_expect_success 'no number is given again' '
	lite -c "DELETE FROM retyped" && lite more.sql && test "$(lite -c "SELECT id > 21 FROM retyped; PRAGMA integrity_check" | paste -sd " ")" = "1 ok"
'

test_expect_success 'JB4: the time of a recovered oracle is a minute ahead, and no row expires by that' '
	lite -c "CREATE TABLE token (ends INT); ALTER TABLE token ALTER ends EXPIRE AFTER '\''0s'\'' IN UNIX SECONDS" &&
	ends=$(lite -c "INSERT INTO token VALUES (unixepoch() + 15) RETURNING ends") && ddb-route expire &&
	test "$(lite -c "SELECT count(*) OR unixepoch() >= $ends FROM token")" = 1
'

test_done
