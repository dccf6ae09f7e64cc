#!/bin/sh
# ddb-oracle lock: a job runs while nobody else runs it, and ends before anybody else may.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

base=$(cluster_free_base)
DDB_ORACLE=127.0.0.1:$((base + 1))
export DDB_ORACLE
serve() {
	test_start oracle ddb-oracle serve --data oracle --listen "$DDB_ORACLE" && test_within 30 ddb-oracle time --timeout 1s
}

test_expect_success 'the command gets its arguments, its status is told, and the lock is free again' '
	serve && test "$(ddb-oracle lock job printf "%s-%s" -n --help)" = "-n---help" &&
	test_expect_code 3 ddb-oracle lock --ttl 5s job sh -c "exit 3" && test_expect_code 1 ddb-oracle get job &&
	test "$(ddb-oracle lock job -- echo status)" = status && test_expect_code 127 ddb-oracle lock job no-such-command 2>err && grep no-such-command err &&
	test_expect_code 64 ddb-oracle lock job 2>err && cat err && test_expect_code 143 ddb-oracle lock job sh -c "kill \$\$"
'

test_expect_success 'one at a time, however many want it' '
	for i in 1 2 3 4; do
		test_start "job-$i" ddb-oracle lock job sh -c "mkdir there && echo \$DDB_LOCK_REVISION >>revisions && sleep 0.3 && rmdir there" || return
	done &&
	for i in 1 2 3 4; do wait "$(cat "job-$i.pid")" || return; done && rm job-*.pid &&
	test "$(wc -l <revisions)" = 4 && sort -n -u revisions | test_cmp - revisions
'

test_expect_success 'a job that outlasts its lease keeps the lock; who will not wait is told who has it' '
	test_start long ddb-oracle lock --ttl 6s job sh -c ": >began; until test -e enough; do sleep 0.5; done" && test_within 30 test -e began && sleep 8 &&
	test_expect_code 75 ddb-oracle lock --no-wait job echo twice >out 2>err && grep "locked by $(uname -n)" err && test_cmp /dev/null out &&
	: >enough && wait "$(cat long.pid)" && rm long.pid
'

test_expect_success 'who dies leaves the lock to others, and the job ends with him' '
	test_start long ddb-oracle lock --ttl 6s job sh -c "echo \$\$ >inner; exec sleep 60" && test_within 10 test -s inner &&
	{ test_stop long KILL || true; } && test_within 5 test_gone "$(cat inner)" && test "$(ddb-oracle lock job echo mine)" = mine
'

test_expect_success 'a signal reaches the job' '
	test_start long ddb-oracle lock job sh -c "trap \"echo bye; exit 5\" TERM; : >ready; while :; do sleep 0.1; done" && test_within 10 test -e ready &&
	{ test_stop long; test $? -eq 5; } && grep bye long.out && test_expect_code 1 ddb-oracle get job
'

test_expect_success 'without an oracle the job is ended before the lease may be over' '
	test_start long ddb-oracle lock --ttl 12s job sh -c "trap \"\" TERM; while :; do date +%s.%N >>alive; sleep 0.1; done" &&
	test_within 10 test -s alive && test_expect_code 137 test_stop oracle KILL &&
	killed=$(date +%s.%N) &&
	{ wait "$(cat long.pid)"; test $? -eq 69; } && rm long.pid && grep "was lost" long.err &&
	echo "$killed $(tail -n 1 alive)" | awk "{ exit !(\$2 - \$1 < 12) }"
'

test_done
