#!/bin/sh
# On both sides of each count or size at which ddb takes another path, it has the answers of sqlite3 and of PostgreSQL.
test_seconds=1800
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

# agree KIND LARGEST: in both dialects, by rows and in batches.
agree() {
	for dialect in sqlite postgresql; do
		python3 -B "$top/t/answers/thresholds.py" $dialect "$@" >$dialect.sql || return
	done &&
		sqlite3 -bail -list -cmd '.output in-sqlite' <sqlite.sql && grep -q ^size in-sqlite &&
		sql -At -f postgresql.sql "$postgresql" >in-postgresql && grep -q ^size in-postgresql &&
		for batches in $(test_size off 'off auto force'); do
			{ echo '.mode list' && cat sqlite.sql; } | DDB_TEST_BATCHES=$batches ddb-route --no-header >got && test_cmp in-sqlite got || return
		done &&
		for batches in $(test_size force 'off auto force'); do
			PGOPTIONS="-c ddb.batches=$batches" sql -At -f postgresql.sql >got && test_cmp in-postgresql got || return
		done
}

test_set_up 'both servers' 'postgresql_up C.UTF-8 && cluster_up -n 1 -m 1 && pg_up'
test_expect_success 'rows' 'agree rows "$(test_size 2048 100000)"'
test_expect_success 'values in a list' 'agree values "$(test_size 1024 100000)"'
test_expect_success 'conditions and columns' 'agree terms 500'
test_expect_success 'lengths' 'agree bytes "$(test_size 70000 2000000)"'
test_done
