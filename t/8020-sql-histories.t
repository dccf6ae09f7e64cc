#!/bin/sh
# Random transactions of PostgreSQL's clients and of SQLite's programs, under faults, give the same replies when they run one by one.
test_seconds=2400
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

command -v openssl >/dev/null || test_skip_all 'no openssl: install openssl'

# histories CHECK SEED: runs a check of t/histories/run.py in a new directory.
histories() {
	mkdir "$1-$2" && (
		cd "$1-$2" && PYTHONPATH=$top/scripts/soak.d \
			/usr/bin/python3 -B "$top/t/histories/run.py" "$1" "$2" "$(test_size 600 3000)" "127.0.0.1:$model_port"
	)
}

test_set_up 'a PostgreSQL to replay in' 'postgresql_up C && psql -Xq "$postgresql" -c "CREATE ROLE soak LOGIN CREATEDB"'

test_expect_success 'the check finds an anomaly at REPEATABLE READ' '
	histories repeatable-read 1 >found && grep "^the replay differs" found
'

test_expect_success 'the check finds a reader that misses an earlier commit' '
	histories stale-reads 1 >found && grep "^no state within its time" found
'

for seed in ${DDB_SEEDS:-$(test_size 1 '1 2 3')}; do
	test_expect_success "PostgreSQL gives every reply again, seed $seed" 'histories postgresql $seed'
	test_expect_success "also to transactions that lose their locks, seed $seed" 'histories lost-locks $seed'
	test_expect_success "a SQLite file gives every reply again, seed $seed" 'histories sqlite $seed'
done

test_done
