#!/bin/sh
# ddb-route status: what gateways did, and by its figures what transactions cost.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

test_set_up 'a cluster, and two accounts in two ranges' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE account (id INTEGER PRIMARY KEY, balance INT NOT NULL); INSERT INTO account VALUES (1, 0), (2, 0)" &&
	ddb-split at account 2
'

test_expect_success 'a row per gateway, with a header' '
	ddb-route status >out && test "$(wc -l <out)" -eq 2 && grep "^address	hit_percent	uptime_seconds	" out &&
	grep "^$DDB_RPC	" out && ddb-route status --json "$DDB_RPC" | grep "^{\"address\":\"$DDB_RPC\","
'

# One client's transfers, $1 of them, each a statement that reads and writes both accounts.
transfers() {
	echo "UPDATE account SET balance = balance + CASE id WHEN 1 THEN -1 ELSE 1 END WHERE id IN (1, 2);" |
		ddb-bench sql --clients 1 --operations "$1" - >bench.out
}

# An election sends requests astray, so costs are those of a run without one.
transfers_are_cheap() {
	transfers 20 && trips=$(figure timestamp_requests) commits=$(figure commits_several_ranges) misrouted=$(figure requests_misrouted) &&
		transfers 200 && trips=$(($(figure timestamp_requests) - trips)) commits=$(($(figure commits_several_ranges) - commits)) &&
		echo "$commits transfers, $trips round trips" &&
		test "$commits" -eq 200 && test "$trips" -ge 200 && test "$trips" -lt 400 && test "$(figure requests_misrouted)" -eq "$misrouted"
}

reads_are_cheap() {
	trips=$(figure timestamp_requests) requests=$(figure requests) &&
		echo "SELECT balance FROM account WHERE id = 1" | ddb-bench sql --clients 1 --operations 100 - >bench.out &&
		test "$(figure timestamp_requests)" -eq "$trips" && test $(($(figure requests) - requests)) -eq 100
}

# The figure counts from the gateway's start, so further transfers have to outweigh an election.
is_steady() {
	transfers 20 && figure hit_percent | awk '{ print; steady = $1 >= 99 } END { exit !steady }'
}

test_expect_success 'a transfer between two ranges: one round trip to the oracle, seldom one more for C0, and no request goes astray' '
	test_within 30 transfers_are_cheap &&
	test "$(ddb-route --no-header -c "SELECT sum(balance) FROM account")" = 0
'

test_expect_success 'in steady state 99 of 100 requests go the right way at once' '
	test_within 30 is_steady
'

test_expect_success 'commits in one range are counted apart, and clients share round trips to the oracle' '
	ddb-route -c "CREATE TABLE note (client INT, n INT, PRIMARY KEY (client, n)) WITHOUT ROWID" &&
	commits=$(figure commits_one_range) several=$(figure commits_several_ranges) trips=$(figure timestamp_requests) &&
	echo "INSERT INTO note VALUES (:client, :n)" | ddb-bench sql --clients 32 --operations 640 - >bench.out && cat bench.out && ddb-route status --json &&
	test "$(figure commits_one_range)" -eq $((commits + 640)) && test "$(figure commits_several_ranges)" -eq "$several" &&
	test "$(figure timestamps)" -ge "$(figure timestamp_requests)" && test "$(figure timestamp_requests)" -lt $((trips + 640)) && test "$(figure errors)" -eq 0
'

test_expect_success 'a SELECT of one row by its key asks the row'"'"'s node, and the oracle nothing' '
	test_within 30 reads_are_cheap
'

test_expect_success 'a gateway that is down is named, and the others are shown' '
	test_expect_code 69 ddb-route status "$DDB_RPC" 127.0.0.1:1 >out 2>err &&
	grep "^$DDB_RPC	" out && grep "^ddb-route: 127.0.0.1:1: " err &&
	test_expect_code 64 ddb-route status nonsense 2>err && (unset DDB_RPC && test_expect_code 64 ddb-route status 2>err) && grep DDB_RPC err
'

test_expect_success 'who is no gateway gets a plain error' '
	test_expect_code 69 ddb-route status "127.0.0.1:$(cluster_port oracle-1)" 2>err && cat err && grep "^ddb-route: 127" err
'

test_expect_success 'it ends' cluster_down

test_done
