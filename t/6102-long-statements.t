#!/bin/sh
# A long statement leaves the gateway to others: it yields and can be cancelled within one call, and its triggers and subqueries spill.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# Each of these statements would take many minutes.
times_out() {
	! sql -c "SET statement_timeout = 300" -c "$1" 2>err && cat err && grep -q "statement timeout" err
}
endless_match="repeat('a', 16000000) ~ '(a?){250}(a?){250}(a?){250}b'"
cancel_match() {
	answer "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'SELECT repeat%'" && grep -q "user request" cancelled
}

rows=$(test_size 3000 30000)
# The rows have 60 MB, or ten times as much.
stayed_small() {
	awk '/VmHWM/ { print; exit $2 > 128 * 1024 }' "/proc/$pg_pid/status"
}

cat >schema.sql <<EOF
CREATE TABLE item (id int PRIMARY KEY, n int, pad text);
INSERT INTO item SELECT i, 1, repeat('x', 20000) FROM generate_series(1, $rows) i;
CREATE TABLE log (place serial PRIMARY KEY, what bigint);
CREATE FUNCTION log_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
	IF NEW.id % 100 = 0 THEN INSERT INTO log (what) VALUES (NEW.id + length(OLD.pad)); END IF; RETURN NULL; END';
CREATE FUNCTION log_sum() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
	INSERT INTO log (what) SELECT sum(b.n - a.n) FROM a JOIN b USING (id); RETURN NULL; END';
CREATE FUNCTION stubborn(n int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS \$\$ BEGIN
	RETURN n > 0 AND $endless_match; EXCEPTION WHEN OTHERS THEN RETURN false; END \$\$;
CREATE TABLE indexed (n int);
CREATE INDEX ON indexed (stubborn(n));
EOF

cat >endless.sql <<EOF
SELECT $endless_match
SELECT max(md5(repeat('abcdefg' || g, 1000000))) FROM generate_series(1, 100000) g
SELECT repeat('a', 1000000) LIKE '%' || repeat('a', 500000) || 'b'
SELECT sqrt(('0.' || repeat('7', 16000))::numeric)
SELECT max(crypt(g::text, gen_salt('bf', 10))) FROM generate_series(1, 100000) g
SELECT stubborn(1)
INSERT INTO indexed VALUES (1)
DO \$\$ BEGIN LOOP PERFORM md5(repeat('a', 9000000)); END LOOP; END \$\$
EOF

test_set_up 'a cluster, and a gateway with 128 MB' '
	cluster_up -m 1 -n 1 -t 1 && pg_up pg --memory 128MB --timeout 120s --spin 0 && sql -f schema.sql
'

test_expect_success 'deferred triggers and transition tables spill, with a subquery in SET and a savepoint' '
	sql -c "CREATE CONSTRAINT TRIGGER late AFTER UPDATE ON item INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION log_row()" \
		-c "CREATE TRIGGER whole AFTER UPDATE ON item REFERENCING OLD TABLE a NEW TABLE b EXECUTE FUNCTION log_sum()" \
		-c BEGIN -c "UPDATE item SET n = n + (SELECT max(n) FROM item)" \
		-c "SAVEPOINT s" -c "UPDATE item SET n = 0 WHERE id <= 200" -c "SET CONSTRAINTS ALL IMMEDIATE" -c "ROLLBACK TO s" -c COMMIT \
		-c "DROP TRIGGER late ON item" -c "DROP TRIGGER whole ON item" &&
	{ echo "$rows" && seq 20100 100 $((20000 + rows)); } >expect &&
	answer "SELECT what FROM log ORDER BY place" >actual && test_cmp expect actual && stayed_small
'

test_expect_success 'in the dialect of SQLite, a subquery in SET that spills still sees the earlier rows' '
	ddb-route -t 120s --memory 96MB \
		-c "UPDATE item SET pad = NULL, n = 1 + (SELECT n FROM item AS other WHERE id = item.id - 1) WHERE id > 1" &&
	test "$(answer "SELECT count(*) FROM item WHERE n = id + 1")" = "$rows"
'

test_set_up 'a gateway with room for large values' 'pg_up roomy --spin 0'

while read -r statement; do
	test_expect_success "a timeout ends $statement" 'times_out "$statement" </dev/null'
done <endless.sql

test_expect_success 'another session is served during one regular expression, and cancels it' '
	{ sql -c "SELECT $endless_match" 2>cancelled & } && test_within 120 cancel_match
'

test_done
