#!/bin/sh
# ddb-move harms neither its source nor the source's subscribers, ends with no stale value, and leaves a later move alone.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/move.sh"

# A change that the stream lacks stops finish, until copy has loaded that table alone again.
is_noticed() { # SQL
	on "$pg" "$1" && refuses 77 "table public.price .*copies that table again" finish --quiet-for 1ms "$pg" "$ddb" &&
		test "$(ddb-move copy --no-header "$pg" "$ddb" | cut -f 1)" = public.price && have_same_prices
}
have_same_prices() {
	test "$(on "$pg" 'TABLE price')" = "$(on "$ddb" 'TABLE price')"
}

test_set_up 'PostgreSQL and a cluster' '
	postgres_up && cluster_up -n 1 -m 1 -t 1 && on "$ddb dbname=ddb" "CREATE DATABASE shop" && on "$pg" "
		CREATE TABLE price (id int PRIMARY KEY, amount bigint); INSERT INTO price VALUES (1, 5); ALTER TABLE price ADD tax int DEFAULT 7;
		CREATE TABLE visit (id int, year int, n int, PRIMARY KEY (id, year)) PARTITION BY LIST (year);
		CREATE TABLE early (n int NOT NULL, year int NOT NULL, id int NOT NULL, CONSTRAINT share UNIQUE (id, year));
		ALTER TABLE visit ATTACH PARTITION early DEFAULT; INSERT INTO visit VALUES (1, 2025, 0)"
'

# From PostgreSQL 17 on, ATTACH adds a primary key beside an equal UNIQUE constraint, so the first two states are sound.
test_expect_success 'MV6: a partition needs a replica identity of its own that has the key of its table' '
	set -- "SELECT" "ALTER TABLE visit REPLICA IDENTITY FULL" &&
	if holds "$pg" "count(*) = 1 FROM pg_constraint WHERE conname = \$\$early_pkey\$\$"; then set --; fi &&
	for change in "$@" "ALTER TABLE early REPLICA IDENTITY NOTHING" \
		"CREATE UNIQUE INDEX other ON early (n); ALTER TABLE early REPLICA IDENTITY USING INDEX other" "DROP INDEX other"; do
		on "$pg" "$change" && refuses 77 "public.early has no replica identity" copy "$pg" "$ddb" && is_untouched || return
	done &&
	on "$pg" "DROP TABLE early; CREATE TABLE early PARTITION OF visit DEFAULT; ALTER TABLE early REPLICA IDENTITY USING INDEX early_pkey" &&
	ddb-move copy "$pg" "$ddb" && on "$pg" "INSERT INTO visit VALUES (1, 2025, 0); UPDATE visit SET id = 2"
'

test_expect_success 'MV7: a move of release 0.4.0, which has no stamps, goes on and notices a rewrite' '
	on "$ddb" "ALTER TABLE ddb_move.copied DROP stamp" && ddb-move follow --once "$pg" "$ddb" 2>err && ! grep comparing err &&
	is_noticed "ALTER TABLE price ALTER amount TYPE bigint USING amount * 100"
'

test_expect_success 'MV7: a change that keeps the values costs one comparison' '
	on "$pg" "ALTER TABLE price ALTER amount SET STATISTICS 5; TRUNCATE visit" && on "$pg" "VACUUM FULL price, visit" &&
	refuses 0 "comparing table public.price" follow --once "$pg" "$ddb" && ! grep visit err &&
	ddb-move follow --once "$pg" "$ddb" 2>err && ! grep comparing err
'

test_expect_success 'MV7: a type or a publication that was changed back is noticed' '
	is_noticed "ALTER TABLE price ALTER amount TYPE int USING 3; ALTER TABLE price ALTER amount TYPE bigint" &&
	alter="ALTER PUBLICATION $(on "$pg" "SELECT pubname FROM pg_publication")" &&
	is_noticed "$alter DROP TABLE price; UPDATE price SET amount = 4; $alter ADD TABLE price"
'

test_expect_success 'MV6: a table that loses its replica identity leaves the publication, and can return' '
	on "$pg" "ALTER TABLE price REPLICA IDENTITY NOTHING" && refuses 77 "has left the move" follow --once "$pg" "$ddb" &&
	refuses 77 "no replica identity" copy "$pg" "$ddb" && is_noticed "UPDATE price SET amount = 6; ALTER TABLE price REPLICA IDENTITY DEFAULT"
'

test_set_up 'commands hang and lose their sessions, and another move begins' '
	test_start follow ddb-move follow --every 100ms "$pg" "$ddb" && test_within 60 grep -q / follow.out && kill -STOP "$(cat follow.pid)" &&
	for command in copy finish clean; do test_start $command ddb-move $command "$pg" "$ddb"; done &&
	test_within 60 holds "$pg" "count(*) = 3 FROM pg_locks WHERE locktype = \$\$advisory\$\$ AND mode = \$\$ShareLock\$\$" &&
	cat copy.pid finish.pid clean.pid | xargs kill -STOP &&
	for side in "$pg" "$ddb"; do
		on "$side" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = \$\$ddb-move\$\$" || return
	done &&
	ddb-move clean "$pg" "$ddb" && on "$ddb" "DROP TABLE price, visit" && ddb-move copy "$pg" "$ddb"
'

test_expect_success 'MV8: they wake up, and leave it alone' '
	for command in follow copy finish clean; do
		kill -CONT "$(cat $command.pid)" && test_within 90 grep -E "taken over move|has begun after" $command.err || ! cat $command.err || return
	done && holds "$ddb" "phase = \$\$following\$\$ FROM ddb_move.state" && ddb-move verify "$pg" "$ddb"
'

test_expect_success 'MV6: the way back refuses a publication without deletes, and adds no table to one of all tables' '
	on "$pg" "CREATE PUBLICATION report FOR ALL TABLES WITH (publish = \$\$insert, update\$\$)" &&
	refuses 77 "publication report" finish --back cursor "$pg" "$ddb" &&
	on "$pg" "ALTER PUBLICATION report SET (publish = \$\$insert, update, delete\$\$)" &&
	ddb-move finish --quiet-for 1ms --back cursor "$pg" "$ddb" && holds "$pg" "count(*) = 2 FROM pg_publication_tables"
'

test_expect_success 'a way back of release 0.4.0 loses its table, and a rewrite in ddb ends it' '
	on "$pg" "CREATE TABLE ddb_move.old AS TABLE ddb_move.state; DROP VIEW ddb_move.state; ALTER TABLE ddb_move.old RENAME TO state" &&
	on "$ddb" "UPDATE price SET amount = 8" && ddb-move follow --once "$ddb" "$pg" && have_same_prices &&
	holds "$pg" "count(*) = 2 FROM pg_publication_tables" &&
	on "$ddb" "ALTER TABLE price ALTER amount TYPE bigint USING amount * 100" && refuses 77 "changed in ddb: table price" finish "$ddb" "$pg"
'

test_stop postgres INT
test_done
