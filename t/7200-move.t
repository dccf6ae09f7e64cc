#!/bin/sh
# ddb-move takes an application from a real PostgreSQL to ddb and back, under load, while it and a node are killed.
# DDB_TEST_POSTGRESQL names the programs of another version.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/move.sh"

# session NAME SERVER: runs the standard input in the background, whatever errors it meets, until end_session.
session() {
	cat >"$1.sql" && test_start "$1" psql --no-psqlrc --dbname="$2 application_name=$1" --file="$1.sql"
}
end_session() { # NAME SERVER
	kill_now "$1" && test_within 30 holds "$2" "count(*) = 0 FROM pg_stat_activity WHERE application_name = '$1'"
}
start_load() { # SERVER
	yes 'CALL trade(); SELECT pg_sleep(0.3);' | head -n 5000 | session load "$1" && test_within 60 grep -q CALL load.out
}
keep_open() { # SERVER STATEMENT
	printf '%s\n' "BEGIN; $2;" "SELECT 'ready' \watch 0.5" | session open "$1" && test_within 60 grep -q ready open.out
}
kill_now() {
	test_stop "$1" KILL || true
}
kill_leader() {
	cluster_kill "$(cluster_leader)" && cluster_up && test_within 60 on "$ddb" 'SELECT count(*) FROM ddb_move.state'
}
has_applied() {
	awk 'NR > 1 && $2 > 0 { found = 1 } END { exit !found }' follow.out
}
start_follow() { # FROM TO
	test_start follow ddb-move follow --every 200ms "$@" && { test_within 90 has_applied || ! cat follow.err; }
}
# Not by ddb-move verify.
have_same_rows() {
	for side in "$pg" "$ddb"; do
		on "$side" "SET DateStyle = ISO; SET TimeZone = UTC; TABLE item; TABLE sale; TABLE log; TABLE \"Back Room\".\"Odd \"\"Values\"\"\"" >rows &&
			sort rows >"rows of $side" || return
	done && test_cmp "rows of $pg" "rows of $ddb"
}

test_set_up 'PostgreSQL with an application, and a strict cluster' '
	postgres_up -c shared_preload_libraries=pg_stat_statements &&
	cluster_up --strict -m 1 && on "$ddb dbname=ddb" "CREATE DATABASE shop" && on "$ddb" "CREATE DATABASE other" &&
	sql -d "$pg" -f "$top/t/move/shop.sql" -f "$top/t/move/changes.sql"
'

test_expect_success 'wrong arguments, and commands out of order, get one line' '
	refuses 64 "connection strings" copy "password=\"secret x" "$ddb" && ! grep secret err &&
	refuses 64 "TO is missing" copy "$pg" && refuses 64 "is ddb" copy "$pg" "$pg" && refuses 64 "PostgreSQL first" copy "$ddb" "$pg" &&
	refuses 69 "$((cluster_base + 98))" copy "$pg" "$ddb port=$((cluster_base + 98))" &&
	refuses 1 "cannot run ./absent" check --pg-dump ./absent "$pg" "$ddb" &&
	refuses 1 "cannot read absent" check --statements absent "$pg" "$ddb" &&
	refuses 77 "run ddb-move copy" finish "$pg" "$ddb"
'

test_expect_success 'check lists what would fail, and leaves nothing on either side' '
	on "$pg" "CREATE CONVERSION plain FOR \$\$LATIN1\$\$ TO \$\$UTF8\$\$ FROM iso8859_1_to_utf8; SELECT xmlcomment(manual) FROM item WHERE id = 2" &&
	refuses 1 "failures: 4$" check "$pg" "$ddb" &&
	grep "^fails.*public.log REPLICA IDENTITY FULL" out && grep "^fails.CREATE CONVERSION" out && grep "^fails.SELECT xmlcomment" out &&
	grep "^differs.*stock" out && is_untouched && ! on "$ddb" "SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles" | grep -E "check|clerk"
'

