#!/bin/sh
# A process that stands still at any step of a definition, a migration or a commit, for longer than its lease, does no harm when it goes on.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
command -v psql >/dev/null || test_skip_all "psql is missing"

sql() { # DATABASE SQL
	ddb-route --no-header --database "$1" -c "$2"
}

# stop_after COUNT PREFIX NAME: the process NAME stands still after so many changes of such metadata, unless it has ended by then.
stop_after() {
	test_start "watch-$3" ddb-oracle watch "$2" --prefix -n "$1"
	wait "$(cat "watch-$3.pid")" && { kill -STOP "$(cat "$3.pid")" || test_gone "$(cat "$3.pid")"; } 2>/dev/null && : >"$3.stopped"
}

test_set_up 'a cluster, with a database for each step, so that none waits for another' '
	cluster_up && unset DDB_RPC && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, v INT)" &&
	ddb-route -c "INSERT INTO t SELECT value, 0 FROM generate_series(1, 1000)" && ddb-split at t 500 >/dev/null &&
	for number in 1 2 3 4 5 6 7; do
		psql -XAtq "$DDB_PG" -c "CREATE DATABASE d$number" &&
			sql "d$number" "CREATE TABLE log (id INTEGER PRIMARY KEY, v INT); INSERT INTO log SELECT value, value FROM generate_series(1, 200)" || return
	done
'

# Each process is a gateway: it defines in its database NUMBER, and stands still after so many changes of the schema.
define() { # NUMBER CHANGES SQL
	{ stop_after "$2" "database/$(printf %020d "$1")/schema/" "gateway-$1" & } && sleep 1 &&
		test_start "gateway-$1" ddb-route --database "d$1" -c "BEGIN; $3; INSERT INTO log VALUES (1000, 1000); COMMIT"
}
# What came of it: all or nothing, and all if it said so.
is_whole() { # NUMBER QUERY
	kill -CONT "$(cat "gateway-$1.pid")" 2>/dev/null
	wait "$(cat "gateway-$1.pid")"
	said=$?
	rm "gateway-$1.pid"
	found=$(sql "d$1" "SELECT count(*) FROM log WHERE id = 1000; $2; SELECT count(*) FROM other; PRAGMA integrity_check" | tr "\n" " ")
	echo "d$1: status $said, row and definition: $found"
	! grep "key 0" "gateway-$1.err" || return # people know no keys of the store
	test "$found" = "1 1 1 ok " || { test "$said" != 0 && test "$found" = "0 0 1 ok "; }
}

test_expect_success 'gateways stand still while they define: others go on once they count as gone, and nothing is half there' '
	for step in 1 2 3 4; do define "$step" "$step" "CREATE TABLE made (x)" || return; done &&
	for step in 1 3 5; do define $((5 + step / 2)) "$step" "CREATE UNIQUE INDEX made ON log (v)" || return; done &&
	for number in 1 2 3 4 5 6 7; do test_within 30 test -e "gateway-$number.stopped" || return; done &&
	for number in 1 2 3 4 5 6 7; do
		test_within 60 sql "d$number" "CREATE TABLE IF NOT EXISTS other (x)" && sql "d$number" "INSERT INTO other VALUES (1)" || return
	done &&
	for number in 1 2 3 4 5 6 7; do is_whole "$number" "SELECT count(*) FROM sqlite_schema WHERE name = '\''made'\''" || return; done
'

mkdir migrations
for step in 1 2 3; do
	echo "ALTER TABLE t ADD COLUMN c$step INT; UPDATE t SET c$step = v + $step; CREATE INDEX by_c$step ON t (c$step);" >"migrations/$step.sql"
done
writes=0
write() {
	writes=$((writes + 1)) && ddb-route -c "UPDATE t SET v = $writes WHERE id = $writes"
}

test_expect_success 'ddb-migrate stands still: another one ends what it began, and rows that were written meanwhile are migrated, too' '
	for step in 1 2 3; do
		{ stop_after $((4 * step - 3)) schema/ migrate & } && sleep 1 && test_start migrate ddb-migrate start --finish "migrations/$step.sql" &&
		test_within 30 test -e migrate.stopped && rm migrate.stopped && test_within 40 write && test_within 60 ddb-migrate start --finish "migrations/$step.sql" && write || return
		kill -CONT "$(cat migrate.pid)" 2>/dev/null; wait "$(cat migrate.pid)"; rm migrate.pid
		write && test "$(ddb-route --no-header -c "SELECT count(*) FROM t WHERE c$step IS NULL; PRAGMA integrity_check" | tr "\n" " ")" = "0 ok " || return
	done
'

# A commit of two ranges takes some milliseconds; whoever leads stands still at another one each time.
commit() {
	ddb-route -c "UPDATE t SET v = $1 WHERE id IN (1, 1000)"
}
test_expect_success 'who leads stands still within a commit: both rows change, or none' '
	for round in 1001 1002 1003 1004 1005 1006; do
		case $((round % 3)) in
		0) one=oracle-$(ddb-oracle status --tsv --no-header | awk -F "\t" "\$3 == \"leader\" { print \$1 }") ;;
		*) one=$(cluster_leader) ;;
		esac
		test_start commit commit "$round" && sleep "0.0$((round % 10 * 2))" && kill -STOP "$(cluster_pid "$one")" && sleep 3 && kill -CONT "$(cluster_pid "$one")" || return
		wait "$(cat commit.pid)"; said=$?; rm commit.pid
		found=$(ddb-route --no-header -c "SELECT v FROM t WHERE id IN (1, 1000)" | tr "\n" " ") && echo "$one: status $said, $found" &&
		case $found in "$round $round ") ;; *) test "$said" != 0 && test "${found%% *}" = "$(echo "$found" | cut -d " " -f 2)" ;; esac || return
	done
'

test_expect_success 'all replicas agree' 'test_within 60 cluster_agree && cluster_down'

test_done
