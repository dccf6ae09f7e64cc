#!/bin/sh
# Each type in each operation, and random statements, have the answers that a real PostgreSQL gives.
test_seconds=3600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

agree() {
	kind=$1 && shift &&
		/usr/bin/python3 -B "$top/t/answers/run.py" "$kind" "$postgresql" "$@" >wanted 2>errors && test -s wanted &&
		BEFORE="PRAGMA disabled_mechanisms = '${disabled-}'" /usr/bin/python3 -B "$top/t/answers/run.py" "$kind" user=ddb "$@" >got 2>own-errors && test_cmp wanted got
}
# shellcheck disable=SC2046 # a word for each seed
agree_on_shapes() {
	(export SHAPES=yes && agree postgresql 250 $(seq "$(test_size 2 60)") && test_cmp /dev/null errors)
}

test_set_up 'both servers' 'postgresql_up C.UTF-8 && pg_up pg --data db'
test_expect_success 'each type has one order, in queries, indexes and constraints' 'agree matrix'
test_expect_success 'random queries and changes' 'agree postgresql 250 $(seq "$(test_size 9 600)") && test_cmp /dev/null errors'
test_expect_success 'deep shapes of joins, compounds and views' 'agree_on_shapes'
newest=$top/build/sqlite/lib
if [ -f "$newest/libsqlite3.so.0" ]; then
	test_expect_success 'both with the newest SQLite, which folds a test of a constant into a number' '
		(export LD_LIBRARY_PATH="$newest" && pg_up newest --data newest && agree_on_shapes &&
			test "$(answer "SELECT n FROM generate_series(1, 2) n ORDER BY 1 IS NOT NULL, (n > 1 AND 1 IS NULL) IS NOT NULL, -n" | xargs)" = "2 1" &&
			agree postgresql 250 $(seq "$(test_size 1 100)"))
	'
else
	test_skip 'both with the newest SQLite' 'no newer SQLite in build/sqlite: scripts/check fetches it'
fi
test_expect_success 'the same when two threads share every query that can be split' '
	pg_up threads --data shared --threads 2 --spin 0 && disabled=fragment_costs && agree postgresql 250 $(seq 1001 "$(test_size 1003 1100)")
'
test_done
