#!/bin/sh
# No wrapper of t/wrappers changes the answer to a recorded or generated statement, alone or beside another.
test_seconds=14400
[ -n "${DDB_TEST_LONG-}" ] || test_seconds=3600
test_computes=120
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

/usr/bin/python3 -c 'import msgpack, psycopg' 2>/dev/null || test_skip_all 'install python3-msgpack and python3-psycopg'

# wrapped [run.py's arguments]
wrapped() {
	cluster_base=$(cluster_free_base) &&
		/usr/bin/python3 -B "$top/t/wrappers/run.py" --seed "${DDB_SEED:-1}" "$cluster_base" "$model_port" "$@"
}

test_set_up 'PostgreSQL' 'postgresql_up C.UTF-8'
# shellcheck disable=SC2034  # the case uses it
sizes=$(test_size '--part 0.15 --each 2 --generated 1 --pairs 10' '--generated 10 --pairs 2000')
test_expect_success 'each wrapper applies often enough, and changes no answer' '
	{ wrapped $sizes >counts || echo failed >>counts; } && cat counts && test "$(tail -n 1 counts)" != failed
'
sed -n 's/^skipped: //p' counts >skipped
while read -r name reason; do test_skip "the wrapper $name" "it $reason: scripts/check --all fetches it"; done <skipped

if [ -d "${DDB_SHARED:+$DDB_SHARED/slt}" ]; then
	test_expect_long 'nor does one in files of sqllogictest' '
		wrapped "$DDB_SHARED"/slt/evidence/*.test "$DDB_SHARED"/slt/select[12].test "$DDB_SHARED"/slt/index/orderby/10/*.test
	'
else
	test_skip 'files of sqllogictest' 'none at hand (set DDB_SHARED)'
fi
test_done
