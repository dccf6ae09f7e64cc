#!/bin/sh
# A copy of a cluster's directory, or of a database's, is one of its own; no server ends because of another cluster (Z4), or of SIGHUP.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

rows() { # OPTION...
	ddb-route "$@" --no-header -c 'SELECT x FROM t' | paste -sd ' '
}

all_run() { # DIR
	for file in "$1"/*/pid; do
		! test_gone "$(cat "$file")" || return 1
	done
}

test_set_up 'a cluster is copied while it is down, and started again' '
	cluster_up && original=$DDB_ORACLE && ddb-route -c "CREATE TABLE t (x); INSERT INTO t VALUES (1)" &&
	cluster_down && cp -a "$cluster" copy && cluster_up && ddb-route -c "INSERT INTO t VALUES (2)"
'

test_expect_success 'process ids in a copy are not taken for its own' '
	for file in "$cluster"/*/pid; do cp "$file" "copy/${file#"$cluster"/}" || return; done &&
	test_expect_code 73 ddb-up copy 2>err && grep "is in use" err && ddb-down copy && all_run "$cluster"
'

test_expect_success 'on other ports both serve their own rows, also after a crash of the copy' '
	said=$(ddb-up -A -p "$(cluster_free_base)" copy) && eval "$said" && ddb-route -c "INSERT INTO t VALUES (3)" &&
	for file in copy/*/pid; do kill -KILL "$(cat "$file")" && test_within 30 test_gone "$(cat "$file")" || return; done &&
	said=$(ddb-up copy) && eval "$said" && test "$(rows)" = "1 3" && test "$(rows -o "$original")" = "1 2" &&
	test "$(ddb-oracle get cluster/oracles -o "$original" --no-header | cut -f 2)" = "$original" &&
	all_run copy && all_run "$cluster" && ddb-down copy
'

test_expect_success 'another cluster at the address of a member ends nobody, and stops no client' '
	DDB_ORACLE=$original && cluster_kill oracle-1 && address=127.0.0.1:$(cluster_port oracle-1) &&
	test_start stranger ddb-oracle serve --data stranger --listen "$address" && test_within 20 ddb-oracle time -o "$address" &&
	cluster_kill oracle-2 &&
	test_start second ddb-oracle serve --data "$cluster/oracle-2/data" --listen "127.0.0.1:$(cluster_port oracle-2)" --peers "$original" &&
	test_within 30 grep "registered as" second.err && test_within 30 ddb-route -r "$(echo "$cluster_said" | sed "s/.*DDB_RPC=//; s/ .*//")" -c "INSERT INTO t VALUES (4)" &&
	test_stop stranger && test_stop second && cluster_down
'

test_expect_success 'a copy of a database in a directory leaves the original alone, which is in use' '
	ddb-route --data one -c "CREATE TABLE t (x); INSERT INTO t VALUES (1)" && cp -a one two && address=127.0.0.1:$((cluster_base + 50)) &&
	test_start server ddb-route --data one --listen "$address" && test_within 30 grep "serves on" server.err &&
	ddb-route -r "$address" -c "INSERT INTO t VALUES (2)" &&
	for x in 3 4 5; do ddb-route --data two -c "INSERT INTO t VALUES ($x)" || return; done &&
	test "$(rows --data two)" = "1 3 4 5" && test "$(rows -r "$address")" = "1 2" && test_stop server && test "$(rows --data one)" = "1 2"
'

# signal_when_ready SIGNALS COMMAND...: sends them the moment that it tells systemd READY. Its exit status; 99: a signal has killed it.
signal_when_ready() {
	rm -f notify && NOTIFY_SOCKET=$trash/notify perl -MIO::Socket::UNIX -e '
		my $in = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => $ENV{NOTIFY_SOCKET}) or die;
		my @signals = split /,/, shift;
		my $pid = fork || exec @ARGV;
		alarm 60;
		$in->recv(my $said, 99);
		kill $_, $pid for @signals;
		wait;
		exit($? & 127 ? 99 : $? >> 8)' "$@"
}

test_expect_success 'servers handle signals when they say that they are ready' '
	for _ in 1 2 3; do
		signal_when_ready HUP,TERM ddb-oracle serve --data signalled-oracle --listen 127.0.0.1:0 &&
			signal_when_ready HUP,INT ddb-node serve --data signalled-node --listen 127.0.0.1:0 &&
			signal_when_ready HUP,TERM ddb-route --data one --listen 127.0.0.1:0 || return
	done
'

test_done
