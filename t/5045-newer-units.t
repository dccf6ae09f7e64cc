#!/bin/sh
# The unit tests of SQL have the same answers with the newest SQLite and with the grammar of Debian 13.
test_ci_only=yes
test_seconds=3000
test_computes=100
. t/lib/tap.sh
. "$top/t/lib/newer.sh"

export DDB_UNITS
for DDB_UNITS in pg sql; do
	with_newer 0001
done

test_done
