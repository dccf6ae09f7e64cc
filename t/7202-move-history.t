#!/bin/sh
# ddb-move skips no commit after either side was restored or has failed over (MV11), and gives no role more than PostgreSQL did.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/move.sh"

# An image of a server that has not shut down, as a disk's snapshot is.
keep_image() { # NAME
	on "$pg" CHECKPOINT && { test_stop postgres QUIT || :; } && cp -a postgresql "$1" && postgres_run
}
# return_to NAME [FILE]: the file is created in the directory first.
return_to() {
	{ test_stop postgres QUIT || :; } && rm -r postgresql && cp -a "$1" postgresql && touch "postgresql/${2:-PG_VERSION}" && postgres_run
}
promote() { # NAME
	return_to "$1" standby.signal && holds "$pg" "pg_promote()"
}
sell() { # FIRST LAST
	on "$pg" "INSERT INTO sale SELECT generate_series($1, $2)"
}
# Without a commit that the stream has.
write_past() {
	on "$pg" "SELECT pg_switch_wal(); SELECT pg_logical_emit_message(true, 'test', ''); SELECT pg_switch_wal(); CHECKPOINT"
}
all_refuse() { # PATTERN
	for command in "follow --once" verify finish copy; do
		# shellcheck disable=SC2086
		refuses 77 "$1" $command "$pg" "$ddb" || return
	done
}
# As after a crash before the slot's position was stored.
set_slot_back() { # NAME
	{ test_stop postgres QUIT || :; } && cp -a "$1/pg_replslot" postgresql && postgres_run &&
		holds "$pg" "confirmed_flush_lsn - '0/0' < $(on "$ddb" 'SELECT position FROM ddb_move.state') FROM pg_replication_slots"
}
goes_on() {
	ddb-move follow --once "$pg" "$ddb" 2>err && ! grep comparing err && have_same_sales
}
have_same_sales() {
	test "$(on "$pg" 'SELECT count(*), sum(id) FROM sale')" = "$(on "$ddb" 'SELECT count(*), sum(id) FROM sale')"
}
# as_role ROLE SQL: in a session of ddb that is not strict.
as_role() {
	PGOPTIONS='-c ddb.strict=off' on "$ddb user=$1" "$2"
}

cat >shop.sql <<\EOF
CREATE ROLE keeper LOGIN;
CREATE ROLE payroll;
CREATE ROLE clerk LOGIN REPLICATION IN ROLE pg_read_server_files;
ALTER DATABASE shop OWNER TO keeper;
CREATE TABLE sale (id int PRIMARY KEY);
ALTER TABLE sale OWNER TO pg_database_owner;
GRANT SELECT ON sale TO payroll WITH GRANT OPTION;
SET ROLE payroll;
GRANT SELECT ON sale TO clerk;
RESET ROLE;
CREATE SCHEMA vault;
CREATE VIEW vault.code AS SELECT 1 AS n;
ALTER VIEW vault.code OWNER TO keeper;
GRANT SELECT ON vault.code TO clerk;
SELECT current_setting('server_version_num')::int >= 160000 AS is_newer \gset
\if :is_newer
CREATE ROLE neither LOGIN CREATEROLE;
CREATE ROLE sets LOGIN;
CREATE ROLE inherits LOGIN;
CREATE ROLE whole LOGIN IN ROLE payroll;
GRANT payroll TO neither WITH INHERIT FALSE, SET FALSE;
GRANT payroll TO sets WITH INHERIT FALSE;
GRANT payroll TO inherits WITH SET FALSE;
\endif
EOF

test_set_up 'PostgreSQL and a strict cluster' '
	postgres_up && cluster_up --strict -n 1 -m 1 -t 1 && on "$ddb dbname=ddb" "CREATE DATABASE shop" && sql -d "$pg" -f shop.sql
'

test_expect_success 'check passes over owners that copy will create, and names the rights that do not move' '
	ddb-move check "$pg" "$ddb" >out && grep "^differs.role clerk.loses REPLICATION" out &&
	grep "^differs.role clerk.loses its membership in pg_read_server_files" out && grep "^differs.relation public.sale.*payroll has passed on" out
'

if holds "$pg" "current_setting('server_version_num')::int >= 160000"; then
	test_expect_success 'a role that would escape a restrictive policy stops the move' '
		on "$pg" "CREATE POLICY few ON sale AS RESTRICTIVE TO payroll USING (false)" &&
		refuses 77 "role inherits .*restrictive policies" copy "$pg" "$ddb" && on "$pg" "DROP POLICY few ON sale"
	'
	test_expect_success 'a membership without SET or INHERIT, and CREATEROLE, stay behind' '
		ddb-move copy "$pg" "$ddb" 2>said && grep "role neither loses CREATEROLE" said && ! as_role neither "ALTER ROLE keeper NOLOGIN" &&
		for role in neither sets inherits; do
			grep "role $role loses its membership in payroll" said && ! as_role $role "TABLE sale" && ! as_role $role "SET ROLE payroll" || return
		done && as_role whole "TABLE sale"
	'
