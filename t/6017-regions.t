#!/bin/sh
# Three regions, 100 ms there and back between any two: what waits for another one, and how often.
test_seconds=1200
unset DDB_TEST_BATCHES # batches ask the oracle first
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

if ! ip netns add "ddb-test-$$" 2>/dev/null; then
	test_skip_all 'making network namespaces takes root'
fi
if ! ip netns exec "ddb-test-$$" tc qdisc add dev lo root netem delay 1ms 2>/dev/null && ! command -v wirefilter >/dev/null; then
	ip netns del "ddb-test-$$"
	test_skip_all 'no packets can be delayed: the kernel has no netem, and there is no wirefilter: install vde2'
fi
ip netns del "ddb-test-$$"

# far_trips SQL: that it waits for, through the gateway in eu; of 15 times the usual one.
far_trips() {
	echo "$1" | ddb-bench sql --rpc "${DDB_RPC%%,*}" --clients 1 --operations 15 --tsv - >bench.out &&
		awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } { last = $column["p50_us"] } END { printf "%.0f\n", last / 100000 }' bench.out
}
waits_for() {
	found=$(far_trips "$3") && echo "$2: $found far trips" && test "$found" = "$1"
}
# trips EXPECTED WHAT SQL: a machine that is busy with other things for a moment adds to what they take.
trips() {
	test_within 40 waits_for "$@"
}
# Writes of a table that all read come seldom: a second apart, or the others do not tell the present meanwhile (E4).
rare_trips() {
	for i in 1 2 3 4 5; do
		sleep 1
		echo "$1" | ddb-bench sql --rpc "${DDB_RPC%%,*}" --clients 1 --operations 1 --tsv - >bench.out &&
			awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } { last = $column["p50_us"] } END { printf "%.0f\n", last / 100000 }' bench.out
	done | sort -n | sed -n 3p
}
# An election may have taken a global table's leader to another region. A round of upkeep brings it back for the next try.
waits_rarely_for() {
	found=$(rare_trips "$3") && echo "$2: $found far trips" && echo "$found" | grep -qx "$1" && return
	ddb-split auto --once
	return 1
}
seldom_trips() {
	test_within 60 waits_rarely_for "$@"
}
settled() {
	ddb-split list --tsv | awk -F '\t' '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column["place"] != "" { ruled++; moving += $column["place"] ~ /yet/ }
		END { exit !(ruled == 5 && !moving) }'
}
# present_everywhere TABLE: what comes last for a global rule.
present_everywhere() {
	range=$(ddb-split list --tsv | awk -F '\t' -v table="$1" '$2 == table { print $1; exit }') && ddb-split why "$range" | grep -q "place.*it stands as its rule says"
}
# leader_of TABLE: the node's id.
leader_of() {
	ddb-split list --tsv 2>/dev/null | awk -F '\t' -v table="$1" 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } $column["table"] == table { print $column["leader"] }'
}
# led_in TABLE REGION: nodes stand in the regions in turn.
led_in() {
	leader=$(leader_of "$1" | grep -x '[1-9]') && test $((leader % 3)) = "$2"
}
oracle_leader() {
	ddb-oracle status --tsv 2>/dev/null | awk -F '\t' '$3 == "leader" { print $1 }'
}
oracle_is_near() {
	test "$(oracle_leader)" = 1
}
oracle_is_far() {
	oracle=$(oracle_leader) && test -n "$oracle" && test "$oracle" != 1
}

test_set_up 'a cluster in three regions: one table lives in eu, one in us, and one survives any' '
	cluster_up --regions eu:25,us:25,apac:25 &&
	ddb-route -c "CREATE TABLE near (id INTEGER PRIMARY KEY, v INT); CREATE TABLE far (id INTEGER PRIMARY KEY, v INT); CREATE TABLE rate (id INTEGER PRIMARY KEY, v INT);
		INSERT INTO near VALUES (1, 1), (2, 2); INSERT INTO far VALUES (1, 1); INSERT INTO rate VALUES (1, 1);
		CREATE TABLE world (id INTEGER PRIMARY KEY, v INT); CREATE TABLE home (id INTEGER PRIMARY KEY, v INT);
		INSERT INTO world VALUES (1, 1), (2, 2); INSERT INTO home VALUES (1, 1), (2, 2)" &&
	ddb-split place world --global --lead us && ddb-split place home --global --lead eu &&
	ddb-split place near --region eu && ddb-split place far --region us --readers eu && ddb-split place rate --region us,eu,apac --survive region &&
	test_start auto ddb-split auto --every 500ms --tsv && test_within 90 settled && test_within 30 led_in near 1 && test_within 30 led_in rate 2 &&
	test_within 60 present_everywhere world && test_within 60 present_everywhere home && test_stop auto
