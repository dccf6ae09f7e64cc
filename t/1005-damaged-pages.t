#!/bin/sh
# Pages that the disk does not give back as they were written: no answer is wrong, the process lives, and the replica is rebuilt.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# damage KIND FILE ROUND OTHER: the pages of the state that hold rows of table t as they are since that round: zeroed; swapped with
# each other; or as they are in another file, if there they hold other rows of the table. In runs, these are the first pages of all pieces.
damage() {
	perl -e '
		my ($kind, $file, $round, $other) = @ARGV;
		sub pages { open my $in, "<:raw", $_[0] or die; local $/; my $all = <$in>; return unpack "(a4096)*", $all }
		my @now = pages $file;
		my @then = $kind eq "old" ? pages $other : ();
		# A leaf, whose rows begin where it says; before them there may be anything.
		sub is_leaf_with { substr($_[0], 10, 2) eq "\x02\0" && substr($_[0], unpack "v", substr($_[0], 14, 2)) =~ /a row of t, $_[1]/ }
		sub has_rows { $ENV{DDB_TEST_RUNS} ? substr($_[0], 10, 6) eq pack("vV", 4, $ENV{DDB_TEST_RUNS}) : is_leaf_with @_ }
		my @hit = grep { has_rows $now[$_], $round } 2 .. $#now;
		@hit = grep { $_ <= $#then && has_rows($then[$_], "") && $then[$_] ne $now[$_] } @hit if $kind eq "old";
		die "nothing to damage" if @hit < 2;
		open my $out, "+<:raw", $file or die;
		for (0 .. $#hit) {
			seek $out, 4096 * $hit[$_], 0;
			print $out $kind eq "zero" ? "\0" x 4096 : $kind eq "swap" ? $now[$hit[$_ - 1]] : $then[$hit[$_]];
		}' "$@"
}

# What is written is in the pages once its nodes have been stopped.
settle() {
	cluster_down && cluster_up && test_within 30 cluster_leader
}

state_of() {
	echo "$cluster/$1/data/state/data.mdb"
}

rows_are() {
	ddb-route --timeout 30s --no-header -c "SELECT count(*), sum(text LIKE 'a row of t, $1%') FROM t" >rows && printf "3000\t3000\n" | test_cmp - rows
}

rebuilt() {
	ddb-split check --tsv >checked 2>&1 && ! grep -v "	ok	\|^id" checked
}

# The leader's disk fails while it serves. Nothing was asked of it for a while, so nothing is in memory.
fails() { # KIND ROUND [DIRECTORY]
	leader=$(cluster_leader) && pid=$(cluster_pid "$leader") && : >"$cluster/$leader/log" &&
		damage "$1" "$(state_of "$leader")" "$2" "${3+$3/$leader}"
}

# Only a leader reads its pages, so one that has lost an election meanwhile is made to lead again.
has_noticed() {
	grep "range 1: the disk has damaged rows of the replica here: it is rebuilt from the others" "$cluster/$leader/log" && return
	ddb-split lead --timeout 2s 1 "${leader#node-}" && ddb-route -c "SELECT count(text) FROM t"
	return 1
}

is_mended() { # ROUND
	for i in 1 2 3 4 5; do rows_are "$1" || return; done &&
		test_within 60 has_noticed &&
		test_within 60 rebuilt && rows_are "$1" && test "$pid" = "$(cluster_pid "$leader")" && ! test_gone "$pid"
}

test_set_up 'a cluster with a table on its disks' '
	cluster_up -m 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, text TEXT);
		INSERT INTO t SELECT value, '\''a row of t, first '\'' || value FROM generate_series(1, 3000)" && test_within 60 cluster_agree && settle
'

test_expect_success 'zeroed pages under the leader' 'rows_are first && fails zero first && is_mended first'

test_expect_success 'pages in the place of others' 'settle && fails swap first && is_mended first'

test_expect_success 'a node that finds damage in its last flush still ends' '
	settle && rows_are first && follower="node-1" && { test "$(cluster_leader)" != node-1 || follower="node-2"; } &&
	pid=$(cluster_pid $follower) && damage zero "$(state_of $follower)" first &&
	ddb-route -c "UPDATE t SET text = text || 1 WHERE id % 100 = 0" && kill -TERM "$pid" && test_within 60 test_gone "$pid" &&
	cluster_up && rows_are first && test_within 60 rebuilt
'

# A change lets the pages of before go, and a later one writes to them: which one puts rows where there were rows is the store's
# choice.
test_expect_success 'pages as they once were' '
	settle && before=first && for now in $(seq -f round%02g 20); do
		mkdir "old-$before" && for node in node-1 node-2 node-3; do cp "$(state_of $node)" "old-$before/$node" || return; done &&
		ddb-route -c "UPDATE t SET text = replace(text, '\''$before'\'', '\''$now'\'')" && settle || return
		before=$now
		for copy in old-*; do fails old $now "$copy" && break 2; done
	done && is_mended $now
'

test_expect_success 'damaged while it was down, a node comes back all the same' '
	cluster_kill node-2 TERM && damage zero "$(state_of node-2)" $now && cluster_up && rows_are $now && test_within 60 rebuilt &&
	test_within 60 cluster_agree
'

test_expect_success 'a node in the process of a gateway is mended too, but the process has to be started again' '
	cluster_kill node-2 TERM && test_start joined ddb-route --node "$cluster/node-2/data" --node-listen "127.0.0.1:$(cluster_port node-2)" --pg 127.0.0.1:0 &&
	ddb-route -c "UPDATE t SET text = replace(text, '\''$now'\'', '\''last'\'')" && test_within 60 cluster_agree && test_stop joined &&
	damage zero "$(state_of node-2)" last &&
	test_start joined ddb-route --node "$cluster/node-2/data" --node-listen "127.0.0.1:$(cluster_port node-2)" --pg 127.0.0.1:0 &&
	test_within 60 sh -c "ddb-split lead --timeout 2s 1 2; ddb-route -c \"SELECT count(text) FROM t\"; grep \"has been mended\" joined.err" &&
	test_expect_code 75 wait "$(cat joined.pid)" && rm joined.pid && cluster_up && rows_are last && test_within 60 rebuilt
'

test_expect_success 'it ends' cluster_down

test_expect_success 'with --data, damage ends the program with one line' '
	ddb-route --data single -c "CREATE TABLE t (text); INSERT INTO t SELECT '\''a row of t, first '\'' || value FROM generate_series(1, 3000)" &&
	damage zero single/node-1/data/state/data.mdb first &&
	test_expect_code 74 ddb-route --data single -c "SELECT count(text) FROM t" 2>err && cat err && test "$(wc -l <err)" = 1
'

test_expect_success 'rows that nobody else has are not given up: the node names them, and stops' '
	cluster=$trash/alone && cluster_up -n 1 -m 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, text TEXT);
		INSERT INTO t SELECT value, '\''a row of t, first '\'' || value FROM generate_series(1, 3000)" && settle &&
	damage zero "$(state_of node-1)" first &&
	is_named() { ddb-route --timeout 3s -c "SELECT count(text) FROM t"; grep "damaged rows of range 1, and no other node has them" "$cluster/node-1/log"; } &&
	test_within 20 is_named && test_within 20 test_gone "$(cluster_pid node-1)" &&
	cluster_down
'

test_done
