#!/bin/sh
# Three regions with regional clocks: a transaction on the data of its gateway's region waits for no other region.
test_seconds=900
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

# column NAME: of the last row.
column() {
	awk -F '\t' -v name="$1" 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } { last = $column[name] } END { print last }'
}
# in_region NUMBER COMMAND...: beside that region's gateway, which is its only one.
in_region() {
	number=$1
	shift
	DDB_RPC=$(echo "$DDB_RPC" | cut -d , -f "$number") nsenter --net="/run/netns/ddb$cluster_base-route-$number" "$@"
}
oracle_trips() {
	in_region "$1" ddb-route status --tsv | column timestamp_requests
}
# waits_for EXPECTED NUMBER SQL: the far trips of the usual one of 15 runs, from its time: each takes 90 ms or more. If none is expected, the gateway
# also must have waited for no timestamp of the oracle.
waits_for() {
	before=$(oracle_trips "$2") && echo "$3" | in_region "$2" ddb-bench sql --operations 15 --pause 10ms --tsv - >bench.out &&
		asked=$(($(oracle_trips "$2") - before)) && test "$(column errors <bench.out)" = 0 &&
		median=$(column p50_us <bench.out | cut -d . -f 1) && echo "region $2: $median us, $asked requests for timestamps: $3" | tee -a "$trash/medians" &&
		if [ "$1" = 0 ]; then test "$((median / 85000)) $asked" = '0 0'; else test "$((median / 85000))" -ge "$1"; fi
}
# A machine that is busy with other things for a moment adds to the times, and the first INSERT leases ids.
trips() {
	test_within 40 waits_for "$@"
}
is_placed() {
	ddb-split list --tsv | awk -F '\t' '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column["place"] != "" { ruled++; moving += $column["place"] ~ /yet/ }
		END { exit !(ruled == 4 && !moving) }'
}
present_everywhere() {
	range=$(ddb-split list --tsv | awk -F '\t' '$2 == "world" { print $1; exit }') && ddb-split why "$range" | grep -q "place.*it stands as its rule says"
}
oracle_is_in_eu() {
	test "$(ddb-oracle status --tsv 2>/dev/null | awk -F '\t' '$3 == "leader" { print $1 }')" = 1
}
would_gain() {
	ddb-status clocks --tsv >listed && test "$(awk -F '\t' '$1 == "node" && $7 > 80000' listed | wc -l)" -ge 6
}
# stays_home NUMBER TABLE
stays_home() {
	trips 0 "$1" "SELECT v FROM $2 WHERE id = 1" &&
		trips 0 "$1" "SELECT sum(v) FROM $2" &&
		trips 0 "$1" "UPDATE $2 SET v = v + 1 WHERE id = 1" &&
		trips 0 "$1" "INSERT INTO $2 (v) VALUES (:n)" &&
		trips 0 "$1" "BEGIN; SELECT v FROM $2 WHERE id = 2; UPDATE $2 SET v = v - 1 WHERE id = 1; UPDATE $2 SET v = v + 1 WHERE id = 2; COMMIT" &&
		trips 0 "$1" "SELECT sum(v) FROM world"
}

test_set_up 'a table in each region, and a global one' '
	export DDB_CLOCK=2ms && cluster_up --regions eu,us,apac && ddb-oracle put config/oracle_place region=eu && test_within 60 oracle_is_in_eu &&
	for table in eu us apac world; do
		echo "CREATE TABLE $table (id INTEGER PRIMARY KEY, v INT); INSERT INTO $table VALUES (1, 1), (2, 2);"
	done | ddb-route &&
	for region in eu us apac; do ddb-split place "$region" --region "$region" || return; done && ddb-split place world --global --lead eu &&
	test_start auto ddb-split auto --every 500ms --tsv && test_within 120 is_placed && test_within 60 present_everywhere && test_stop auto
'

test_expect_success 'without regional clocks, writes in us and apac wait for the oracle, and the status says what they would gain' '
	trips 1 2 "UPDATE us SET v = v + 1 WHERE id = 1" && trips 1 3 "UPDATE apac SET v = v + 1 WHERE id = 1" && test_within 30 would_gain
'

test_expect_success 'with them, nothing waits for another region in eu' 'ddb-oracle clocks on --timeout 60s && stays_home 1 eu'
test_expect_success 'nor in us' 'stays_home 2 us'
test_expect_success 'nor in apac' 'stays_home 3 apac'

test_expect_success 'a transaction over two regions waits for the other one, and the third one sees it at once' '
	trips 1 2 "BEGIN; UPDATE us SET v = :n WHERE id = 2; UPDATE apac SET v = :n WHERE id = 2; COMMIT" &&
	test "$(ddb-route --no-header -c "SELECT us.v = apac.v FROM us JOIN apac USING (id) WHERE id = 2")" = 1
'

test_expect_success 'RC4: histories through the gateways of all regions are strictly serializable' '
	ddb-bench check --duration 5s --clients 3 register list-append &&
	are_on() { test "$(ddb-oracle clocks --no-header | cut -f 1)" = on; } && test_within 30 are_on
'

test_expect_success 'turned off, they wait for the oracle again' '
	ddb-oracle clocks off --timeout 60s && trips 1 3 "UPDATE apac SET v = v + 1 WHERE id = 1" && cluster_down
'

test_done
