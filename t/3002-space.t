#!/bin/sh
# ddb-status space says what fills the disks, and ddb-node shrink gives back what is not used, beside writers and kills.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# field COLUMN KEY VALUE: of the rows on the standard input, those with this value in column KEY.
field() {
	awk -F '\t' -v name="$1" -v key="$2" -v value="$3" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column[key] == value { print $column[name] }'
}

# of TABLE COLUMN: in the last report.
of() {
	field "$2" table "$1" <report
}

report() {
	ddb-status space "$@" >report
}

# near GOT RIGHT: within a tenth.
near() {
	echo "$1 should be about $2" && test $((10 * $1)) -ge $((9 * $2)) && test $((10 * $1)) -le $((11 * $2))
}

# A node samples for a fixed time. If it gets little processor meanwhile, it meets too few of the live rows among the deleted ones.
survivors_counted() {
	report && cat report && near "$(of event rows)" 1200 && near "$(of event live)" 1230000
}

collected() {
	report --by table && test "$(of "$1" old)" = 0
}

state_bytes() {
	du -sB1 --apparent-size "$1/data/state" | cut -f 1
}

answer() {
	ddb-route --no-header -c "$@"
}

events='CREATE TABLE event (id INTEGER PRIMARY KEY, kind INT, pad BLOB); CREATE INDEX event_kind ON event (kind);
	INSERT INTO event SELECT value, value % 100, randomblob(1000) FROM generate_series(1, 12000)'

test_set_up 'a cluster with tables in several ranges, and a group' '
	cluster_up -m 1 && ddb-route -c "$events" && ddb-split at event 3000 >/dev/null &&
	ddb-route -c "CREATE TABLE shop (id INTEGER PRIMARY KEY, name TEXT); CREATE TABLE sale (shop INT, n INT, note TEXT, PRIMARY KEY (shop, n));
		PRAGMA group_tables = '\''shops(shop.id, sale.shop)'\'';
		INSERT INTO shop SELECT value, hex(randomblob(50)) FROM generate_series(1, 40);
		INSERT INTO sale SELECT id, value, hex(randomblob(100)) FROM shop, generate_series(1, 50)"
'

test_expect_success 'rows, bytes and indexes by table, the largest first, at once after the writes' '
	report && cat report && test "$(sed -n 2p report | cut -f 2)" = event &&
	near "$(of event rows)" 12000 && near "$(of event live)" 12300000 && test "$(of event ranges)" = 2 &&
	test "$(of event indexes)" -gt 120000 && test "$(of event indexes)" -lt 600000 && test "$(of event old)" = 0 &&
	test "$(of shop rows)" = 40 && test "$(of sale rows)" = 2000 && near "$(of sale live)" 470000
'

test_expect_success 'it writes nothing to the oracle' '
	revision() { ddb-oracle status | field revision role leader; } &&
	is_quiet() { before=$(revision) && report && test -n "$before" && test "$(revision)" = "$before"; } && test_within 30 is_quiet
'

test_expect_success 'deleted rows are old versions, and a dropped table keeps its name' '
	ddb-changes --cursor cursor --hold 1h --once >/dev/null &&
	ddb-route -c "DELETE FROM event WHERE id % 10 > 0; DROP TABLE sale" &&
	test_within 60 survivors_counted && near "$(of event old)" 11700000 &&
	test "$(of sale dropped)" = yes && test "$(of sale rows)" = 0 && near "$(of sale old)" 470000 && test "$(of shop dropped)" = no
'

if command -v psql >/dev/null; then
	pg() {
		psql -XAtq --set=ON_ERROR_STOP=1 "${DDB_PG%/*}/$1" -c "$2"
	}
	test_expect_success 'PostgreSQL'\''s size functions give the same, in each database' '
		pg ddb "CREATE DATABASE other" && pg other "CREATE TABLE note (id int PRIMARY KEY, body text); CREATE INDEX by_body ON note (body)" &&
		pg other "INSERT INTO note SELECT g, md5(g::text) FROM generate_series(1, 500) g" && report && cat report &&
		test "$(of note database)" = other && total=$(($(of note live) + $(of note old) + $(of note indexes))) &&
		test "$(pg other "SELECT pg_total_relation_size(oid), pg_table_size(oid), pg_relation_size(oid), pg_indexes_size(oid)
			FROM pg_class WHERE relname = '\''note'\''")" = "$total|$(of note live)|$(of note live)|$(of note indexes)" &&
		test "$(pg other "SELECT pg_relation_size('\''by_body'\''), pg_relation_size(1234567)")" = "$(of note indexes)|" &&
		test "$(pg other "SELECT n_live_tup, n_dead_tup FROM pg_stat_user_tables")" = "500|0" &&
		pg other "\\dt+" | grep "|note|.*|$(pg other "SELECT pg_size_pretty($(of note live)::bigint)")|" &&
		report --by database && test "$(field live database other <report)" -gt 16000 &&
		near "$(pg ddb "SELECT pg_database_size('\''other'\'')")" "$total" && near "$(pg other "SELECT pg_database_size(current_database())")" "$total" &&
		is_counted() { near "$(pg ddb "SELECT n_live_tup FROM pg_stat_user_tables WHERE relname = '\''event'\''")" 1200; } &&
		test_within 60 is_counted &&
		! pg ddb "SELECT pg_database_size('\''none'\'')" 2>err && grep "database \"none\" does not exist" err
	'