else
	test_skip 'memberships without SET or INHERIT' 'needs PostgreSQL 16 or later in DDB_TEST_POSTGRESQL'
fi

test_expect_success 'a schema stays closed without ddb.strict, and the objects of pg_database_owner go to the owner' '
	ddb-move copy "$pg" "$ddb" && ! as_role clerk "TABLE vault.code" && as_role clerk "TABLE sale" &&
	test "$(on "$ddb" "SELECT tableowner FROM pg_tables WHERE tablename = \$\$sale\$\$")" = keeper
'

test_expect_success 'a slot that is behind is no restore, nor is the promotion of a standby that has everything' '
	keep_image early && sell 1 500 && goes_on && keep_image late && sell 501 501 && goes_on &&
	set_slot_back early && sell 502 502 && goes_on &&
	keep_image whole && promote whole && sell 503 503 && goes_on
'

test_expect_success 'another timeline, or another server, is refused' '
	return_to late && write_past && all_refuse "timeline 1 lacks a part of timeline 2" &&
	on "$ddb" "UPDATE ddb_move.state SET timeline = 1" && promote late && write_past && all_refuse "timeline 2 lacks a part of timeline 1" &&
	{ test_stop postgres QUIT || :; } && rm -rf postgresql/* && postgres_up && all_refuse "is another server"
'

test_expect_success 'a restore is refused, also after the WAL has passed the old position, with or without commits' '
	return_to early && all_refuse "its WAL ends at" && write_past && all_refuse "are not those that ddb has applied" &&
	return_to late && sell 1001 1001 && write_past && all_refuse "are not those that ddb has applied" &&
	holds "$ddb" "max(id) = 503 FROM sale"
'

test_expect_success 'a move of release 0.5.0 compares its tables if the slot is behind' '
	as_released="ALTER TABLE ddb_move.state DROP system_id, DROP timeline, DROP started, DROP witness_commit, DROP witness_time, DROP witnessed" &&
	on "$ddb" "$as_released" && refuses 77 "table public.sale has changes" finish "$pg" "$ddb" &&
	ddb-move copy "$pg" "$ddb" && have_same_sales && sell 1002 1002 && goes_on &&
	on "$ddb" "$as_released" && sell 1003 1003 && goes_on
'

test_expect_success 'a table whose snapshot the stream has not reached is copied again after a restart' '
	on "$ddb" "UPDATE ddb_move.state SET phase = \$\$copying\$\$" && keep_image before && write_past &&
	on "$ddb" "UPDATE ddb_move.copied SET position = (SELECT position + 1 FROM ddb_move.state); INSERT INTO sale VALUES (-1)" &&
	ddb-move copy "$pg" "$ddb" >out && grep public.sale out && have_same_sales
'

test_expect_success 'the way back refuses a ddb that has lost the last changes that PostgreSQL got' '
	ddb-move finish --quiet-for 1ms --back cursor "$pg" "$ddb" && cluster_down && cp -a "$cluster" image && cluster_up &&
	on "$ddb" "INSERT INTO sale VALUES (2000)" && ddb-move follow --once "$ddb" "$pg" &&
	cluster_down && mv "$cluster" whole-cluster && mv image "$cluster" && cluster_up && refuses 1 "gone back to a snapshot" finish "$ddb" "$pg" &&
	cluster_down && rm -r "$cluster" && mv whole-cluster "$cluster" && cluster_up && ddb-move verify "$ddb" "$pg"
'

test_expect_success 'it refuses a restored PostgreSQL, and sends the changes again without its cursor' '
	keep_image opened && on "$ddb" "INSERT INTO sale VALUES (2001)" && test_start follow ddb-move follow "$ddb" "$pg" &&
	test_within 60 have_same_sales && on "$ddb" "INSERT INTO sale VALUES (2002)" && test_within 60 have_same_sales && { test_stop follow || :; } &&
	return_to opened && on "$ddb" "INSERT INTO sale VALUES (2003)" &&
	refuses 1 "was restored" follow --once "$ddb" "$pg" && refuses 1 "was restored" finish "$ddb" "$pg" &&
	rm cursor && ddb-move finish --quiet-for 1ms "$ddb" "$pg" && have_same_sales
'

test_stop postgres INT
test_done
