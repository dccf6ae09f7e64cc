#!/bin/sh
# Random statements have the same answers in an adopted database as in a file.
test_seconds=3600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

seeds=$(seq "$(test_size 4 100)")

test_set_up 'an adopted database' '
	cluster_up -n 1 -m 1 && ddb-oracle put config/replicas 1 &&
	sqlite3 adopted.db "PRAGMA journal_mode = WAL" && ddb-sqlite adopt adopted.db
'
test_expect_success 'random queries and changes' '
	/usr/bin/python3 -B "$top/t/answers/run.py" sqlite :memory: 250 $seeds >wanted 2>errors && test -s wanted && test_cmp /dev/null errors &&
	ddb-sqlite run -- /usr/bin/python3 -B "$top/t/answers/run.py" sqlite adopted.db 250 $seeds >got && test_cmp wanted got
'
test_done