test_expect_success 'MV6: without a replica identity, or with a definition that fails, copy makes nothing in PostgreSQL' '
	refuses 77 "public.log has no replica identity" copy "$pg" "$ddb" && on "$pg" "ALTER TABLE log REPLICA IDENTITY FULL" &&
	refuses 1 "CREATE CONVERSION.*ddb_move.step" copy "$pg" "$ddb" && is_untouched &&
	on "$ddb" "DELETE FROM ddb_move.step WHERE statement ~ \$\$CONVERSION\$\$" && on "$pg" "DROP CONVERSION plain"
'

test_expect_success 'copy is killed when all tables but one are complete' '
	start_load "$pg" && keep_open "$ddb" "INSERT INTO ddb_move.copied VALUES (\$\$public.sale\$\$)" &&
	test_start copy ddb-move copy "$pg" "$ddb" && test_within 90 holds "$ddb" "count(*) = 3 FROM ddb_move.copied WHERE complete" &&
	kill_now copy && end_session open "$ddb" && kill_leader && refuses 77 "not complete" follow "$pg" "$ddb" &&
	refuses 77 "moved elsewhere" copy "$pg" "$ddb dbname=other"
'

test_expect_success 'MV2: it goes on from a later snapshot, after half a table and a definition whose outcome it has missed' '
	on "$ddb" "INSERT INTO sale VALUES (-1, 1, 1)" &&
	on "$ddb" "$(on "$ddb" "UPDATE ddb_move.step SET begun = true WHERE statement ~ \$\$UNIQUE\$\$ RETURNING statement")" &&
	on "$ddb" "INSERT INTO ddb_move.step VALUES (0, 1, true, \$\$ALTER TABLE public.item ADD PRIMARY KEY (id)\$\$)" &&
	on "$pg" "CALL trade()" && refuses 0 "left out.*timezone_abbreviations" copy --slot-warning 0 "$pg" "$ddb" && grep "the slot keeps" err &&
	test "$(cut -f 1 out | xargs)" = "table public.sale" && ddb-move verify "$pg" "$ddb" &&
	! on "$ddb" "INSERT INTO sale VALUES (-1, -1, 1)"
'

test_expect_success 'roles, rights and settings have moved' '
	verifier="SELECT rolpassword FROM pg_authid WHERE rolname = \$\$clerk\$\$" && test "$(on "$ddb" "$verifier")" = "$(on "$pg" "$verifier")" &&
	test "$(on "$ddb user=clerk" "SHOW search_path; SHOW transaction_isolation; SHOW ddb.strict; SELECT min(id) FROM item" | xargs)" = "public, Back Room read committed on 1" &&
	! on "$ddb user=clerk" "TABLE log" && holds "$ddb" "count >= 2 FROM stock"
'

test_expect_success 'MV1, MV4: follow applies each change once, and verify compares beside it' '
	start_follow "$pg" "$ddb" && kill_now follow && end_session load "$pg" && sql -d "$pg" -f "$top/t/move/changes.sql" && start_load "$pg" &&
	start_follow "$pg" "$ddb" && kill_leader && ddb-move verify "$pg" "$ddb" >out && test "$(grep -cw equal out)" = 4
'

test_expect_success 'verify names rows that differ' '
	on "$ddb" "UPDATE item SET sold = 9 WHERE id = 2; INSERT INTO sale VALUES (-1, 1, 1)" &&
	refuses 1 "in 2 of 4 tables" verify "$pg" "$ddb" && grep "differs in sold, twice.id=2" out && grep "only in ddb.till=1, id=-1" out &&
	on "$ddb" "UPDATE item SET sold = 0 WHERE id = 2; DELETE FROM sale WHERE id = -1"
'

test_expect_success 'MV5: a schema change stops follow until it is undone or accepted' '
	on "$pg" "ALTER TABLE item ADD extra int; CALL trade()" && test_within 120 grep "table public.item is different" follow.err && kill_now follow &&
	refuses 77 "table public.item is different" follow --once --accept-schema "$pg" "$ddb" &&
	on "$pg" "ALTER TABLE item DROP extra; CREATE INDEX by_sold ON item (sold)" &&
	refuses 77 "index public.by_sold is new" finish "$pg" "$ddb" && ddb-move follow --once --accept-schema "$pg" "$ddb"
'

