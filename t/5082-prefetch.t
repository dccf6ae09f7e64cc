#!/bin/sh
# Pipelines, messages, functions and replays read their rows together, and wrong guesses change nothing (PF1 to PF4).
unset DDB_TEST_BATCHES # forced batches take other requests
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
command -v python3 >/dev/null || test_skip_all 'no python3'

prefetch() {
	python3 -B "$top/t/prefetch/run.py" "$@"
}

test_set_up 'a cluster' '
	cluster_up -n 1 -m 1 -t 1 && PGPORT=$(echo "$DDB_PG" | sed "s|.*:||; s|/.*||") &&
	test -n "$PGPORT" && export PGPORT && sql -f "$top/t/prefetch/tables.sql"
'

test_expect_success 'a new order takes six requests at most, and a loop a few' 'prefetch counts'

test_expect_success 'a wrong guess has no effect, and a statement sees what was committed during a wait' 'prefetch schedules'

test_expect_success 'random scripts have the same answers without prefetching, over several ranges' '
	ddb-split at stock 6 && prefetch answers "$(test_size 15 1000)"
'

test_done