'

test_expect_success 'the oracle is led in eu: only rows that are led elsewhere wait' '
	ddb-oracle put --yes config/oracle_place region=eu && test_within 60 oracle_is_near &&
	trips 0 "a row by its key" "SELECT v FROM near WHERE id = 1" &&
	trips 0 "the past" "SELECT v FROM far AS OF SYSTEM TIME '\''-5s'\'' WHERE id = 1" &&
	trips 0 "recent" "SELECT v FROM far AS OF SYSTEM TIME '\''recent'\'' WHERE id = 1" &&
	trips 0 "several rows of the present" "SELECT sum(v) FROM near" &&
	trips 0 "a transaction that writes" "BEGIN; UPDATE near SET v = v + 1 WHERE id = 1; UPDATE near SET v = v + 1 WHERE id = 2; COMMIT" &&
	trips 1 "a row led far away" "SELECT v FROM far WHERE id = 1"
'

test_expect_success 'of a global table every region reads the present' '
	trips 0 "a row of a global table" "SELECT v FROM world WHERE id = 1" &&
	trips 0 "rows of a global table" "SELECT sum(v) FROM world" &&
	seldom_trips 2 "writing a global table, led near" "UPDATE home SET v = v + 1 WHERE id = 1" &&
	seldom_trips 3 "writing a global table, led far away" "UPDATE world SET v = v + 1 WHERE id = 1" &&
	reads_nearby() { ddb-route -c "SELECT v FROM world; EXPLAIN ROUTE ANALYZE SELECT v FROM world WHERE id = 1" >out && cat out && grep nearest out; } &&
	test_within 30 reads_nearby
'

test_expect_success 'the oracle is led far away: who needs its time waits for that' '
	ddb-oracle put --yes config/oracle_place region=us && test_within 30 oracle_is_far &&
	trips 0 "a row by its key" "SELECT v FROM near WHERE id = 1" &&
	trips 0 "the past" "SELECT v FROM far AS OF SYSTEM TIME '\''-5s'\'' WHERE id = 1" &&
	trips 0 "recent" "SELECT v FROM far AS OF SYSTEM TIME '\''recent'\'' WHERE id = 1" &&
	trips 0 "a lone query of one range" "SELECT sum(v) FROM near" &&
	trips 1 "a transaction that reads" "BEGIN; SELECT sum(v) FROM near; COMMIT" &&
	trips 1 "a transaction that writes" "BEGIN; UPDATE near SET v = v + 1 WHERE id = 1; UPDATE near SET v = v + 1 WHERE id = 2; COMMIT" &&
	trips 1 "a row led far away" "SELECT v FROM far WHERE id = 1" &&
	trips 1 "rows of a global table" "SELECT sum(v) FROM world" &&
	seldom_trips 3 "writing a global table, led near" "UPDATE home SET v = v + 1 WHERE id = 1" &&
	seldom_trips "[45]" "writing a global table, led far away" "UPDATE world SET v = v + 1 WHERE id = 1"
'

test_expect_success 'us is lost: the table that is to survive is written on, and what lives there waits' '
	then=$(ddb-oracle time --no-header | cut -f 1) &&
	{ echo "UPDATE rate SET v = v + 1 WHERE id = 1" | ddb-bench sql --rpc "${DDB_RPC%%,*}" --duration 12s --timeout 60s --json - >bench.out & } && sleep 3 &&
	for name in node-2 node-5 node-8 oracle-2 route-2; do cluster_kill "$name" || return; done && wait $! && cat bench.out &&
	stall=$(sed "s/.*\"stall_ms\":\([0-9]*\).*/\1/" bench.out) && test_grant 8000 && test "$stall" -lt "$test_granted" && grep "\"errors\":0" bench.out &&
	test "$(ddb-route --locality region=eu --no-header -c "SELECT v FROM far AS OF SYSTEM TIME $then")" = 1 &&
	test_expect_code 69 ddb-route --timeout 2s -c "SELECT v FROM far" 2>err
'

test_expect_success 'ddb-down leaves nothing of its network' '
	cluster_down && test ! -e "/sys/class/net/ddb$cluster_base" && test ! -e "/sys/class/net/ddb${cluster_base}m" && ! ip netns list | grep "ddb$cluster_base-"
'

test_done
