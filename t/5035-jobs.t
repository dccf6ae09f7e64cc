#!/bin/sh
# Schema changes whose gateway is killed: ddb-status shows them, and upkeep finishes them, also after a restore.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

lite() {
	ddb-route --no-header --tsv -c "$@"
}
has_job() {
	ddb-status jobs --no-header | grep "$1"
}
# abandon DATABASE STATEMENT: kills it after its first step, where it waits for a gateway that stays at version 2.
abandon() {
	own=$(ddb-oracle get database/ --prefix --no-header --tsv | cut -f 1 | sed -n 's|schema/version$||p' | tail -n 1) &&
		printf '\177' | ddb-oracle put --yes "${own}knows/slow" - &&
		printf '\002' | ddb-oracle put --yes "${own}gateway/slow" - && test_start victim ddb-route --database "$1" -c "$2" &&
		test_within 60 has_job "^$1.*running" && { test_stop victim KILL || :; } && ddb-oracle del --yes "${own}gateway/slow"
}
database() {
	answer "CREATE DATABASE $1" && lite "CREATE TABLE t (id INT, firm INT); INSERT INTO t SELECT value, value % 3 FROM generate_series(1, 50)" --database "$1"
}

test_expect_success 'JB2: jobs wait once their gateways are gone, and ddb-status warns' '
	cluster_up -n 1 -m 1 -t 1 && pg_up && database a && abandon a "PRAGMA group_tables = '\''g(t.firm)'\''" &&
	database b && abandon b "CREATE UNIQUE INDEX twice ON t (firm)" &&
	test_within 60 has_job "^b	t	index	index twice	waiting" && test_within 60 has_job "^a	t	move	move into group g	waiting" &&
	test_expect_code 1 ddb-status check >out && grep "table a:t, move into group g (and 1 more).*ddb-route finish" out
'

test_expect_success 'JB3: upkeep finishes one, and tells why it has undone the other' '
	ddb-backup full --rate 0 saved && test_start auto ddb-split auto --every 200ms && test_within 60 has_job "^b.*undone.*UNIQUE" &&
	test_within 60 grep "event=job_done.*a:t" auto.err && ! has_job ^a && lite "PRAGMA table_groups" --database a | grep ^g &&
	test_expect_code 1 ddb-status check >out && grep "index twice was undone" out && test_stop auto &&
	lite "CREATE INDEX twice ON t (firm)" --database b && ! has_job ^b
'

test_expect_success 'a table is restored from the middle of its move' '
	lite "DROP TABLE t" --database a && ddb-backup restore saved --database a -t t &&
	test "$(lite "SELECT count(*) FROM t; PRAGMA table_groups" --database a)" = 50
'

test_expect_success 'JB1: a restored move has no record, and is finished by a command, or by one round of upkeep' '
	ddb-backup restore saved --database a --as c && has_job "^c.*waiting" && ddb-route finish && ! has_job ^c &&
	ddb-backup restore saved --database a --as d && ddb-split auto --once && ! has_job ^d &&
	test "$(lite "SELECT count(*) FROM t; PRAGMA integrity_check" --database d | paste -sd " ")" = "50 ok" &&
	cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted && test_stop pg && cluster_down
'

test_expect_success 'a server of --data does its own upkeep' '
	unset DDB_ORACLE && ddb-backup restore saved --data one && ddb-status jobs --data one | grep "^a.*waiting" &&
	lite "CREATE TABLE old (at); INSERT INTO old VALUES (date(2451545)); ALTER TABLE old ALTER at EXPIRE AFTER '\''1d'\''" --data one &&
	test_start server ddb-route --data one --listen 127.0.0.1:0 && test_within 60 grep "event=job_done.*a:t" server.err &&
	test_within 60 grep "event=expired.*1 rows of old" server.err && test_stop server
'

test_done
