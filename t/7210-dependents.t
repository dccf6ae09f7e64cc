#!/bin/sh
# Each kind of dependent, after each change of what it uses, has the rows, types and errors that it has in a real PostgreSQL.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

agree() {
	/usr/bin/python3 -B "$top/t/dependents/run.py" 'user=ddb' "$postgresql" "$@" >differences &&
		test_cmp /dev/null differences
}

test_set_up 'both servers' 'postgresql_up C && pg_up pg --data db'
test_expect_success 'all changes in a random order, and a dump of the result' 'agree history $(seq 0 "$(test_size 1 20)")'
test_expect_success 'drops, beside each dependent' 'agree drops "$(test_size 3 1)"'
test_expect_long 'each change by itself' 'agree changes'
test_done
