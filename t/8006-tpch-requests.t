#!/bin/sh
# No query of TPC-H takes 1000 requests, up to scale 0.1.
test_seconds=900
test_computes=10
. t/lib/tap.sh

/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'

test_expect_success 'all 22 queries end, each with fewer than 1000 requests' '
	TMPDIR=$trash "$top/scripts/speed" --tpch --alone --scale "$(test_size 0.02 0.1)" --rounds 1 --seconds 200 --tsv >table; cat table &&
	awk -F "\t" "
		NR == 1 { for (i = 1; i <= NF; i++) column[\$i] = i }
		/^q[0-9]/ { requests = \$column[\"requests\"] + 0; good += requests > 0 && requests < 1000 }
		END { exit good != 22 }" table
'

test_done
