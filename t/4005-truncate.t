#!/bin/sh
# TRUNCATE waits for open writers, however either side is connected.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'psql is missing'

# Each runs the statements of its standard input.
shell() { ddb-route --no-header; }
remote() { ddb-route --no-header --remote "$DDB_RPC"; }
postgresql() { psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG"; }

# writer CLIENT STATEMENTS: inserts a row, and runs the statements once there is a file "go". Returns when the row is written.
writer() {
	rm -f go && : >writer.out
	{
		echo "BEGIN; INSERT INTO t VALUES (1); SELECT 4711;"
		test_within 60 test -e go >&2
		echo "$2"
	} | "$1" >writer.out 2>&1 &
	writer=$!
	test_within 30 grep 4711 writer.out
}

# truncator CLIENT: returns when it has waited long enough to look for a deadlock (TL4).
truncator() {
	echo "BEGIN; UPDATE other SET n = n + 1 WHERE id = 1; TRUNCATE t; COMMIT;" | "$1" >truncator.out 2>&1 &
	truncator=$!
	test_within 30 somebody_waits
}
somebody_waits() { ddb-oracle get --prefix lock_wait/ | grep lock_wait/; }
waits_at_gate() { echo "SELECT 4711 FROM pg_locks WHERE NOT granted;" | postgresql | grep 4711; }

test_set_up 'a cluster' '
	cluster_up -n 1 -m 1 &&
	echo "CREATE TABLE t (a int); CREATE TABLE other (id INTEGER PRIMARY KEY, n int); INSERT INTO other VALUES (1, 0);" | shell
'

for pair in shell:postgresql postgresql:shell remote:remote shell:shell; do
	test_expect_success "TRUNCATE by ${pair#*:} waits for a writer by ${pair%:*}" '
		writer "${pair%:*}" "COMMIT;" && truncator "${pair#*:}" && touch go && wait "$writer" && wait "$truncator" &&
		test "$(echo "SELECT count(*) FROM t;" | shell)" = 0
	'
done

for client in shell postgresql; do
	test_expect_success "TL4: TRUNCATE by $client ends if the writer waits for its row" '
		writer shell "UPDATE other SET n = 0 WHERE id = 1; COMMIT;" && truncator "$client" && touch go &&
		! wait "$truncator" && grep deadlock truncator.out && wait "$writer"
	'
done

test_expect_success 'a new writer waits for a TRUNCATE outside of a transaction, and keeps its row' '
	writer postgresql "COMMIT;" && { echo "TRUNCATE t;" | remote & truncator=$!; } && test_within 30 somebody_waits &&
	{ echo "INSERT INTO t VALUES (2);" | remote & late=$!; } && test_within 30 waits_at_gate &&
	touch go && wait "$writer" && wait "$truncator" && wait "$late" && test "$(echo "SELECT a FROM t;" | shell)" = 2
'

test_done
