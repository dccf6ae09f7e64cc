#!/bin/sh
# An expression has PostgreSQL's answer in every place where it can stand, and a domain holds for every writer.
test_seconds=1800
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
[ -z "${DDB_TEST_LONG-}" ] || . "$top/t/lib/postgresql.sh"

has_recorded_answers() {
	BEFORE=${2-} /usr/bin/python3 -B "$top/t/places/run.py" "$1" >got 2>errors && test_cmp "$top/t/places/answers.txt" got
}

test_set_up 'a gateway with two threads' 'pg_up pg --data db --threads 2 --spin 0'
test_expect_success 'each expression in each place' 'has_recorded_answers user=ddb "PRAGMA disabled_mechanisms = fragment_costs"'
test_expect_long 'PostgreSQL gives the recorded answers' 'postgresql_up C.UTF-8 && has_recorded_answers "$postgresql"'
test_expect_success 'each statement of a transaction has its own statement_timestamp()' '
	answer "CREATE TABLE event (at timestamptz DEFAULT statement_timestamp())" &&
	sql -1 -c "INSERT INTO event DEFAULT VALUES" -c "SELECT pg_sleep(0.05)" -c "INSERT INTO event DEFAULT VALUES" &&
	test "$(answer "SELECT count(DISTINCT at) FROM event")" = 2
'
test_expect_success 'COPY checks the domains within arrays and composites' '
	answer "CREATE TABLE bill (parts shop.cents[], top priced, tag text CHECK (tag ~* \$\$^a\$\$))" &&
	echo "{1},(1),A" | answer "COPY bill FROM STDIN CSV" &&
	! echo "{-1},," | answer "COPY bill FROM STDIN CSV" 2>err && grep "violates check" err &&
	! echo ",(-1)," | answer "COPY bill FROM STDIN CSV" 2>err && grep "violates check" err
'
test_expect_success 'so does a client in the dialect of SQLite' '
	kill "$pg_pid" && wait "$pg_pid" &&
	ddb-route --data db -c "INSERT INTO bill SELECT * FROM bill" &&
	! ddb-route --data db -c "UPDATE bill SET parts = replace(parts, 1, -1)" 2>err && grep "violates check" err
'
test_done
