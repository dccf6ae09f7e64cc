#!/bin/sh
# GR1, GR3 on real processes: upkeep alone spreads tenants over six nodes, and their transactions still commit in one range.
test_seconds=600
. t/lib/tap.sh
command -v psql >/dev/null || test_skip_all 'no psql: install postgresql-client'

holds() { # WORKLOAD CONDITION, in which is["NAME"] is a column
	awk -F '\t' -v workload="$1" '
		NR == 1 { split($0, names) }
		$1 == workload { for (i in names) is[names[i]] = $i; good = '"$2"' }
		END { exit !good }' table
}

test_expect_success 'the benchmark runs, and leaves nothing' '
	mkdir tmp && TMPDIR=$trash/tmp "$top/scripts/speed" --nodes 6 --only "databases" --scale 6 --rate 6 --settle 110 --seconds 2 >table &&
	cat table && test -z "$(ls tmp)"
'

test_expect_success 'with a database for each tenant, no commit has two phases, and no node has half of the requests' '
	holds databases "is[\"prepares\"] == 0 && is[\"ranges\"] >= 4 && is[\"requests_%\"] < 50"
'

test_done
