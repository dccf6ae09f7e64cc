#!/bin/sh
# Queries that do not ask the oracle (P20, P22), beside commits whose locks are resolved by later ones (P18, P19, P21).
unset DDB_TEST_BATCHES # forced batches take other requests
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

cat >tables.sql <<'END'
CREATE TABLE account (id INTEGER PRIMARY KEY, balance INT NOT NULL);
INSERT INTO account VALUES (1, 0), (2, 0), (3, 0);
CREATE TABLE member (id INTEGER PRIMARY KEY, mail TEXT UNIQUE, name TEXT);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500) INSERT INTO member SELECT i, 'm' || i, i FROM n;
END
echo "SELECT name FROM member WHERE mail = 'm7'" >index.sql
echo 'SELECT name FROM member WHERE id BETWEEN 10 AND 50' >span.sql
echo 'UPDATE account SET balance = balance + CASE id WHEN 1 THEN -2 ELSE 1 END WHERE id IN (1, 2, 3);' >transfer.sql

# The margins are for the gateway's own work, such as statistics.
takes_one_message() {
	trips=$(figure timestamp_requests) requests=$(figure requests) &&
		ddb-bench sql --clients 1 --operations 100 "$1" >bench.out &&
		trips=$(($(figure timestamp_requests) - trips)) requests=$(($(figure requests) - requests)) &&
		echo "$trips trips to the oracle, $requests requests" && test "$trips" -le 20 && test "$requests" -le 120
}

test_set_up 'a cluster, and accounts in three ranges' '
	cluster_up -n 1 -m 1 && ddb-route <tables.sql && ddb-split at account 2 && ddb-split at account 3
'

test_expect_success 'a query by an index or of a span takes one message' '
	test_within 60 takes_one_message index.sql && test_within 60 takes_one_message span.sql
'

# Each text has a plan of its own, which has not learnt to ask the oracle first.
test_expect_success 'queries over several ranges see whole transfers, and all that have ended' '
	{ ddb-bench sql --clients 1 --operations 400 transfer.sql >bench.out & } && bench=$! &&
	seq 200 | sed "s/.*/SELECT sum(balance) AS s& FROM account;/" | ddb-route --no-header >sums && wait "$bench" &&
	test "$(grep -cx 0 sums)" -eq 200 &&
	test "$(ddb-route --no-header -c "SELECT max(balance) FROM account")" -eq 400
'

test_expect_success 'it ends' cluster_down

test_done
