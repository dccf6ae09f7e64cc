#!/bin/sh
# A gateway stays within its memory: large transactions spill, and what cannot spill fails alone.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

rows=$(test_size 24000 120000)
fails_with() {
	! sql --set=VERBOSITY=verbose --command="$2" 2>err && cat err && grep -q "$1" err
}
# Whether the gateway has never had more than 128 MB.
stayed_small() {
	awk '/VmHWM/ { print; exit $2 > 128 * 1024 }' "/proc/$pg_pid/status"
}

test_expect_success 'sizes that make no sense are refused' '
	test_expect_code 64 ddb-route --memory 1MB -c "SELECT 1" 2>err && grep "at least 64MB" err &&
	test_expect_code 64 ddb-route --transaction-max much -c "SELECT 1" 2>err && grep "not a limit" err
'

test_set_up 'a cluster, and a gateway with 128 MB' '
	cluster_up -m 1 -n 1 -t 1 && pg_up pg --memory 128MB --timeout 120s --spin 0 &&
	sql -c "CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, n int, pad text)" \
		-c "CREATE TABLE part (id int PRIMARY KEY, item int REFERENCES item ON DELETE CASCADE)" -c "CREATE INDEX ON part (item)" &&
	ddb-split at item $((rows / 2))
'

test_expect_success 'COPY, and INSERT from a query' '
	seq "$rows" | awk "{ printf \"%d\t%d\t0\t%3000d\n\", \$1, -\$1, \$1 }" | sql -c "COPY item FROM STDIN" &&
	sql -c "INSERT INTO part SELECT id, id FROM item" && test "$(answer "SELECT count(*) FROM part")" = "$rows" && stayed_small
'

test_expect_success 'UPDATE and DELETE around a savepoint' '
	sql -c "BEGIN ISOLATION LEVEL READ COMMITTED" -c "UPDATE item SET n = 1" -c "SAVEPOINT s" -c "DELETE FROM item WHERE id % 2 = 0" \
		-c "ROLLBACK TO s" -c "DELETE FROM item WHERE id % 3 = 0" -c COMMIT &&
	test "$(answer "SELECT sum(n) FROM item JOIN part USING (id)")" = $((rows - rows / 3)) && stayed_small
'

test_expect_success 'an UPDATE of a unique column by a join, with RETURNING' '
	answer "UPDATE item SET code = part.id FROM part WHERE part.item = item.id RETURNING pad" | wc -l >count &&
	test "$(cat count)" = $((rows - rows / 3)) && test "$(answer "SELECT count(*) FROM item WHERE code < 0")" = 0 && stayed_small
'

test_expect_success 'a duplicate in the last batch takes back all before it' '
	fails_with 23505 "INSERT INTO item SELECT -id, CASE id WHEN 1 THEN 1 END, 0, pad FROM item WHERE id < 6000" &&
	test "$(answer "SELECT min(id) FROM item")" = 1
'

test_expect_success 'AFTER triggers get each row of COPY, INSERT and UPDATE, in order' '
	sql -c "CREATE TABLE watched (id int PRIMARY KEY, pad text)" -c "CREATE TABLE audit (n serial PRIMARY KEY, id int, was int, is_now int)" \
		-c "CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN
			INSERT INTO audit (id, was, is_now) VALUES (NEW.id, length(OLD.pad), length(NEW.pad)); RETURN NULL; END \$\$" \
		-c "CREATE TRIGGER added AFTER INSERT ON watched FOR EACH ROW EXECUTE FUNCTION audit()" \
		-c "CREATE TRIGGER changed AFTER UPDATE OF pad ON watched FOR EACH ROW WHEN (NEW.id % 2 = 0) EXECUTE FUNCTION audit()" &&
	seq $((rows / 2)) | awk "{ printf \"%d\t%3000d\n\", \$1, \$1 }" | sql -c "COPY watched FROM STDIN" &&
	sql -c "INSERT INTO watched SELECT id + $((rows / 2)), pad FROM watched ORDER BY id" -c "UPDATE watched SET pad = pad || 1" &&
	{ seq -f "%.0f||3000" "$rows" && seq -f "%.0f|3000|3001" 2 2 "$rows"; } >expect &&
	answer "SELECT id, was, is_now FROM audit ORDER BY n" >actual && test_cmp expect actual && stayed_small
'

test_expect_success 'what cannot spill fails with 53200, and the gateway goes on' '
	fails_with 53200 "SELECT length(string_agg(pad || pad || pad, chr(44))) FROM item" &&
	test "$(answer "SELECT max(n) FROM item")" = 1
'

test_expect_success 'a full temporary disk fails the statement, and the transaction goes on' '
	prlimit --pid "$pg_pid" --fsize=1000000 &&
	sql --set=ON_ERROR_STOP=0 --set=ON_ERROR_ROLLBACK=on --set=VERBOSITY=verbose -c BEGIN -c "UPDATE item SET n = 5 WHERE id = 1" \
		-c "UPDATE item SET n = 9" -c "UPDATE item SET n = 9, pad = repeat(pad, 20) WHERE id < 600" -c COMMIT 2>err &&
	cat err && test "$(grep -c 53100 err)" = 2 && test "$(answer "SELECT max(n) FROM item")" = 5
'

test_expect_success 'a temporary table that exceeds a quota says so' '
	fails_with 58030 "CREATE TEMP TABLE scratch (pad text); INSERT INTO scratch SELECT repeat(chr(97), 1000) FROM generate_series(1, 100000)" &&
	grep TMPDIR err
'

test_expect_success 'the limit of a transaction is a setting, and new tables have none' '
	! ddb-route --transaction-max 1MB -c "UPDATE item SET n = 0 WHERE id < 2000" 2>err && grep "limit of 1048576.*--transaction-max" err &&
	DDB_TRANSACTION_MAX=1MB ddb-route -t 120s --memory 64MB \
		-c "BEGIN; CREATE TABLE copy (pad); INSERT INTO copy SELECT pad FROM item WHERE id <= 3000; COMMIT" &&
	test "$(answer "SELECT count(*) FROM copy")" = 2000
'

test_expect_success 'a named transaction that spills commits once' '
	add() { ddb-route -t 120s --memory 64MB --txn-id once -c "INSERT INTO copy SELECT * FROM copy"; } &&
	add && { add || true; } && test "$(answer "SELECT count(*) FROM copy")" = 4000
'

test_done
