#!/bin/sh
# CC1 to CC7 on real processes: reports answer alike with batches on and off, whatever happens to their rows and ranges.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

rows=$(test_size 9000 200000)

cat >tables.sql <<EOF
CREATE TABLE sale (id INTEGER PRIMARY KEY, shop INTEGER, price NUMERIC, note TEXT);
CREATE TABLE shop (id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE stock (shop INTEGER, item TEXT, n INTEGER, PRIMARY KEY (shop, item DESC)) WITHOUT ROWID;
CREATE TABLE event (id INTEGER PRIMARY KEY, kind INTEGER);
PRAGMA group_tables = 'shops(shop.id, stock.shop)';
PRAGMA spread_tables = event;
INSERT INTO sale SELECT 2 * value, value % 7, value % 100 * 0.25, 'note ' || (value % 13) FROM generate_series(1, $rows);
INSERT INTO shop SELECT value, 'shop ' || value FROM generate_series(0, 6);
INSERT INTO stock SELECT value % 7, printf('%.*c', iif(value % 50, 1, 900), 'x') || value, 1 FROM generate_series(1, 1000);
INSERT INTO event SELECT value, value % 5 FROM generate_series(1, 5000);
EOF

cat >reports.sql <<EOF
SELECT shop, count(*), sum(id), total(price), max(note) FROM sale GROUP BY 1 ORDER BY 1;
SELECT id, price FROM sale WHERE note LIKE '%3' AND id > 1000 ORDER BY price DESC, id LIMIT 9;
SELECT shop, sum(n * length(item)) FROM stock GROUP BY 1 ORDER BY 1;
SELECT kind, sum(id * 2) FROM event GROUP BY 1 ORDER BY 1;
EOF

cat >writes.sql <<EOF
BEGIN;
INSERT INTO sale (id, shop, price, note) VALUES (abs(random() % $((2 * rows))), 3, 1.5, 'new 3') ON CONFLICT DO UPDATE SET price = price + 1;
DELETE FROM sale WHERE id = (SELECT abs(random() % $((2 * rows))));
UPDATE stock SET n = n + 1 WHERE shop = 1 AND item = 'x1';
REPLACE INTO event VALUES (abs(random() % 6000), 9);
COMMIT;
EOF

sql() { ddb-route --no-header --tsv "$@"; }

metric() {
	curl -s --noproxy '*' "http://127.0.0.1:$((cluster_base + 51))/metrics" |
		awk -v name="ddb_column_cache_$1" '$1 == name { printf "%d\n", $2 }'
}

start_node_1() {
	test_start node ddb-node serve --spin 0 --data "$cluster/node-1/data" \
		--listen "127.0.0.1:$(cluster_port node-1)" --metrics "127.0.0.1:$((cluster_base + 51))"
}

lead_on() {
	for range in $(ddb-split list --tsv --no-header | cut -f 1); do ddb-split lead "$range" "$1" || return; done
}

# Runs the reports both ways in one transaction.
report() {
	{
		echo "BEGIN; PRAGMA batches = force; SELECT 'to', 'batches';" && cat reports.sql &&
			echo "SELECT 'to', 'setting'; PRAGMA batches = off; SELECT 'to', 'rows';" && cat reports.sql && echo "ROLLBACK;"
	} | sql >both && awk '$1 == "to" { file = $2 ".out"; next } file { print >file }' both
}

# A statement may time out during an election, and is repeated then. The comparison never is.
agree() {
	test_within 90 write_once && test_within 90 report && test -s rows.out && test_cmp rows.out batches.out
}

write_once() { sql <writes.sql; }

# Node 1 has answered from its cache, and has decoded less than the table.
is_served_from_cache() {
	lead_on 1 && hits=$(metric hit_rows_total) && misses=$(metric missed_rows_total) && patches=$(metric patched_rows_total) &&
		write_once && report && test "$(metric hit_rows_total)" -gt $((hits + rows)) &&
		test "$(metric missed_rows_total)" -lt $((misses + rows / 2)) && test "$(metric patched_rows_total)" -gt "$patches"
}

test_set_up 'a plain table, a group with long keys, and a spread table' '
	cluster_up -m 1 && cluster_kill node-1 TERM && start_node_1 && test_within 90 lead_on 1 && sql <tables.sql
'

test_expect_success 'repeated reports read only the written rows' '
	agree && test_within 90 is_served_from_cache && test_cmp rows.out batches.out &&
	test "$(metric bytes)" -gt $((8 * rows)) && test "$(metric bytes)" -le "$(metric limit_bytes)"
'

test_expect_success 'after large transactions' '
	test_within 90 sql -c "UPDATE sale SET price = price + 1, note = hex(zeroblob(300)) || 3 WHERE id < 9000" && agree &&
	test_within 90 sql -c "DELETE FROM sale WHERE id < 9000 AND id % 10 > 0" && agree
'

test_expect_success 'after schema changes' '
	sql -c "ALTER TABLE sale ADD COLUMN tax INTEGER DEFAULT 19" && echo "SELECT sum(tax * shop) FROM sale;" >>reports.sql && agree &&
	sql -c "ALTER TABLE sale DROP COLUMN tax; ALTER TABLE sale ADD COLUMN tax INTEGER DEFAULT 7" && agree
'

test_expect_success 'beside a writer' '
	test_start writer ddb-bench sql -c 1 --pause "$(test_size 200 5)ms" -d 10m writes.sql || return
	for _ in $(seq "$(test_size 3 50)"); do agree || return; done
'

test_expect_success 'after a split, and a merge of the changed halves' '
	ddb-split at sale 10001 >halves && agree && agree && test_within 90 ddb-split merge 1 && agree
'

test_expect_success 'on a new replica, and on one that has followed meanwhile' '
	test_start newcomer ddb-node serve --spin 0 --data node-4 --listen "127.0.0.1:$((cluster_base + 24))" &&
	test_within 90 ddb-split move 1 3 4 && test_within 90 ddb-split lead 1 4 && agree && agree &&
	test_within 90 lead_on 1 && agree
'

test_expect_success 'after a kill of the leader' '
	test_stop node KILL
	agree && start_node_1 && test_within 90 lead_on 1 && agree
'

test_done
