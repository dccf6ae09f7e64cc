#!/bin/sh
# Indexes and columns come and go while gateways write, and while a node and gateways are killed: rows and entries always fit together.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# Random statements, more than there is time for: id is the key of 3000 rows, a of 100 groups.
statements() {
	awk -v seed="$1" 'BEGIN {
		srand(seed)
		print ".bail off"
		for (i = 0; i < 200000; i++) {
			id = int(rand() * 3000) + 1; a = int(rand() * 100); kind = rand()
			if (kind < .4) printf "INSERT INTO t (id, a, b) VALUES (%d, %d, %d) ON CONFLICT DO UPDATE SET a = excluded.a, b = b + 1;\n", id, a, id
			else if (kind < .6) printf "UPDATE t SET a = a + 1 WHERE id = %d;\n", id
			else if (kind < .8) printf "DELETE FROM t WHERE id = %d;\n", id
			else printf "BEGIN; UPDATE t SET b = b + 1 WHERE a = %d AND id < %d; INSERT OR REPLACE INTO t (id, a) VALUES (%d, %d); COMMIT;\n", a, id, id, a
		}
	}'
}
# Each writer is a gateway of its own.
start_writer() {
	statements "$1" >"$1.sql" && test_start "writer-$1" sh -c "exec ddb-route --timeout 20s <$1.sql"
}

fits() {
	ddb-route --no-header -c "PRAGMA integrity_check" >found && cat found && test "$(cat found)" = ok
}

test_set_up 'a table in three ranges, and four gateways that write' '
	cluster_up && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, a INT, b INT); INSERT INTO t SELECT value, value % 100, 0 FROM generate_series(1, 3000)" &&
	ddb-split even t 3 && for writer in 1 2 3 4; do start_writer "$writer" || return; done
'

test_expect_success 'indexes and columns come and go' '
	for column in c d; do
		ddb-route -c "CREATE INDEX t_a ON t (a); CREATE UNIQUE INDEX t_b ON t (b, id); ALTER TABLE t ADD COLUMN $column INT DEFAULT 7" && fits &&
		ddb-route -c "DROP INDEX t_a; ALTER TABLE t DROP COLUMN $column; DROP INDEX t_b" || return
	done
'

test_expect_success 'while a node is gone, too' '
	cluster_kill node-2 && ddb-route --timeout 30s -c "CREATE INDEX t_a ON t (a)" && fits && cluster_up && ddb-route -c "DROP INDEX t_a"
'

test_expect_success 'a gateway killed amid CREATE INDEX: the same statement finishes it' '
	test_start maker ddb-route -c "CREATE INDEX t_a ON t (a)" && sleep 0.1 || return
	kill -KILL "$(cat maker.pid)"; wait "$(cat maker.pid)"; rm -f maker.pid
	ddb-route --timeout 60s -c "CREATE INDEX IF NOT EXISTS t_a ON t (a)" && fits &&
	ddb-route -c "EXPLAIN QUERY PLAN SELECT b FROM t WHERE a = 5" >plan && cat plan && grep t_a plan
'

test_expect_success 'the writers end, and all rows and entries fit together' '
	for writer in 1 2 3 4; do
		test_stop "writer-$writer"
	done; fits
'

# While a node is gone a commit may have to be given up as unanswered. A statement that had to give up its transaction leaves none for the
# COMMIT on the same line (stdin:LINE:COLUMN).
test_expect_success 'they met nothing but each other' '
	awk -F: "/restart the transaction|deadlock detected|interrupted|ends inside a transaction|answer|outcome/ { refused[FILENAME, \$3] = 1; next }
		/no transaction is active/ && (FILENAME, \$3) in refused { next } { print FILENAME \": \" \$0 }" writer-?.err >errors
	cat errors; wc -l writer-?.err; test ! -s errors && cluster_down
'

test_done
