#!/bin/sh
# MERGE beside other transactions.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

merge='MERGE INTO t USING (VALUES (1), (2)) s (i) ON id = i
	WHEN MATCHED AND n >= 100 THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT VALUES (i, -1)'

rows() {
	answer 'SELECT * FROM t ORDER BY id' | paste -s -d ' ' -
}
one_waits() {
	test "$(answer "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'")" = 1
}
# behind STATEMENT LEVEL: runs the MERGE while another transaction has run the statement, and commits that once it waits.
behind() {
	answer 'DELETE FROM t; INSERT INTO t VALUES (1, 0), (2, 0)' && rm -f holds || return
	{ echo "BEGIN; $1;" && printf '%s\n' '\! touch holds' && test_within 60 one_waits >&2 && echo 'COMMIT;'; } | sql &
	holder=$!
	test_within 60 test -e holds &&
		sql -v VERBOSITY=sqlstate -c "BEGIN ISOLATION LEVEL $2" -c 'SELECT sum(n) FROM t' -c "$merge" -c COMMIT 2>err
	wait "$holder"
}

test_set_up 'a gateway' '
	cluster_up -n 1 -m 1 && pg_up && answer "CREATE TABLE t (id int PRIMARY KEY, n int)"
'
test_expect_success 'at read committed it continues with the new values, and chooses its actions by them' '
	behind "UPDATE t SET n = id * 50" "READ COMMITTED" && test "$(rows)" = "1|51"
'
test_expect_success 'a row that was deleted meanwhile is not matched' '
	behind "DELETE FROM t WHERE id = 2" "READ COMMITTED" && test "$(rows)" = "1|1 2|-1"
'
test_expect_success 'the other levels get a conflict' '
	behind "UPDATE t SET n = 7" "REPEATABLE READ" && grep 40001 err && test "$(rows)" = "1|7 2|7" &&
	behind "UPDATE t SET n = 7" SERIALIZABLE && grep 40001 err && test "$(rows)" = "1|7 2|7"
'
test_expect_success 'no update is lost, and no statement starves' '
	for _ in $(seq 15); do echo "$merge;"; done >merges.sql &&
	seq 4 | xargs -P 4 -I % psql -Xq -v ON_ERROR_STOP=1 -f merges.sql && test "$(rows)" = "1|67 2|67" &&
	answer "UPDATE t SET n = 0" &&
	seq 4 | xargs -P 4 -I % psql -Xq -c "SET default_transaction_isolation = \"read committed\"" -f merges.sql &&
	test "$(rows)" = "1|60 2|60"
'
test_done
