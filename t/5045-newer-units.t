#!/bin/sh
# The unit tests of SQL have the same answers with the newest SQLite and with the grammar of Debian 13.
test_ci_only=yes
test_seconds=3000
test_computes=60
. t/lib/tap.sh
. "$top/t/lib/newer.sh"

# The usual run keeps to PostgreSQL's dialect, which both libraries touch, without its slowest cases.
DDB_UNITS_WITHOUT=$(test_size 'batches: each shape*,batches: seeded*,comments: none changes*,lists may*,open sessions*' '')
export DDB_UNITS DDB_UNITS_WITHOUT
for DDB_UNITS in pg $(test_size '' sql); do
	with_newer 0001
done

test_done
