#!/bin/sh
# Each lasting fault of ddb-chaos does what ddb-chaos(1) says, to its member only, until it is healed. Small programs stand in for servers.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"

base=$(cluster_free_base)
mkdir -p "$cluster/node-1" "$cluster/node-2" "$cluster/route-1"
echo "0 2 1 $base" >"$cluster/cluster"
: >"$cluster/oracles"

refused() { # STATUS MESSAGE ARGUMENT...
	status=$1 message=$2
	shift 2
	test_expect_code "$status" inject "$@" 2>err && grep -F -e "$message" err && test "$(wc -l <err)" = 1
}

test_expect_success 'what it refuses' '
	refused 64 "not \"burn\"" burn node-1 && refused 64 "no member \"node-7\"" starve node-1,node-7 && refused 64 "no member" stop .. &&
	refused 64 "two members" link node-1 && refused 64 itself link node-1 node-1 && refused 64 "cannot have" hung-disk route-1 &&
	refused 64 percentage starve node-1 100 && refused 64 offset clock node-1 30 && refused 64 milliseconds slow-disk node-1 1s &&
	refused 64 "no amount" stop node-1 5 && refused 69 "not running" kill node-1 &&
	test_expect_code 64 ddb-chaos inject --period 6 "$cluster" stop node-1 && test_expect_code 64 ddb-chaos inject --period 6/2 "$cluster" kill node-1 &&
	refused 69 "ddb-up -N" link node-1 node-2 && refused 69 "ddb-up -F" clock node-1 && test_expect_code 64 heal node-7 &&
	test -z "$(find "$cluster" -path "*/faults/*")"
'

: >"$cluster/preload"
as() { # MEMBER COMMAND...
	member=$1
	shift
	LD_PRELOAD=$test_build/lib/ddb-faults.so DDB_FAULTS=$cluster/$member/faults "$@"
}
hours_off() {
	echo $((($(as "$1" date +%s) - $(date +%s) + 86400 + 1800) / 3600 - 24))
}

test_expect_success 'a false clock' '
	inject clock node-1 && inject clock node-2 -2h && test "$(hours_off node-1) $(hours_off node-2) $(hours_off route-1)" = "720 -2 0" &&
	heal node-1 && test "$(hours_off node-1) $(hours_off node-2)" = "0 -2" && heal && test "$(hours_off node-2)" = 0
'

test_expect_success 'a slow, a bad and a hung disk' '
	: >file && inject slow-disk node-1 && test_expect_code 124 as node-1 timeout 0.5 sync --data file && as node-1 sync file &&
	inject bad-disk node-1 && test_expect_code 1 as node-1 sync file 2>err && grep "Input/output error" err && as node-2 sync file &&
	inject hung-disk node-1 && test_start sync as node-1 sync file && sleep 1 && ! test_gone "$(cat sync.pid)" && heal && wait "$(cat sync.pid)"
'

is_stopped() {
	grep -q '^State:.T' "/proc/$(cluster_pid node-1)/status"
}

test_expect_success 'a stopped process, and a starved one, which is stopped again and again' '
	cp "$(command -v sleep)" ddb-sleep && test_start sleeper ./ddb-sleep 600 && cp sleeper.pid "$cluster/node-1/pid" &&
	test_within 10 inject stop node-1 && test_within 10 is_stopped && heal && ! is_stopped &&
	inject starve node-1 50 && test_within 10 is_stopped && test_within 10 eval "! is_stopped" && test_within 10 is_stopped &&
	heal && ! is_stopped && ddb-chaos inject --period 1/1 "$cluster" stop node-1 &&
	test_within 10 is_stopped && test_within 10 eval "! is_stopped" && test_within 10 is_stopped &&
	heal && ! is_stopped && sleep 2.5 && ! is_stopped && refused 69 "started before" clock node-1 && inject starve node-1 && cluster_down
'

if ! faults_can_cut; then
	test_skip 'faults of links' "$faults_need"
	test_done
fi

inside() { # NODE COMMAND...
	namespace=/run/netns/ddb$base-node-$1
	shift
	nsenter --net="$namespace" "$@"
}
listen() { # NODE
	echo "ddb$base-node-$1 198.18.0.$1" >>"$cluster/namespaces" &&
		inside "$1" ip address add "198.18.0.$1/24" dev eth0 && inside "$1" ip link set eth0 up &&
		test_start "server-$1" nsenter --net="$namespace" perl -MIO::Socket -e '
			my $server = IO::Socket::INET->new(LocalPort => shift, Listen => 9) or die;
			while (my $client = $server->accept) { next if fork; alarm 60; print $client $_ while <$client>; exit }' "$base"
}
# talks FROM TO SECONDS [COMMAND...]: connects, runs the command, and gets an echo.
talks() {
	inside "$1" perl -MIO::Socket -e '
		my ($port, undef, $to, $seconds, @command) = @ARGV;
		my $server = IO::Socket::INET->new(PeerAddr => "198.18.0.$to:$port", Timeout => $seconds) or exit 1;
		system @command if @command;
		$SIG{ALRM} = sub { exit 2 };
		alarm $seconds;
		print $server "hello\n";
		exit(<$server> ne "hello\n")' "$base" "$@"
}
received() {
	inside "$1" awk '/^Udp: [0-9]/ { print $3 }' /proc/net/snmp
}
# arriving FROM TO [BYTES]: how many of 200 datagrams do.
arriving() {
	before=$(received "$2") && inside "$1" perl -MIO::Socket -e '
		IO::Socket::INET->new(PeerAddr => "198.18.0.$ARGV[0]:9", Proto => "udp")->send("x" x $ARGV[1]) for 1 .. 200' "$2" "${3-1}" &&
		echo $(($(received "$2") - before))
}
passes() {
	test "$(arriving 1 2) $(arriving 2 1)" = "$*"
}

test_set_up 'two namespaces' '
	ip netns add "ddb$base-node-1" && ip netns add "ddb$base-node-2" &&
	inside 1 ip link add eth0 type veth peer name eth0 netns "ddb$base-node-2" && listen 1 && listen 2 &&
	test_within 20 talks 1 2 5 && test_within 20 talks 2 1 5
'

test_expect_success 'cuts have a direction, add up, and are healed by member' '
	inject oneway node-1 node-2 && passes 0 200 && inject mute node-2 && passes 0 0 && heal node-1 && passes 200 0 && heal &&
	inject deaf node-2 && passes 0 200 && heal && inject link node-1 node-2 && passes 0 0 && heal && passes 200 200
'

test_expect_success 'a lossy link loses its share' '
	inject lossy node-1 node-2 && count=$(($(arriving 1 2) + $(arriving 2 1))) && heal && test $count -gt 230 && test $count -lt 330
'

test_expect_success 'a link may lose only long packets' '
	inject mtu node-1 node-2 && passes 200 200 && test "$(arriving 1 2 1450) $(arriving 2 1 1450)" = "0 200" && heal
'

test_expect_success 'a firewall lets the peer connect' '
	inject firewall node-1 node-2 && test_expect_code 1 talks 1 2 1 && talks 2 1 60 && heal
'

test_expect_success 'open connections hang, each time, and new ones work' '
	test_expect_code 2 talks 1 2 2 ddb-chaos inject "$cluster" hang node-1 node-2 && talks 1 2 60 && talks 2 1 60 &&
	test_expect_code 2 talks 2 1 2 ddb-chaos inject "$cluster" hang node-1 node-2 && heal && test -z "$(inside 1 nft list ruleset)"
'

test_done
