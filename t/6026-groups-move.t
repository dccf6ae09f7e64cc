#!/bin/sh
# Tables that join and leave groups beside a feed, backups and the consistency checker; spread keys; groups under ddb-sqlite.
test_seconds=400
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v sqlite3 >/dev/null || test_skip_all 'sqlite3 is missing'
sums='SELECT count(*), sum(firm * id) FROM job; SELECT count(*), sum(firm * n) FROM log; SELECT count(*), sum(at * id) FROM event'
group="PRAGMA group_tables = 'shop(job.firm, log.firm)'"

sql() {
	ddb-route --no-header --tsv -c "$1"
}
now() {
	ddb-oracle time --no-header --tsv | cut -f 1
}
# Changes tenants and other values, saves an increment, and compares the feed's copy.
write_and_follow() {
	sql "UPDATE job SET firm = firm + 1 WHERE id % 71 = 0; UPDATE log SET firm = firm - 1 WHERE n % 71 = 0; INSERT INTO log VALUES (3, 3);
		DELETE FROM event WHERE id = (SELECT min(id) FROM event); UPDATE event SET at = at + 1 WHERE id % 2 = 0" &&
		ddb-backup incr saved && ddb-changes --sql --once --cursor cursor --exec "sqlite3 feed.db" &&
		sql "$sums" >expected && sqlite3 -tabs feed.db "$sums" >actual && test_cmp expected actual
}
sums_as_of() {
	sql "PRAGMA as_of_system_time = '$1'; $sums"
}
has_begun() {
	sql "PRAGMA table_groups" | grep ^shop
}
# Prints the PRAGMAs that spread the tables of the checker, and group them by their first columns.
moves_of_checked_tables() {
	sql "SELECT format('PRAGMA spread_tables = %Q; PRAGMA group_tables = %Q;', group_concat(t.name), 'checked(' || group_concat(t.name || '.' || c.name) || ')')
		FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' AND t.name LIKE 'check%' AND c.cid = 0 HAVING count(*) > 0" | grep .
}

test_expect_success 'GR9: a move whose process is killed is finished by the next, and a feed follows' '
	cluster_up -n 1 -m 1 -t 1 &&
	sql "CREATE TABLE job (id INTEGER PRIMARY KEY, firm INT); CREATE TABLE log (firm INT, n INT);
		CREATE TABLE event (id INTEGER PRIMARY KEY, at INT); CREATE INDEX event_at ON event (at);
		INSERT INTO job SELECT value, value % 50 FROM generate_series(1, 3000);
		INSERT INTO log SELECT firm, id FROM job; INSERT INTO event SELECT id, id FROM job" &&
	write_and_follow && ungrouped=$(now) && test_start mover ddb-route -c "$group" && test_within 30 has_begun &&
	{ test_stop mover KILL || :; } && write_and_follow && sql "$group" && ddb-split even job 3 && write_and_follow
'

test_expect_success 'GR12: ascending keys go to all ranges, each with its index entry' '
	sql "PRAGMA spread_tables = event" && ddb-split even event 4 && write_and_follow &&
	ddb-route -r "$DDB_RPC" -c "SELECT count(*) FROM event" && before=$(figure commits_several_ranges) &&
	seq -f "INSERT INTO event (at) VALUES (%g);" 5001 5100 | ddb-route -r "$DDB_RPC" && test "$(figure commits_several_ranges)" = "$before" &&
	sql "EXPLAIN ROUTE ANALYZE SELECT id FROM event WHERE at > 5000" >out && cat out &&
	test "$(awk -F "\t" "/^event/ && \$7 >= 5" out | wc -l)" = 4 &&
	test "$(sql "SELECT at FROM event ORDER BY id DESC LIMIT 3" | paste -sd " ")" = "5100 5099 5098"
'

test_expect_success 'the past is read and restored, back to the move' '
	write_and_follow && cp expected earlier && grouped=$(now) && write_and_follow &&
	sums_as_of "$grouped" >actual && test_cmp earlier actual &&
	! sums_as_of "$ungrouped" 2>err && grep "table job was made or changed" err &&
	ddb-backup restore saved --to "$grouped" -t job --as job2 && sql "PRAGMA table_groups" | grep "^shop_restored.job2" &&
	test "$(sql "SELECT count(*), sum(firm * id) FROM job2; DROP TABLE job2")" = "$(head -n 1 earlier)"
'

test_expect_success 'GR9: the tables leave again' '
	sql "PRAGMA ungroup_tables = '\''job, log, event'\''" && write_and_follow && test "$(sql "PRAGMA table_groups; PRAGMA integrity_check")" = ok
'

cat >outbox.sql <<'EOF'
INSERT INTO outbox VALUES (2, 7); DELETE FROM outbox WHERE id = 2; PRAGMA group_tables = 'g(outbox.firm)';
INSERT INTO outbox VALUES (3, 7); DELETE FROM outbox WHERE id = 3; PRAGMA spread_tables = outbox;
INSERT INTO outbox VALUES (4, 7); DELETE FROM outbox WHERE id = 1; PRAGMA ungroup_tables = outbox;
INSERT INTO outbox VALUES (5, 7); ALTER TABLE outbox ADD COLUMN more;
EOF
# The operations of a feed, with the ids of their rows.
events() {
	ddb-changes --once "$@" | grep '"outbox"' | sed -E 's/.*"op":"([a-z]+)"(.*"key":\{"id":([0-9]+))?.*/\1\3/' | paste -sd " "
}

test_expect_success 'J23: a feed has each change once, however often its table moves within a batch' '
	sql "CREATE TABLE outbox (id INTEGER PRIMARY KEY, firm INT); INSERT INTO outbox VALUES (1, 7)" && events --cursor outbox && begun=$(now) &&
	ddb-route outbox.sql && all="insert2 delete2 create copy1 insert3 delete3 create copy1 insert4 delete1 create copy4 insert5" &&
	test "$(events --cursor outbox)" = "$all" && test "$(events --from "$begun" -t outbox)" = "create copy1 $all" &&
	sql "DELETE FROM outbox WHERE id = 4; PRAGMA spread_tables = outbox; DELETE FROM outbox WHERE id = 5; DROP TABLE outbox" &&
	test "$(events --cursor outbox)" = "delete4 create copy5 delete5 drop"
'

test_expect_success 'GR6: transactions stay serializable while their tables are spread and grouped' '
	{ ddb-bench check -c 2 -d 15s --timeout 2m >checked 2>&1; echo $? >status; } &
	checker=$!
	test_within 60 moves_of_checked_tables || return
	while [ ! -e status ] || [ ! -e moved ]; do moves_of_checked_tables | ddb-route >>moved; sleep 1; done
	wait $checker
	cat checked && test "$(cat status)" = 0 && grep -c bucket moved && grep -c ^checked moved
'

test_expect_success 'an application under ddb-sqlite groups its tables' '
	sqlite3 app.db "CREATE TABLE job (id INTEGER PRIMARY KEY, firm INT); CREATE TABLE log (firm INT); INSERT INTO job VALUES (1, 5)" &&
	ddb-sqlite adopt app.db && ddb-sqlite run sqlite3 app.db "$group" | grep outside &&
	test "$(ddb-sqlite run sqlite3 app.db "INSERT INTO job (firm) VALUES (7); SELECT * FROM job WHERE rowid = last_insert_rowid()")" = "2|7"
'

test_done
