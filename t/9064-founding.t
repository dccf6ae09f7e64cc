#!/bin/sh
# Programs that are started together with their cluster, and connect before it has an id.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

base=$(cluster_free_base)
export DDB_ORACLE=127.0.0.1:$((base + 1)),127.0.0.1:$((base + 2)),127.0.0.1:$((base + 3))

founder() {
	test_start "oracle-$1" ddb-oracle serve --spin 0 -d "oracle-$1" -l "127.0.0.1:$((base + $1))" --peers "$DDB_ORACLE" --replicas 1 &&
		test_within 60 grep event=started "oracle-$1.err"
}

# One founder is paused, so that the others have time to greet the backup without an id too.
test_expect_success 'a backup that has waited for the founding can be continued' '
	founder 1 && test_start backup ddb-backup full --rate 0 --timeout 200s --hold 1h saved && test_within 60 grep "still waiting" backup.err &&
	kill -STOP "$(cat oracle-1.pid)" && founder 2 && founder 3 && sleep 4 && kill -CONT "$(cat oracle-1.pid)" &&
	test_start node ddb-node serve --spin 0 -d node && wait "$(cat backup.pid)" && ddb-backup incr --rate 0 saved && ls saved/*.incr
'

test_done
