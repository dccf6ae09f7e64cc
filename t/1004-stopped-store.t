#!/bin/sh
# ddb-node check and dump, ddb-oracle check: data directories of processes that have ended.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

unset DDB_TEST_RUNS # it edits rows in place; 1015-runs.t checks and dumps stores with runs

# at FILE OFFSET: flips a bit there.
flip() {
	perl -e 'open my $f, "+<:raw", $ARGV[0] or die; seek $f, $ARGV[1], 0; read $f, my $b, 1; seek $f, $ARGV[1], 0;
		print $f chr(ord($b) ^ 4)' "$1" "$2"
}

# offset_of FILE TEXT: of each place it stands at.
offsets_of() {
	LC_ALL=C grep --byte-offset --only-matching --text --fixed-strings "$2" "$1" | cut -d : -f 1
}

# Starts from what is whole.
restore() {
	rm -rf "$1" && cp -r --sparse=always "whole/$1" "$1"
}

# must_find CODE DIR PATTERN...: each in some line of what ddb-node check says of it.
must_find() {
	test_expect_code "$1" ddb-node check "$2" >out 2>err
	found=$?
	cat out err
	shift 2
	for pattern; do
		grep -- "$pattern" out || return 1
	done
	return $found
}

test_expect_success 'a store in use is refused' '
	cluster_up && ddb-route -c "
		CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, more TEXT);
		CREATE INDEX by_name ON t (name DESC);
		INSERT INTO t SELECT value, '\''the name of row '\'' || value, NULL FROM generate_series(1, 2000);
		INSERT INTO t VALUES (5000, '\''long'\'', hex(zeroblob(20000)));" &&
	ddb-split at t 1000 && ddb-route -c "DELETE FROM t WHERE id = 17" && test_within 60 cluster_agree &&
	test_expect_code 77 ddb-node check "$cluster/node-1/data" 2>err && grep "in use by process $(cluster_pid node-1)" err &&
	test_expect_code 77 ddb-node dump "$cluster/node-1/data" 2>err && grep "in use by process" err
'

test_expect_success 'sound stores: nothing to say, and nothing is changed' '
	cluster_down && mkdir whole && for node in 1 2 3; do mv "$cluster/node-$node/data" "whole/n$node" && restore "n$node" || return; done &&
	mv "$cluster/oracle-1/data" whole/o && restore o &&
	find n1 o -type f -exec cksum {} + >before &&
	ddb-node check n1 n2 n3 >out && test "$(wc -l <out)" -eq 1 && ddb-oracle check o >out && test "$(wc -l <out)" -eq 1 &&
	find n1 o -type f -exec cksum {} + >after && test_cmp before after
'

test_expect_success 'what it holds is printed' '
	ddb-node dump n1 --tsv | cut -f 1-3 >out && printf "range\tstart\tend\n1\t\ttable 1: 1000\n2\ttable 1: 1000\t\n" | test_cmp - out &&
	ddb-node dump n1 rows --range 1 >out && grep "^1	1	0	7	.*the name of row 7" out && grep "^1	1	0	17	[0-9]*	.N	" out &&
	! grep "^1	1	0	1000	" out && ddb-node dump n1 rows --json | grep "\"index\":2,\"key\":\"('\''the name of row 1500'\'', 1500)\"" &&
	ddb-node dump n1 log | grep "	entry	.*	split off range 2" && ddb-node dump n1 transactions --json >/dev/null && ddb-node dump n1 locks >/dev/null &&
	ddb-node dump n1 store | grep whole && ddb-node dump n1 rows | head -n 1 >/dev/null
'

test_expect_success 'damage to the log: its file is named' '
	segment=$(cd n1 && find log -name "*.log" | sort | tail -n 1) &&
	flip "n1/$segment" 20 && must_find 1 n1 "damage	n1/$segment	.*damaged header.*keep this directory" &&
	restore n1 && flip "n1/$segment" 4200 && must_find 1 n1 "n1/$segment	.*damaged batch at offset 4096" &&
	restore n1 && truncate --size=1M "n1/$segment" && must_find 1 n1 "n1/$segment	.*was cut short" &&
	restore n1 && rm "n1/$segment" && must_find 1 n1 "n1/$segment	.*is missing"
'

