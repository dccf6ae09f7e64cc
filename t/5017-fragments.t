#!/bin/sh
# Gateways share large queries and indexes, also while ranges split and gateways die. Statements by key at read committed skip the oracle.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
export DDB_TEST_BATCHES=off # they would take most of these queries; 5070-batches.t has both together

gateway() {
	rm -f "gateway-$1.log" &&
		pg_up "gateway-$1" --threads 1 --spin 0 --metrics "127.0.0.1:$((cluster_base + 50 + $1))" --listen "127.0.0.1:$((cluster_base + 55 + $1))"
}
# total METRIC GATEWAY...
total() {
	metric=$1 && shift &&
		for one; do curl -s --noproxy '*' "http://127.0.0.1:$((cluster_base + 50 + one))/metrics"; done |
		awk -v name="$metric" '$1 == name { sum += $2 } END { print sum + 0 }'
}
is_busy() {
	test "$(total ddb_fragments_running "$@")" -gt 0
}
is_idle() {
	! is_busy "$@"
}
is_split() {
	answer "${2-} EXPLAIN ROUTE ANALYZE $1" >route && cat route && grep -q "|fragment 2 of" route
}
# alike QUERY [SETTINGS]: it is split, and has the answer that it has unsplit.
alike() {
	test_within 60 is_split "$@" && answer "${2-} $1" >got && answer "PRAGMA disabled_mechanisms = fragments; ${2-} $1" >wanted && test_cmp wanted got
}
# new_order ID: the 35 statements of TPC-C for ten lines.
new_order() {
	{
		echo "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT w_tax FROM tpcc_warehouse WHERE w_id = 1;
			UPDATE tpcc_district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = 1 AND d_id = 1 RETURNING d_next_o_id - 1, d_tax;
			SELECT c_discount, c_last FROM tpcc_customer WHERE c_w_id = 1 AND c_d_id = 1 AND c_id = 1;
			INSERT INTO tpcc_order VALUES (1, 1, $1, 1, now(), NULL, 10, 1); INSERT INTO tpcc_new_order VALUES (1, 1, $1);"
		for i in $(seq 10); do
			echo "SELECT i_price, i_name FROM tpcc_item WHERE i_id = $i;
				UPDATE tpcc_stock SET s_quantity = s_quantity - 1 + CASE WHEN s_quantity < 11 THEN 91 ELSE 0 END
				WHERE s_w_id = 1 AND s_i_id = $i RETURNING s_dist_01, s_quantity;
				INSERT INTO tpcc_order_line VALUES (1, 1, $1, $i, $i, 1, NULL, 1, 2.50, 'district');"
		done
		echo 'COMMIT;'
	} | sql >/dev/null
}
requests() {
	echo $(($(total ddb_sent_requests_total 1) + $(total ddb_timestamp_requests_total 1)))
}
# The counters include work in the background, so this may take several tries.
new_order_takes() {
	order=$((${order-9000} + 1)) && before=$(requests) && new_order $order && taken=$(($(requests) - before)) &&
		echo "$taken requests" && test "$taken" -gt 0 && test "$taken" -le "$1"
}

cat >tables.sql <<'EOF'
CREATE TYPE size AS ENUM ('small', 'medium', 'large');
CREATE TABLE shop (id int PRIMARY KEY, town text);
CREATE TABLE sale (shop int, id bigint, price numeric(10, 2), weight float8, size size, sold timestamptz, clerk text, PRIMARY KEY (shop, id));
PRAGMA group_tables = 'shops(shop.id, sale.shop)';
INSERT INTO shop SELECT i, 'town ' || i % 4 FROM generate_series(0, 99) i;
INSERT INTO sale SELECT i / 800, i, i % 997 * 0.01, i % 8 * 0.25, (ARRAY['small', 'medium', 'large'])[i % 3 + 1]::size,
  timestamptz '2024-01-01 00:00Z' + i * interval '5 min', 'clerk' || i % 7 FROM generate_series(0, 79999) i;
CREATE ROLE clerk3;
GRANT SELECT ON sale TO clerk3;
ALTER TABLE sale ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON sale USING (clerk = current_user OR clerk = current_setting('app.deputy'));
ANALYZE;
EOF
by_month="SELECT date_trunc('month', sold), sum(price), avg(price * id), avg(weight), sum(id), max(size) FROM sale GROUP BY 1 ORDER BY 1"
slow="SELECT count(*), sum(length(md5(repeat(clerk, 1500)))) FROM sale"
endless="SELECT max(md5(repeat(clerk, 20000))) FROM sale"

test_set_up 'three gateways' '
	cluster_up -n 3 -m 1 && cluster_kill route-1 && gateway 3 && gateway 2 && gateway 1 && sql -f tables.sql && ddb-split at sale 30 60 &&
	test_within 60 is_split "$by_month"
'

test_expect_success 'the gateway gets a row for each group of each fragment' '
	alike "$by_month" && test "$(awk -F "|" "/^total/ { print \$7 }" route)" -lt 20 &&
	alike "SELECT town, count(DISTINCT size) FILTER (WHERE price > 9), sum(price) FROM shop JOIN sale ON shop = shop.id GROUP BY 1 ORDER BY 1" &&
	alike "SELECT id, size FROM sale ORDER BY size, price * 3 DESC, id LIMIT 5" &&
	answer "EXPLAIN $by_month" | grep "FRAGMENTS OF sale BY shop" &&
	answer "EXPLAIN SELECT sum(random()) FROM sale" | grep "NO FRAGMENTS: .*volatile"
'

