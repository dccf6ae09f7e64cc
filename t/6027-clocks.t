#!/bin/sh
# Regional clocks on one machine: on and off under load, falling back, the error from a real chronyd, and one moment for backups and feeds.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

sql() {
	ddb-route --no-header --tsv -c "$1"
}
state_is() {
	ddb-oracle clocks --no-header --tsv >state && grep "^$1" state
}
# own_clocks COUNT: so many nodes and gateways take timestamps from their clocks.
own_clocks() {
	ddb-status clocks --tsv >listed 2>notes && test "$(grep -c 'own clock$' listed)" = "$1"
}
# errors_between LOW HIGH: of all oracles and nodes, in microseconds.
errors_between() {
	ddb-status clocks --tsv --no-header >listed 2>notes &&
		awk -F '\t' -v low="$1" -v high="$2" '$1 != "gateway" { seen += $5 != "" && $5 >= low && $5 <= high } END { exit seen != 6 }' listed
}
warns() {
	ddb-status check >problems
	grep "$1" problems
}
oracle_leader() {
	ddb-oracle status --tsv | awk -F '\t' '$3 == "leader" { print "oracle-" $1; exit }' | grep .
}
metric() {
	curl -sf --noproxy '*' "http://127.0.0.1:$((cluster_base + 55))/metrics" | awk -v name="$1" '$1 == name { print $2; found = 1 } END { exit !found }'
}
metric_is() {
	test "$(metric "$1")" = "$2"
}

# start_chronyd NAME COMMAND_PORT LINE...: -x keeps it from setting the clock, and it knows only 127.0.0.1.
start_chronyd() {
	name=$1 port=$2
	shift 2
	mkdir -p "$name" && chmod 700 "$name" &&
		printf '%s\n' "cmdport $port" 'bindcmdaddress 127.0.0.1' "bindcmdaddress $trash/$name/socket" "pidfile $trash/$name/pid" "$@" >"$name.conf" &&
		test_start "$name" "$chronyd" -x -d -4 -U -u "$(id -un)" -f "$trash/$name.conf"
}
# follow_time OFFSET: the chronyd that ddb asks takes the other one's time to be so many seconds off.
follow_time() {
	start_chronyd follower $((cluster_base + 58)) 'port 0' "server 127.0.0.1 port $((cluster_base + 57)) iburst minpoll -2 maxpoll -2 offset $1"
}
chronyd=$(PATH=$PATH:/usr/sbin command -v chronyd)
with_chronyd() {
	if [ -n "$chronyd" ]; then test_expect_success "$@"; else test_skip "$1" 'there is no chronyd: install chrony'; fi
}

test_expect_success 'a bad DDB_CLOCK is refused, and so is a bad setting' '
	(export DDB_CLOCK=2 && test_expect_code 64 ddb-node serve --data unused --oracle 127.0.0.1:1 --listen 127.0.0.1:0 2>err) &&
	grep "DDB_CLOCK is \"2\".*2ms" err && test ! -e unused &&
	test_expect_code 77 ddb-oracle put --oracle 127.0.0.1:1 config/regional_clocks yes 2>err && grep "on or off" err
'

test_expect_success 'they are off by default, and the status shows the stated errors' '
	export DDB_CLOCK=2ms && cluster_up && state_is off &&
	test_within 20 errors_between 2000 2000 && own_clocks 0 && { ddb-status summary || :; } >out &&
	grep "regional ones off; errors up to 2.0 ms; they would save" out
'

test_expect_success 'RC7: on, off and on again under load, with a new leader of the oracle and of the ranges: all is strictly serializable' '
	test_start check ddb-bench check --duration 20s --clients 1 register list-append bank set &&
	ddb-oracle clocks on --timeout 60s && test_within 60 own_clocks 4 && sleep 2 &&
	ddb-oracle clocks off --timeout 60s && own_clocks 0 && ddb-oracle clocks on --timeout 60s && sleep 1 &&
	cluster_kill "$(cluster_leader)" && sleep 3 &&
	cluster_kill "$(test_within 30 oracle_leader)" &&
	wait "$(cat check.pid)" && rm check.pid && cat check.out &&
	cluster_up && test_within 60 own_clocks 4 &&
	cat "$cluster"/oracle-*/log >log && grep "event=regional_clocks state=\"on\"" log && grep "state=\"fallen back\" reason=\"the oracle has a new leader" log &&
	cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted
'

test_expect_success 'RC9: beside writers, an index is complete, and AS OF, a backup and a feed each have one moment' '
	sql "CREATE TABLE debit (id INTEGER PRIMARY KEY, v INT); CREATE TABLE credit (id INTEGER PRIMARY KEY, v INT)" &&
	echo "BEGIN; INSERT INTO debit (v) VALUES (:n); INSERT INTO credit (v) VALUES (:n); COMMIT" >pairs.sql &&
	test_start pairs ddb-bench sql --clients 2 --pause 10ms --duration 5m pairs.sql &&
	has_pairs() { test "$(sql "SELECT count(*) FROM debit")" -gt 0; } && test_within 60 has_pairs &&
	ddb-changes --cursor cursor --sql --once -t debit -t credit | sqlite3 copy.db &&
	sql "CREATE INDEX by_v ON debit (v)" && ddb-backup full saved && then=$(ddb-oracle time --no-header | cut -f 1) &&
	ddb-changes --cursor cursor --sql --once -t debit -t credit | sqlite3 copy.db &&
	balanced="SELECT count(*) > 0 AND count(*) = (SELECT count(*) FROM credit) FROM debit" &&
	test "$(sqlite3 copy.db "$balanced")" = 1 &&
	test "$(sql "SELECT count(*) FROM debit AS OF SYSTEM TIME $then")" = "$(sql "SELECT count(*) FROM credit AS OF SYSTEM TIME $then")" &&
	{ test_stop pairs || true; } && test "$(sql "PRAGMA integrity_check(debit)")" = ok && test_within 60 state_is on &&
	ddb-backup restore --data restored saved && test "$(ddb-route --data restored --no-header -c "$balanced")" = 1
'

test_expect_success 'RC6: a gateway and a node without a bound use the oracle, and status, log and metrics say so' '
	cluster_kill node-3 TERM && cluster_kill route-1 TERM && (unset DDB_CLOCK && cluster_up) &&
	test_start route ddb-route --listen "127.0.0.1:$((cluster_base + 54))" --metrics "127.0.0.1:$((cluster_base + 55))" &&
	test_within 30 warns "and 1 more wait for the oracle.s timestamps\|node 3 waits" && test_within 60 state_is on &&
	test_within 60 grep event=started route.err &&
	test_within 60 grep "event=clock_unused reason=\"the error of its clock is unknown" "$cluster/node-3/log" &&
	ddb-bench check --duration 2s --clients 2 --rpc "$DDB_RPC,127.0.0.1:$((cluster_base + 54))" register list-append &&
	test_within 60 metric_is ddb_clock_in_use 1 && metric_is ddb_clock_error_seconds 0.002 && test "$(metric ddb_clock_timestamps_total)" -gt 0 &&
	metric ddb_clock_gain_seconds && metric_is ddb_clock_contradictions_total 0 && test_stop route
'

with_chronyd 'RC5: until chronyd is synchronized the error is unknown; then regional clocks start by themselves' '
	cluster_down && export DDB_CLOCK="chrony:$((cluster_base + 58))" && follow_time 0 && cluster_up &&
	test_within 30 state_is "fallen back.the error of the oracle.s clock is unknown" && warns "all timestamps come from the oracle" &&
	sql "INSERT INTO debit (v) VALUES (1)" &&
	start_chronyd source 0 "port $((cluster_base + 57))" "bindaddress 127.0.0.1" "allow 127.0.0.1" "local stratum 8" &&
	test_within 60 state_is on && test_within 30 errors_between 1 10000 && sql "INSERT INTO debit (v) VALUES (2)"
'

with_chronyd 'RC5, RC7: a clock that chronyd finds 30 ms wrong is not used' '
	test_stop follower && follow_time 0.030 && test_within 60 errors_between 29000 35000 &&
	test_within 30 state_is "fallen back.the error of the oracle.s clock is above 10 ms" && own_clocks 0 && sql "INSERT INTO debit (v) VALUES (3)" &&
	test_stop follower && test_stop source
'

test_done
