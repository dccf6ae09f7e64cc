#!/bin/sh
# ddb-split auto on real processes, with low thresholds: ranges are cut, spread and repaired while nobody does a thing.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# configure KEY VALUE ...: settings.
configure() {
	while [ $# -gt 0 ]; do
		ddb-oracle put "config/$1" "$2" >/dev/null || return
		shift 2
	done
}
column() { # NAME: of ddb-split list
	ddb-split list --tsv 2>/dev/null | awk -F '\t' -v name="$1" 'NR == 1 { for (i = 1; i <= NF; i++) if ($i == name) wanted = i; next } { print $wanted }'
}
is_looked_after_by() { # PID
	ddb-status "$cluster" 2>/dev/null | grep "looked after by process $1 on "
}
has_ranges() { # MIN
	[ "$(column id | wc -l)" -ge "$1" ]
}
has_leaders() { # MIN
	[ "$(column leader | sort -u | grep -c '[0-9]')" -ge "$1" ]
}
is_on() { # NODE: several ranges are
	[ "$(column replicas | grep -cw "$1")" -ge 2 ]
}
is_off() { # NODE: all ranges are, and have three replicas
	column replicas >replicas && test -s replicas && ! grep -w "$1" replicas && ! grep -vE '^[0-9]+,[0-9]+,[0-9]+$' replicas
}

test_expect_success 'who looks after the ranges comes with the cluster, and ddb-status names him' '
	cluster_up -m 1 -n 4 && ddb-status "$cluster" >status && grep "Nobody looks after the ranges" status &&
	cluster_up -a && test_within 15 is_looked_after_by "$(cluster_pid auto-1)"
'

test_expect_success 'a second one stands by, and takes over when the first one ends' '
	test_expect_code 75 ddb-split auto --once 2>err && grep "looked after by process $(cluster_pid auto-1) on" err &&
	configure split_bytes 60000 balance_after 1 repair_after 3 &&
	test_start auto ddb-split auto --every 500ms --tsv && auto=$(cat auto.pid) && test_within 10 grep "standing by" auto.err &&
	kill -TERM "$(cluster_pid auto-1)" && test_within 10 test_gone "$(cluster_pid auto-1)" && test_within 5 is_looked_after_by "$auto"
'

test_expect_success 'a table grows: its ranges are cut, and led by several nodes, the fourth one among them' '
	ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, text TEXT);
		INSERT INTO t SELECT value, printf(\"%0500d\", value) FROM generate_series(1, 1000)" &&
	test_within 60 has_ranges 6 && test_within 60 has_leaders 2 && test_within 60 is_on 4
'

test_expect_success 'each decision is a line, with its reason and the command that does the same' '
	cat auto.out auto.err && grep "	size	.* of 60 kB.*	ddb-split at --key [0-9a-f]*" auto.out
'

test_expect_success 'a node is gone: three replicas of everything on the others' '
	cluster_kill node-2 && test_within 60 is_off 2 &&
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM t" | tr "\t" " ")" = "1000 500500"
'

test_expect_success 'why tells of each job, and of a range that is not there' '
	ddb-split why 1 --tsv >"why" && cat why && cut -f 1 why | paste -sd " " >"jobs" && grep "^job repair place room drain size load readers apart balance merge" jobs &&
	test_expect_code 1 ddb-split why 99999 2>err && grep "no node that answers has a replica of range 99999" err
'

test_expect_success 'a threshold of nonsense is one clear line' '
	configure split_requests 0 && ddb-split why 1 2>err >/dev/null && grep "config/split_requests has to be a number from 1 to" err
'

test_expect_success 'SIGTERM ends it, and nobody looks after the ranges' '
	test_stop auto && { ddb-status "$cluster" || :; } >status && grep "Nobody looks after the ranges" status
'

test_done
