#!/bin/sh
# ddb-move with tables that are not followed, a locale, settings and rights, and values that one side cannot store.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/move.sh"

case $(postgres --version) in *') 1'[34].*) test_skip_all 'a database has a locale of ICU from PostgreSQL 15 on' ;; esac
pg="$pg dbname=depot"

chosen() { # STATUS PATTERN ARGUMENT...
	refuses "$@" --rest-at-finish --exclude-rows audit --exclude '"Old Route"' "$pg" "$ddb"
}
lists() { # PATTERN...
	for line; do grep -e "$line" out || ! cat out || return; done
}

test_set_up 'PostgreSQL with an application, and a cluster' '
	postgres_up -c DateStyle=iso,dmy && cluster_up -n 1 -m 1 && on "$ddb dbname=ddb" "CREATE DATABASE shop" && on "$ddb" "CREATE ROLE driver LOGIN" &&
	on "$pg dbname=shop" "CREATE DATABASE depot TEMPLATE template0 ENCODING latin1 LOCALE_PROVIDER icu ICU_LOCALE en" &&
	sql -d "$pg" -f "$top/t/move/depot.sql"
'

test_expect_success 'tables are named as in SQL, once, and together with their children' '
	refuses 64 "no table Old Route" copy --exclude "Old Route" "$pg" "$ddb" && refuses 64 "is a partition" copy --exclude town_late "$pg" "$ddb" &&
	chosen 64 "two options" copy --at-finish public.audit && chosen 77 "foreign key to public.dock" copy --exclude-rows dock
'

test_expect_success 'check tries rows and writes, and shows another order on real values' '
	chosen 1 "failures: 2$" check --keep-locale &&
	lists "^fails.table public.tag.has a row" "^fails.DELETE FROM public.scan" "^differs.column public.town.name.*aalen. before .Zug" \
		"^differs.table public.town.*name=Zug: differs in its partition" "^differs.role driver.*CREATEDB" "^differs.encoding LATIN1" &&
	! grep "^note.the way back" out && on "$pg" "DROP TRIGGER remarked ON scan; DELETE FROM tag"
'

test_expect_success 'check names the rights that the way back lacks' '
	on "$pg" "CREATE ROLE reader LOGIN REPLICATION IN ROLE pg_read_all_data, driver" &&
	(pg="$pg user=reader" && chosen 1 "failures: 1$" check --certs absent) && ! grep "^differs.*town" out &&
	lists "^note.session_replication_role" "GRANT INSERT, DELETE ON public.parcel" "^note.the way back.cannot read"
'

test_expect_success 'the locale, settings and rights move' '
	chosen 0 "role driver exists" copy && chosen 77 "another choice" copy --at-finish town && ! on "$ddb user=guest" "SELECT 1" &&
	test "$(on "$ddb user=driver" "SELECT \$\$03/04/2026\$\$::date; SHOW lock_timeout; SHOW depot.region" | xargs)" = "2026-04-03 7s west" &&
	test "$(on "$ddb" "TABLE town ORDER BY 1; TABLE town_late; TABLE audit; TABLE dock" | xargs)" = "aalen Zug Zug" && ! on "$ddb" "TABLE \"Old Route\""
'

test_expect_success 'MV10: a value that ddb refuses holds the move up until it is changed' '
	on "$pg" "UPDATE dock SET code = 1 WHERE code = 1; ALTER TABLE \"Old Route\" ADD more int; INSERT INTO scan VALUES (1), (1)" &&
	on "$pg" "INSERT INTO tag VALUES (\$\$a\$\$), (repeat(\$\$x\$\$, 100000)), (\$\$z\$\$)" &&
	refuses 1 "public.tag with .word. = .xxx" follow --once "$pg" "$ddb" && holds "$ddb" "count(*) = 0 FROM tag" &&
	on "$pg" "UPDATE tag SET word = left(word, 1)" && refuses 0 "public.dock is not compared" verify "$pg" "$ddb"
'

test_expect_success 'MV9: finish notices a write to a table that it is copying' '
	printf "%s\n" "BEGIN; INSERT INTO ddb_move.copied VALUES (\$\$public.dock\$\$);" "SELECT \$\$ready\$\$ \\watch 0.5" >open.sql &&
	test_start open psql --no-psqlrc --dbname="$ddb" --file=open.sql && test_within 60 grep -q ready open.out &&
	test_start finish ddb-move finish --quiet-for 1ms "$pg" "$ddb" && test_within 90 grep "copied 2 rows of table public.scan" finish.err &&
	on "$pg" "INSERT INTO scan VALUES (2)" && { test_stop open KILL || true; } && test_within 90 grep "still writes" finish.err
'

test_expect_success 'MV9: finish copies its tables, and then creates their constraints' '
	ddb-move finish --quiet-for 1ms --back cursor "$pg" "$ddb" && test "$(on "$ddb" "TABLE scan ORDER BY 1; TABLE dock ORDER BY 1" | xargs)" = "1 1 2 -1 1" &&
	! on "$ddb" "INSERT INTO dock VALUES (-2)" && ! on "$ddb" "UPDATE parcel SET dock = 7"
'

test_expect_success 'MV10: the way back outlasts a value that PostgreSQL refuses' '
	on "$ddb" "UPDATE scan SET note = chr(8364) WHERE note = \$\$1\$\$; INSERT INTO audit VALUES (1)" &&
	refuses 1 "public.scan.*and 1 more.*LATIN1" follow --once "$ddb" "$pg" &&
	on "$ddb" "INSERT INTO parcel (id, label) SELECT i, repeat(\$\$x\$\$, 100000) FROM generate_series(10, 55) i" &&
	on "$ddb" "UPDATE scan SET note = 3" && ddb-move finish --quiet-for 1ms "$ddb" "$pg" &&
	test "$(ddb-move verify "$pg" "$ddb" | grep -cw equal) $(on "$pg" "TABLE audit")" = "5 old" && ddb-move clean "$pg" "$ddb" && is_untouched
'

test_stop postgres INT
test_done
