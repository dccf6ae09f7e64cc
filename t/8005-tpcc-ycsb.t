#!/bin/sh
# ddb-bench tpcc and ycsb at a small scale: no statement fails, and TPC-C's conditions hold, but not on damaged data.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/pg.sh"

# figure OPERATION COLUMN: of the table in "out".
figure() {
	awk -F '\t' -v row="$1" -v name="$2" 'NR == 1 { for (i = 1; i <= NF; i++) if ($i == name) at = i } $2 == row { print $at }' out
}
operations() {
	tail -n +2 out | cut -f 2 | paste -sd ' '
}
# violates 'CONDITION...' STATEMENT REPAIR
violates() {
	sql -c "$2" && test_expect_code 1 ddb-bench tpcc check >out 2>err && cat out &&
		test "$(awk '$2 == "violation" { print $1 }' out | paste -sd ' ')" = "$1" && grep 'of 12 conditions violated' err && sql -c "$3"
}

test_set_up 'a gateway' '
	pg_up pg --data "$trash/data" && DDB_PG=postgresql://127.0.0.1:$PGPORT/ddb && export DDB_PG
'

test_expect_success 'what is missing is said in one line' '
	test_expect_code 64 env DDB_PG= HOME="$trash" ddb-bench ycsb a 2>err && grep "no server given" err &&
	test_expect_code 64 ddb-bench ycsb a --pg "secret=1" 2>err && ! grep secret err &&
	test_expect_code 64 ddb-bench ycsb g &&
	test_expect_code 69 ddb-bench tpcc run --pg "host=$trash" 2>err && test "$(wc -l <err)" = 1 &&
	test_expect_code 1 ddb-bench tpcc run 2>err && grep "tpcc_warehouse.*run the step load first" err
'

test_expect_success 'tpcc load fills nine tables that are consistent' '
	ddb-bench tpcc load --warehouses 2 --shrink 100 >out &&
	test "$(cut -f 1,2 out | grep -cE "^tpcc_(stock.2000|customer.600|new_order.180|warehouse.2)$")" = 4 &&
	ddb-bench tpcc check >out && test "$(grep -cw valid out)" = 12
'

for isolation in serializable read-committed; do
	test_expect_success "tpcc run at $isolation: all five transactions, no error, and still consistent" '
		before=$(answer "SELECT count(*) FROM tpcc_history") &&
		ddb-bench tpcc run -c 4 -n 150 --isolation "$isolation" --timeout 2m >out 2>err && cat out && test_cmp /dev/null err &&
		test "$(operations)" = "new-order payment order-status delivery stock-level all" && test "$(figure all operations)" = 150 &&
		test "$(answer "SELECT count(*) FROM tpcc_history")" = $((before + $(figure payment operations))) &&
		ddb-bench tpcc check
	'
done

test_expect_success 'each condition notices its damage, and names the key' '
	violates "1 8" "UPDATE tpcc_warehouse SET w_ytd = w_ytd + 0.01" "UPDATE tpcc_warehouse SET w_ytd = w_ytd - 0.01" &&
	violates "1 2 9" "UPDATE tpcc_district SET d_id = 11 WHERE d_w_id = 2 AND d_id = 3; UPDATE tpcc_district SET d_w_id = 3 WHERE d_id = 11" \
		"UPDATE tpcc_district SET d_w_id = 2, d_id = 3 WHERE d_id = 11" && grep "^2.violation.2.2 3" out &&
	violates "3 5 11" "INSERT INTO tpcc_new_order VALUES (1, 1, 1), (1, 1, 3)" "DELETE FROM tpcc_new_order WHERE no_o_id < 4" &&
	violates "4 6 7" "INSERT INTO tpcc_order_line VALUES (1, 1, 1, 99)" "DELETE FROM tpcc_order_line WHERE ol_number = 99" &&
	violates "10 12" "UPDATE tpcc_customer SET c_balance = c_balance - 0.01 WHERE c_id = 7" "UPDATE tpcc_customer SET c_balance = c_balance + 0.01 WHERE c_id = 7" &&
	ddb-bench tpcc check
'

test_expect_success 'ycsb runs each workload without an error, and later runs go on from what earlier ones inserted' '
	ddb-bench ycsb load --keys 300 && records=300 &&
	for run in "a read update" "b read update" "c read" "d read insert" "e insert scan" "f read read-modify-write"; do
		ddb-bench ycsb "${run%% *}" -c 4 -n 200 --timeout 2m >out 2>err && cat out && test_cmp /dev/null err &&
		test "$(operations)" = "${run#* } all" && test "$(figure all operations)" = 200 || return
		inserted=$(figure insert operations) && records=$((records + ${inserted:-0}))
	done &&
	test "$(answer "SELECT count(*) FROM ycsb_record")" = "$records"
'

test_expect_success 'a missing record is an error that names its statement' '
	sql -c "DELETE FROM ycsb_record WHERE ycsb_key < '\''user12'\''" &&
	ddb-bench ycsb c -c 8 -n 100 --distribution uniform >out 2>err && test "$(figure all errors)" -gt 0 &&
	grep "^ddb-bench: read: 0 rows instead of one, in: SELECT" err
'

test_expect_success 'a server that does not answer is given up' '
	kill -STOP "$pg_pid" && test_expect_code 69 ddb-bench ycsb c --timeout 200ms 2>err
	status=$?
	kill -CONT "$pg_pid" && test "$status" = 0 && grep "no answer in time" err
'

test_done
