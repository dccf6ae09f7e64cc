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

# shapes LIBRARIES FILE [COMMAND...]
shapes() {
	libraries=$1 file=$2 && shift 2 &&
		seq "$(test_size 2 60)" | LD_LIBRARY_PATH=$libraries SHAPES=yes xargs "$@" /usr/bin/python3 -B "$top/t/answers/run.py" sqlite "$file" 250
}
newest=$top/build/sqlite/lib
if [ -f "$newest/libsqlite3.so.0" ]; then
	test_expect_success 'deep shapes have the answers of the newest SQLite, with either library' '
		shapes "$newest" :memory: >wanted 2>errors && test -s wanted && test_cmp /dev/null errors &&
		shapes "" adopted.db ddb-sqlite run -- >got && test_cmp wanted got &&
		shapes "$newest" adopted.db ddb-sqlite run -- >got && test_cmp wanted got
	'
else
	test_skip 'deep shapes' 'no newer SQLite in build/sqlite: scripts/check fetches it'
fi
test_done
