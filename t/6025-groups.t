#!/bin/sh
# Table groups on a cluster: commits in one range, moves under load with a node killed, PostgreSQL's clients, migrations, placement and DROP.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'psql is missing'
tenants='tpcc_warehouse.w_id, tpcc_district.d_w_id, tpcc_customer.c_w_id, tpcc_history.h_w_id, tpcc_order.o_w_id, tpcc_new_order.no_w_id,
	tpcc_order_line.ol_w_id, tpcc_stock.s_w_id'

sql() {
	ddb-route --no-header --tsv -c "$1"
}
pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" -c "$1"
}
pragma() { # NAME VALUE
	sql "PRAGMA $1 = '$2'"
}
# crossings STATEMENTS: how many of their commits were over several ranges.
crossings() {
	before=$(figure commits_several_ranges) && pg "$1" >/dev/null && echo $(($(figure commits_several_ranges) - before))
}
is_cleared() {
	test -z "$(ddb-oracle get collect/dropped/ --prefix --no-header)"
}
stored_rows() {
	ddb-node status --tsv | awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) at[$i] = i } $at["role"] == "leader" { n += $at["rows"] } END { print n }'
}

test_expect_success 'GR5: tables join a group, and the command says what a global id costs' '
	cluster_up -m 1 -t 1 && ddb-oracle put config/collect_age 5 &&
	pg "CREATE TABLE firm (id int PRIMARY KEY, total int); CREATE TABLE line (firm int REFERENCES firm, n int, PRIMARY KEY (firm, n));
		CREATE TABLE job (id serial PRIMARY KEY, firm int, note text); CREATE INDEX job_firm ON job (firm, note);
		INSERT INTO firm SELECT i, 0 FROM generate_series(1, 9) i; INSERT INTO line SELECT i % 9 + 1, i FROM generate_series(1, 1800) i;
		INSERT INTO job (firm, note) SELECT nullif(i % 10, 0), i::text FROM generate_series(1, 300) i" &&
	pg "PRAGMA group_tables = '\''shop(firm.id, line.firm, job.firm)'\''" >out && cat out && grep "PRIMARY KEY (job.id)|outside|two-phase" out
'

test_expect_success 'GR4: what one tenant writes commits in one range' '
	ddb-split at firm 3 && ddb-split at firm 6 && ddb-split list --tsv | grep "shop.6" && pg "SELECT count(*) FROM line" &&
	test "$(crossings "INSERT INTO line VALUES (4, 0); UPDATE firm SET total = 1 WHERE id = 4; UPDATE job SET note = id::text || 0 WHERE firm = 4")" = 0 &&
	test "$(crossings "UPDATE line SET firm = 7 WHERE firm = 4 AND n = 0")" = 1
'

test_expect_success 'GR6: a tenant may be larger than a range, and scans skip other tables' '
	ddb-split at line "(7, 900)" && test "$(pg "SELECT count(*), max(n) FROM line WHERE firm = 7")" = "201|1797" &&
	test "$(pg "SELECT id FROM firm ORDER BY id DESC" | paste -sd "")" = 987654321 &&
	test "$(pg "SELECT count(*) FROM firm f JOIN line l ON l.firm = f.id JOIN job j ON j.id = l.n")" = 300 &&
	sql "EXPLAIN ROUTE ANALYZE SELECT * FROM firm" >out && cat out && test "$(grep ^total out | cut -f 13)" -lt 40 &&
	test "$(cut -f 1 out | sort -u | paste -sd " ")" = "firm total" && test "$(sql "PRAGMA integrity_check")" = ok
'

test_expect_success 'PostgreSQL clients see the keys that they declared, and lock rows by them' '
	test "$(pg "SELECT id FROM job ORDER BY id LIMIT 250 FOR UPDATE SKIP LOCKED" | wc -l)" = 250 &&
	pg "SELECT 1 FROM job WHERE id = 5 FOR UPDATE; SELECT * FROM ddb_row_locks" | grep "job|(5, 5)" &&
	pg "INSERT INTO job VALUES (1, 8) ON CONFLICT ON CONSTRAINT job_pkey DO UPDATE SET firm = 2" &&
	! pg "INSERT INTO job VALUES (1, 9)" 2>err && grep job_pkey err && test "$(pg "SELECT count(*) FROM pg_indexes WHERE tablename = '\''job'\''")" = 2 &&
	pg "ALTER TABLE job ALTER note TYPE int USING note::int" && sql "PRAGMA table_groups" | grep "^shop.job.firm.rows" &&
	pg "TRUNCATE job" && test "$(pg "SELECT count(*) FROM line")" = 1801
'

test_expect_success 'a migration that copies a table keeps it in its group' '
	mkdir migrations && echo "CREATE TABLE note (id INTEGER PRIMARY KEY, firm INT, n INT);" >migrations/1_note.sql && ddb-migrate start --finish &&
	sql "INSERT INTO note VALUES (1, 8, 5), (2, NULL, 6)" && pragma group_tables "shop(note.firm)" &&
	echo "ALTER TABLE note ADD COLUMN twice INT; UPDATE note SET twice = 2 * n; CREATE INDEX note_twice ON note (firm, twice);" >migrations/2_twice.sql &&
	ddb-migrate start --finish && test "$(sql "SELECT sum(twice) FROM note; PRAGMA integrity_check" | paste -sd " ")" = "22 ok" &&
	sql "PRAGMA table_groups" | grep "index note_twice.tenant"
'

test_expect_success 'a tenant is placed with all its tables, and no rule loses its rows' '
	ddb-split place line 7 --region eu && ddb-split place --tsv | grep "^shop 7" &&
	sql "CREATE TABLE kept (firm INT)" && ddb-split place kept --region eu &&
	! pragma group_tables "shop(kept.firm)" 2>err && grep "has a placement rule" err
'

test_expect_success 'GR7: the rows of a dropped table are cleared, and no others' '
	test_within 120 is_cleared && before=$(stored_rows) && sql "DROP TABLE line" && test_within 120 is_cleared &&
	test "$((before - $(stored_rows)))" -ge 1800 && test "$(sql "SELECT count(*) FROM firm, note")" = 18 &&
	pragma ungroup_tables "firm, job, note" && test "$(ddb-split place --tsv --no-header | cut -f 1)" = kept
'

test_expect_success 'GR9: the conditions of TPC-C hold while tables join and leave, and a node is killed' '
	ddb-oracle put config/collect_age 600 && ddb-bench tpcc load --warehouses 2 --shrink 100 || return
	while [ ! -e enough ]; do
		for level in serializable read-committed; do ddb-bench tpcc run -c 3 -n 40 --isolation $level --timeout 2m; done
	done >load 2>&1 &
	load=$!
	pragma group_tables "tpcc($tenants)" && ddb-split at tpcc_warehouse 2 && victim=$(cluster_leader) &&
		{ cluster_kill "$victim" & test_within 120 pragma ungroup_tables "tpcc_district, tpcc_history, tpcc_new_order"; } &&
		test_within 120 pragma spread_tables tpcc_history && test_within 120 pragma group_tables "tpcc($tenants)"
	moved=$?
	: >enough
	wait $load
	cat load && test $moved = 0 && test "$(pg "SELECT count(*) FROM tpcc_history")" -gt 600 &&
	ddb-bench tpcc check && test "$(sql "PRAGMA integrity_check")" = ok
'

test_done