test_expect_success 'fragments have the time zone, clock, role, policies and settings of the statement' '
	alike "$by_month" "SET TIME ZONE '\''Asia/Tokyo'\'';" &&
	alike "SELECT min(now()) = max(now()) AND min(now()) = now() FROM sale" && grep -x t got &&
	alike "SELECT clerk, sum(price) FROM sale WHERE md5(clerk) > '\'\'' GROUP BY 1" "SET app.deputy = clerk5; SET ROLE clerk3;" &&
	test "$(cut -d "|" -f 1 got | xargs)" = "clerk3 clerk5" &&
	! answer "SET ROLE clerk3; SELECT sum(price) FROM sale, shop" 2>err && grep "permission denied" err
'

test_expect_success 'a statement that changes a setting is not split (FR3)' '
	deputy="SELECT set_config('\''app.deputy'\'', '\''clerk4'\'', true)" && last="SELECT (SELECT max(clerk || id * 0) FROM sale)" &&
	sql -c "CREATE VIEW deputy AS $deputy; GRANT SELECT ON deputy TO clerk3" && before="SET app.deputy = clerk5; SET ROLE clerk3;" &&
	alike "$last" "$before" && grep -x clerk50 got &&
	for query in "$deputy" "TABLE deputy"; do
		test "$(answer "$before WITH s AS MATERIALIZED ($query) $last FROM s")" = clerk40 || return 1
	done
'

test_expect_success 'the shell, cursors and reads of the past use them, and errors are the usual ones' '
	ddb-route -c "EXPLAIN ROUTE ANALYZE SELECT sum(id * 2) FROM sale" | grep "fragment 2 of" &&
	test "$(ddb-route --no-header -c "SELECT sum(id * 2) FROM sale")" = 6399920000 &&
	test "$(answer "BEGIN; DECLARE c CURSOR FOR $by_month; FETCH 2 FROM c; FETCH 3 FROM c; COMMIT" | wc -l)" = 5 &&
	sql -At -c "SET ddb.as_of_system_time = recent" -c "EXPLAIN ROUTE ANALYZE $by_month" | grep "fragment 2 of" &&
	! sql -v VERBOSITY=sqlstate -c "SELECT sum(1 / (id - 70000)) FROM sale" 2>err && grep 22012 err
'

test_expect_success 'CREATE INDEX shares its scan' '
	before=$(total ddb_fragments_total 1 2 3) && answer "CREATE INDEX ON sale (lower(clerk), price)" &&
	test "$(total ddb_fragments_total 1 2 3)" -gt "$before" && test "$(answer "PRAGMA integrity_check")" = ok
'

test_expect_success 'short statements pass fragments, which end with their statement' '
	test_start query psql -X -c "$endless" && test_within 60 is_busy 2 &&
	test "$(ddb-route -r "127.0.0.1:$((cluster_base + 57))" --no-header -c "SELECT town FROM shop WHERE id = 1")" = "town 1" && is_busy 2 &&
	answer "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()" &&
	test_within 30 is_idle 1 2 3 && before=$(total ddb_fragments_total 1 2 3) &&
	! answer "SET statement_timeout = 300; $endless" 2>err && grep timeout err &&
	test_within 30 is_idle 1 2 3 && test "$(total ddb_fragments_total 1 2 3)" = "$before"
'

test_expect_success 'a new order at read committed takes at most 42 round trips' '
	ddb-bench tpcc load --warehouses 1 --shrink 100 --pg "postgresql://$PGUSER@$PGHOST:$PGPORT/ddb" && test_within 60 new_order_takes 42
'

test_expect_success 'each statement there sees what others have committed' '
	sql -At >got <<-\EOF && test "$(xargs <got)" = "town 1 new new! new!"
	BEGIN ISOLATION LEVEL READ COMMITTED;
	SELECT town FROM shop WHERE id = 1;
	\! psql -Xqc "UPDATE shop SET town = '\''new'\'' WHERE id IN (1, 99)"
	SELECT town FROM shop WHERE id = 99;
	\! psql -Xqc "UPDATE shop SET town = town || '\''!'\'' WHERE id IN (1, 99)"
	SELECT town FROM shop WHERE id IN (1, 99);
	UPDATE shop SET town = upper(town) WHERE id = 1;
	COMMIT;
	EOF
'

test_expect_success 'but the parts of one statement share a snapshot' '
	answer "CREATE TABLE counter (n int); CREATE TABLE seen (n int, pause text); INSERT INTO counter VALUES (0)" &&
	printf "UPDATE counter SET n = n + 1 \\\\watch 0.05\n" >count.sql && test_start count psql -X -f count.sql &&
	test_within 30 eval "answer \"SELECT n > 1 FROM counter\" | grep -x t" &&
	answer "BEGIN ISOLATION LEVEL READ COMMITTED;
		WITH first AS (INSERT INTO seen SELECT n, pg_sleep(1)::text FROM counter RETURNING n)
		SELECT counter.n - first.n FROM first, counter" | grep -x 0 && test_expect_code 137 test_stop count KILL
'

test_expect_success 'a fragment that loses its gateway and its range runs again, and counts once' '
	{ answer "$slow" >got & } && query=$! && test_within 60 is_busy 3 &&
	kill -KILL "$(cat gateway-3.pid)" && ddb-split at sale 15 45 80 && cluster_kill node-2 &&
	wait $query && test "$(cat got)" = "80000|2560000" && alike "$by_month"
'

test_expect_success 'a lone gateway uses its threads' '
	cluster_down && kill "$(cat gateway-1.pid)" "$(cat gateway-2.pid)" && unset DDB_ORACLE &&
	pg_up lone --data db --threads 2 --spin 0 && sql -f tables.sql && alike "$by_month"
'

test_done
