#!/bin/sh
# OK means that clients are served: ddb-status and the console tell of lost gateways, refused logins and failed statements (DG22).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"
. "$top/t/lib/pg.sh"

# says_now STATUS PATTERN
says_now() {
	ddb-status check --disk 100 >said
	test $? = "$1" && grep -e "$2" said || { cat said && sleep 1 && false; }
}
says() {
	test_within 60 says_now "$@"
}
kill_gateway() {
	kill -KILL "$pg_pid" && test_within 30 test_gone "$pg_pid"
}

test_set_up 'a cluster' '
	cluster_up -F -a -m 1 -t 1 && ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, n INT); INSERT INTO item VALUES (1, 0)" && says 0 "1 gateway$"
'

test_expect_success 'a cluster whose gateway was stopped on purpose is well, and serves scripts' '
	cluster_kill route-1 TERM && says 0 "^OK: .* 0 gateways"
'

test_expect_success 'the death of the last gateway is critical, until another one starts or none is wanted' '
	pg_up first && kill_gateway && says 2 "^CRITICAL: no gateway serves clients: 127.0.0.1:.* ended without being stopped" &&
	ddb-console --report --disk 100 >page && grep FAILS page && ! grep WORKS page &&
	test_start other ddb-route --listen "127.0.0.1:$((cluster_base + 50))" && test_within 30 grep -q event=started other.err && says 0 "1 gateway$" &&
	test_stop other && says 0 "0 gateways" &&
	pg_up second && kill_gateway && says 2 "no gateway serves clients" && eval "$(sed -n "s/.*if none is wanted: //p" said)" && says 0 "0 gateways"
'

test_expect_success 'errors that clients cause themselves raise no alarm' '
	pg_up small --memory 64MB && answer "CREATE ROLE leaky LOGIN; CREATE ROLE shut LOGIN CONNECTION LIMIT 0" &&
	for _ in 1 2 3 4; do
		! answer "DO \$\$ BEGIN RAISE SQLSTATE '\''08006'\''; END \$\$" && ! answer "SELECT 1 / 0" && ! PGUSER=shut answer "SELECT 1" || return
	done && { ddb-status check --disk 100 >said || :; } && test -s said && ! grep "half minute" said
'

fill='
	use IO::Socket::INET;
	my $start = pack("N", 196608) . "user\0leaky\0database\0ddb\0\0";
	my @held = map { IO::Socket::INET->new("127.0.0.1:$ENV{PGPORT}") or die } 1 .. 140;
	for (@held) { $_->send(pack("N", length($start) + 4) . $start); $_->recv(my $answer, 4096) }
	$| = 1; print "full\n"; sleep'
test_expect_success 'a full gateway is a warning' '
	test_start leak perl -e "$fill" && test_within 60 grep -q full leak.out && ! PGUSER=leaky answer "SELECT 1" &&
	says 1 "^WARNING: gateway 127.0.0.1:.* refused [0-9]* logins in the last half minute.* -- .*ddb-route sessions" &&
	{ test_stop leak; kill "$pg_pid"; } && test_within 30 test_gone "$pg_pid"
'

test_expect_success 'the error of a client names the missing quorum' '
	pg_up hasty --timeout 1s && cluster_kill node-1 && cluster_kill node-2 && says 2 "no quorum" &&
	names_quorum() { ! answer "UPDATE item SET n = 1" 2>err && grep "needs a quorum, 2 of 3 nodes.*nodes 1, 2 cannot be reached" err; } &&
	test_within 30 names_quorum
'

# This gateway looks for the nodes at ports where nothing listens.
test_expect_success 'statements that fail at one gateway are critical, though all servers are well' '
	kill "$pg_pid" && test_within 30 test_gone "$pg_pid" && cluster_up -F -a && cluster_kill route-1 TERM && says 0 "0 gateways" &&
	moved=$(for n in 1 2 3; do echo "127.0.0.1:$(cluster_port "node-$n")=127.0.0.1:$((cluster_base + 50 + n))"; done | paste -sd ,) &&
	DDB_MOVED=$moved pg_up astray --timeout 1s &&
	fails_clients() { for _ in 1 2 3; do ! answer "UPDATE item SET n = 1" || return; done && says_now 2 "^CRITICAL: .* statements at gateway .* failed"; } &&
	test_within 60 fails_clients
'

# The problem names the table only if status has found that the range is stalled.
test_expect_success 'DG21: a range that keeps its leader and commits nowhere is critical' '
	kill "$pg_pid" && test_within 30 test_gone "$pg_pid" && leader=$(cluster_leader) &&
	inject hung-disk "$(printf "node-%s\n" 1 2 3 | grep -vx "$leader" | paste -sd ,)" &&
	says 2 "^CRITICAL: range 1, with table item, takes no writes" && ddb-console --report >page && ! grep WORKS page && heal
'

test_done