test_expect_success 'a row that changed is named, with its range' '
	restore n1 && for offset in $(offsets_of n1/state/data.mdb "the name of row 1234"); do flip n1/state/data.mdb "$offset" || return; done &&
	must_find 1 n1 "damage	n1/state/data.mdb	2	table 1: 1234	the row is damaged.*ddb-split check 2" &&
	test_expect_code 65 ddb-node dump n1 rows >out 2>err && grep "damaged row" err && grep "the name of row 1235" out
'

test_expect_success 'the record of a replica, with its term and vote, is believed only as it was written' '
	restore n1 && perl -e "
		open my \$file, q(+<:raw), q(n1/state/data.mdb) or die; local \$/; my \$data = <\$file>;
		while (\$data =~ /r\\0{7}\\x02/g) { seek \$file, pos(\$data) + 5, 0; print \$file chr(ord(substr \$data, pos(\$data) + 5, 1) ^ 4) }" &&
	must_find 1 n1 "damage	n1/state/data.mdb	2	.*the record of its replica is damaged.*keep this directory" &&
	test_expect_code 65 ddb-node dump n1 >out 2>err && grep "is damaged" err && ! grep "^2	" out
'

test_expect_success 'damage to the pages of the state: the page is named, and what lies beside it is read' '
	restore n1 && for offset in $(offsets_of n1/state/data.mdb "the name of row 1234"); do
		flip n1/state/data.mdb $((offset / 4096 * 4096 + 10)) || return
	done &&
	must_find 1 n1 "n1/state/data.mdb	.*page [0-9]* is no leaf" &&
	test_expect_code 65 ddb-node dump n1 rows >out 2>err && grep "page [0-9]* is no leaf" err && grep "the name of row 1999" out &&
	restore n1 && flip n1/state/data.mdb 16 && must_find 1 n1 "n1/state/data.mdb	.*damaged head" &&
	restore n1 && truncate --size=16K n1/state/data.mdb && must_find 1 n1 "n1/state/data.mdb	.*was cut short" &&
	restore n1 && rm n1/state/data.mdb && must_find 1 n1 "n1/state/data.mdb	.*is missing"
'

test_expect_success 'a replica that others contradict' '
	restore n1 && perl -e "
		open my \$in, q(<:raw), q(n1/state/data.mdb) or die; local \$/; my \$data = <\$in>;
		while (\$data =~ /the name of row 1234/g) {
			my \$end = pos \$data;
			substr(\$data, \$end - 1, 1) ^= qq(\\x01);
			substr(\$data, \$end, 4) = substr(\$data, \$end, 4) ^ pack(q(V), 0xF26B8303);  # CRC32C is linear
		}
		open my \$out, q(+<:raw), q(n1/state/data.mdb) or die; print \$out \$data" &&
	must_find 0 n1 && test_expect_code 1 ddb-node check n1 n2 n3 >out && cat out && grep "	2	.*its replica on node 1 does not hold what the majority holds" out
'

test_expect_success 'files that nobody needs are no damage' '
	restore n1 && echo x >n1/flush && echo x >n1/snapshots/17 && echo x >n1/notes && must_find 0 n1 "note	n1/flush	" "note	n1/snapshots/17	" "note	n1/notes	"
'

test_expect_success 'an oracle' '
	flip o/founding 9 && test_expect_code 1 ddb-oracle check o >out && grep "o/founding	.*is damaged" out && restore o &&
	for offset in $(offsets_of o/state/data.mdb config/replicas); do flip o/state/data.mdb "$offset" || return; done &&
	test_expect_code 1 ddb-oracle check o >out && cat out && grep "o/state/data.mdb	.*checksum does not fit	keep this directory" out
'

test_expect_success 'what is no store' '
	mkdir empty && test_expect_code 64 ddb-node check empty 2>err && grep "empty holds no store" err &&
	test_expect_code 64 ddb-node check none 2>err && grep "none holds no store" err &&
	mkdir notes && echo x >notes/x && for command in "ddb-node check" "ddb-node dump" "ddb-oracle check"; do
		test_expect_code 64 $command notes 2>err && grep "notes holds no store: name what the server was given" err || return
	done && ls notes >out && test "$(cat out)" = x &&
	test_expect_code 64 ddb-node check 2>err && test_expect_code 64 ddb-node dump n1 everything 2>err
'

test_done