test_expect_success 'a row that the target lacks stops follow' '
	end_session load "$pg" && on "$pg" "INSERT INTO sale VALUES (-2, 1, 1)" && ddb-move follow --once "$pg" "$ddb" &&
	on "$ddb" "DELETE FROM sale WHERE id = -2" && on "$pg" "DELETE FROM sale WHERE id = -2" &&
	refuses 1 "public.sale: found 0 of 1 rows" follow --once "$pg" "$ddb" && on "$ddb" "INSERT INTO sale VALUES (-2, 1, 1)"
'

test_expect_success 'finish refuses while the application writes, or if the way back cannot work' '
	keep_open "$pg" "CALL trade()" && refuses 75 "still writes to PostgreSQL" finish --quiet-for 1ms "$pg" "$ddb" && end_session open "$pg" &&
	refuses 73 "cannot create" finish --back absent/cursor "$pg" "$ddb" &&
	refuses 77 "way back cannot read" finish --back cursor --certs absent "$pg" "$ddb"
'

test_expect_success 'finish sets the sequences, removes the slot, and ends follow' '
	on "$pg" "CALL trade(); SELECT setval(\$\$item_id_seq\$\$, 70000)" && start_follow "$pg" "$ddb" &&
	ddb-move finish --back cursor "$pg" "$ddb" && ddb-move finish --back cursor "$pg" "$ddb" &&
	test_within 60 grep finished follow.err && kill_now follow && holds "$pg" "count(*) = 0 FROM pg_replication_slots"
'

test_expect_success 'both sides are equal' '
	have_same_rows && test "$(on "$ddb" "INSERT INTO item DEFAULT VALUES RETURNING id")" = 70001
'

test_expect_success 'pg_dump of the strict database loads into PostgreSQL, with its sequences' '
	pg_dump --dbname="$ddb" --exclude-schema=ddb_move >dump.sql && on "$ddb" "SELECT count(*) FROM public.pg_stat_statements" &&
	on "$pg" "CREATE DATABASE loaded" && sql -d "$pg dbname=loaded" -f dump.sql &&
	(pg="$pg dbname=loaded" && have_same_rows && holds "$pg" "nextval(\$\$item_id_seq\$\$) > 70001")
'

test_expect_success 'changes flow back, each once' '
	sql -d "$ddb" -f "$top/t/move/changes.sql" && start_load "$ddb" && start_follow "$ddb" "$pg" && kill_now follow &&
	start_follow "$ddb" "$pg" && kill_leader && ddb-move verify "$ddb" "$pg" && end_session load "$ddb"
'

test_expect_success 'MV3: unique values change rows in a transaction of more than one batch' '
	on "$ddb" "INSERT INTO item (code, manual) SELECT i, repeat(\$\$x\$\$, 100000) FROM generate_series(101, 145) i" &&
	ddb-move follow --once "$ddb" "$pg" &&
	on "$ddb" "UPDATE item SET code = -code WHERE code > 100; UPDATE item SET code = 246 + code WHERE code < 0" &&
	ddb-move follow --once "$ddb" "$pg" && have_same_rows
'

test_expect_success 'the application returns, and nothing of the move is left' '
	keep_open "$ddb" "INSERT INTO log VALUES (NULL)" && refuses 75 "still writes to ddb" finish --quiet-for 1ms "$ddb" "$pg" && end_session open "$ddb" &&
	last=$(on "$ddb" "SELECT nextval(\$\$item_id_seq\$\$)") && ddb-move finish "$ddb" "$pg" &&
	test_within 60 grep finished follow.err && have_same_rows && holds "$pg" "nextval(\$\$item_id_seq\$\$) > $last" && is_untouched && ! test -e cursor &&
	ddb-move clean "$pg" "$ddb" | grep "^ddb.schema" && refuses 77 "has tables" copy "$pg" "$ddb"
'

test_expect_success 'a slot that has skipped changes is refused, and clean needs no ddb' '
	pg="$pg dbname=postgres" ddb="$ddb dbname=other" && ddb-move copy "$pg" "$ddb" &&
	on "$pg" "CREATE ROLE late" && on "$pg" "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots" &&
	refuses 77 "changes that ddb lacks" finish "$pg" "$ddb" &&
	test "$(ddb-move clean "$pg" | grep -cE "slot|publication")" = 2 && is_untouched
'

test_stop postgres INT
test_done