else
	test_skip 'PostgreSQL'\''s size functions' 'no psql'
fi

test_expect_success 'it names who holds old versions back' '
	ddb-oracle put config/collect_age 5 >/dev/null &&
	is_held() { ddb-status space --by hold | grep "/cursor	"; } && test_within 20 is_held &&
	ddb-status space --format aligned | grep "^old versions are kept since .*/cursor: .*--hold 0" &&
	{ ddb-changes --cursor cursor --hold 0 --once >/dev/null || :; } && test_within 120 collected event
'

test_expect_success 'another replica answers for a node that is down' '
	rows_counted() { report 2>err && cat report err && near "$(of event rows)" 1200; } &&
	cluster_kill "$(cluster_leader)" && test_within 60 rows_counted && test "$(grep -c "^ddb-status: node" err)" = 1 &&
	test_expect_code 69 ddb-node shrink -n >/dev/null && cluster_up && test_within 60 cluster_agree
'

test_expect_success 'a dry run says how much room it needs, and changes nothing' '
	ddb-down "$cluster" && cluster_up && before=$(state_bytes "$cluster/node-1") &&
	ddb-node shrink --dry-run --gain 0 >plan && cat plan && test "$(field node plan shrink <plan | wc -l)" = 3 &&
	test "$(field needs node 1 <plan)" -gt "$(field packed node 1 <plan)" && test "$(state_bytes "$cluster/node-1")" -ge "$before" &&
	test_expect_code 1 ddb-node shrink 7 2>err && grep "there is no node 7" err
'

test_expect_success 'a node that is killed while it shrinks has lost nothing' '
	ddb-route -c "CREATE TABLE tick (n INT); INSERT INTO tick VALUES (0)" &&
	test_start shrink ddb-node shrink --gain 0 &&
	while test ! -e "$cluster/node-2/data/shrink" && ! grep -q "node 3" shrink.err && ! test_gone "$(cat shrink.pid)"; do :; done &&
	cluster_kill node-2 && cluster_up && { test_stop shrink 0 || :; } && cat shrink.err &&
	test ! -e "$cluster/node-2/data/shrink" && test_within 60 cluster_agree
'

test_expect_success 'the files shrink to less than twice the live data, beside a writer, and then there is nothing to do' '
	echo "UPDATE tick SET n = n + 1;" >tick.sql && test_start writer ddb-bench sql --timeout 60s --clients 2 --operations 600 tick.sql &&
	ddb-node shrink -q --gain 0 >out 2>err && test_cmp /dev/null out && test_cmp /dev/null err &&
	for node in 1 2 3; do test "$(state_bytes "$cluster/node-$node")" -lt 2500000 || return; done &&
	test_stop writer 0 && test "$(answer "SELECT n FROM tick")" = 600 &&
	test "$(answer "SELECT count(*), sum(length(pad)) FROM event")" = "1200	1200000" &&
	ddb-node shrink >plan && test "$(field node plan keep <plan | wc -l)" = 3 &&
	cluster_down && ddb-node check "$cluster"/node-*/data
'

test_expect_success 'a database of one process removes its old versions, and shrinks' '
	ddb-route --data alone -c "$events" && ddb-route --data alone -c "DELETE FROM event WHERE id > 1200" &&
	report --data alone && near "$(of event old)" 11700000 && before=$(state_bytes alone/node-1) && test "$before" -gt 12000000 &&
	cluster=$trash/alone && cluster_up && ddb-oracle put config/collect_age 5 >/dev/null && cluster_down &&
	has_shrunk() { ddb-node shrink --data alone && test "$(state_bytes alone/node-1)" -lt 2500000; } && test_within 60 has_shrunk &&
	test "$(answer "SELECT count(*) FROM event WHERE kind = 7" --data alone)" = 12 &&
	test_expect_code 1 ddb-node shrink --data nothing 2>err && grep "there is no database in nothing" err && test ! -e nothing
'

test_expect_success 'a long reader of such a database holds back no old versions after it has ended, or was killed' '
	ddb-route --data brief -c "$events" && cluster=$trash/brief && cluster_up && ddb-oracle put config/collect_age 5 >/dev/null && cluster_down &&
	read_for_long() { ddb-route --data brief -c "$(printf "BEGIN;\nSELECT count(*) FROM event;\n.shell sleep 4; %s\nCOMMIT;" "$1")"; } &&
	read_for_long true && cluster_up && { ddb-oracle get collect/reader/ --prefix --no-header >readers; cluster_down; } &&
	test_cmp /dev/null readers && test_expect_code 137 read_for_long "kill -KILL \$PPID" &&
	ddb-route --data brief -c "DELETE FROM event WHERE id > 1200" &&
	has_shrunk() { ddb-node shrink --data brief && test "$(state_bytes brief/node-1)" -lt 2500000; } && test_within 10 has_shrunk
'

test_done
