#!/bin/sh
# What the clients of all gateways do: ddb-route sessions, end and top, the log of slow statements, PostgreSQL's views; and a gateway that stops.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# open NAME COMMAND...: a client that runs what `say` tells it.
open() {
	open_name=$1
	shift
	mkfifo "$open_name.in" && test_start "$open_name" sh -c 'name=$1 && shift && exec "$@" 0<>"$name.in"' sh "$open_name" "$@"
}
# open_pg NAME PORT [USER]
open_pg() {
	open "$1" env PGAPPNAME="$1" psql -XAt --port="$2" --username="${3:-tester}" --set=VERBOSITY=verbose
}
say() {
	printf '%s;\n' "$2" >"$1.in"
}
# session COLUMN=VALUE... COLUMN: of the sessions that have these values; fails if there is none.
session() {
	cluster_report ddb-route sessions --tsv | awk -F '\t' '
		BEGIN { for (i = 1; i < ARGC; i++) asked[i] = ARGV[i]; last = ARGC - 1; ARGC = 1 }
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		{
			for (i = 1; i < last; i++) {
				at = index(asked[i], "=")
				if ($column[substr(asked[i], 1, at - 1)] != substr(asked[i], at + 1)) next
			}
			print $column[asked[last]]
			found = 1
		}
		END { exit !found }' "$@"
}
# await COLUMN=VALUE...: its id.
await() {
	test_within 30 session "$@" id
}
# totals STATEMENT: calls, errors and rows.
totals() {
	cluster_report ddb-route top --tsv -n 0 | awk -F '\t' -v text="$1" '$10 == text { print $1, $2, $6 }'
}
as() {
	PGUSER=$1 answer "$2"
}

test_set_up 'two gateways' '
	cluster_up -n 1 -m 1 && one=$((cluster_base + 61)) rpc=127.0.0.1:$(cluster_port route-1) metrics=127.0.0.1:$((cluster_base + 50)) &&
	pg_up two --slow 300ms --drain 10m --metrics "$metrics" --listen "127.0.0.1:$((cluster_base + 51))" && two=$PGPORT &&
	answer "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock SELECT i, 0 FROM generate_series(1, 9) i" &&
	answer "CREATE ROLE ada LOGIN" && answer "CREATE ROLE bob LOGIN" && answer "CREATE ROLE lead LOGIN" && answer "GRANT ada TO lead" &&
	answer "GRANT ALL ON stock TO ada, bob"
'

test_expect_success 'who blocks whom, across gateways and protocols' '
	open holder ddb-route -r "$rpc" -U ada && say holder "BEGIN; UPDATE stock SET n = 1 WHERE id = 7" &&
	holder=$(await protocol=rpc user=ada "state=idle in transaction" "statement=UPDATE stock SET n = 1 WHERE id = 7;") &&
	open_pg waiter "$two" bob && say waiter "BEGIN; UPDATE stock SET n = n + 2 WHERE id = 7" &&
	waiter=$(await application=waiter state=active "waits_for=row of stock: 7" "blocked_by=$holder" "gateway=127.0.0.1:$two") &&
	test "$(session id | head -n 1)" = "$holder" && test "$(answer "SELECT pg_blocking_pids($waiter)")" = "{$holder}" &&
	test "$(answer "SELECT usename, state FROM pg_stat_activity WHERE pid = $holder")" = "ada|idle in transaction"
'

test_expect_success 'a role sees and ends only sessions of roles whose rights it has' '
	query="SELECT query FROM pg_stat_activity WHERE pid = $holder" &&
	test "$(as bob "$query")" = "<insufficient privilege>" && as ada "$query" | grep UPDATE && as lead "$query" | grep UPDATE &&
	! as bob "SELECT pg_terminate_backend($holder)" 2>err && grep "permission denied" err && session "id=$holder" id
'

test_expect_success 'end rolls back and frees the locks; the slow statement is logged with its wait, and without its values' '
	test_within 30 eval "session id=$waiter seconds | awk \"{ exit \\\$1 < 0.7 }\"" &&
	ddb-route end "$holder" && ! session "id=$holder" id && say waiter COMMIT && await "id=$waiter" state=idle &&
	test "$(answer "SELECT n FROM stock WHERE id = 7")" = 2 &&
	grep "event=slow_statement .* lock_ms=[1-9][0-9][0-9].* rows=1 examined=[1-9] session=$waiter user=bob .*statement=\"UPDATE stock SET n = n + .1 WHERE id = .2\"" two.log &&
	test_expect_code 1 ddb-route end "$holder" 2>err && grep "no session $holder" err &&
	test_expect_code 1 ddb-route end --cancel "$waiter" 2>err && grep "runs no statement" err
'

test_expect_success 'waits for advisory locks and LOCK TABLE; end --cancel leaves the session' '
	open_pg locker "$one" && say locker "SELECT pg_advisory_lock(42); BEGIN; LOCK TABLE stock" &&
	locker=$(await application=locker "statement=LOCK TABLE stock" "state=idle in transaction") &&
	say waiter "SELECT pg_advisory_lock(42)" && await "id=$waiter" "waits_for=advisory 42" "blocked_by=$locker" &&
	test "$(answer "SELECT pid, objid FROM pg_locks WHERE NOT granted")" = "$waiter|42" &&
	test "$(answer "SELECT wait_event, pg_blocking_pids(pid) FROM pg_stat_activity WHERE pid = $waiter")" = "advisory|{$locker}" &&
	ddb-route end --cancel "$waiter" && test_within 30 grep "canceling statement" waiter.err &&
	say waiter "BEGIN; LOCK TABLE stock IN SHARE MODE" && await "id=$waiter" waits_for=table "blocked_by=$locker" &&
	answer "SELECT pid, mode, granted FROM pg_locks WHERE relation = '\''stock'\''::regclass AND mode <> '\''AccessShareLock'\'' ORDER BY 3" >locks &&
	printf "%s\n" "$waiter|ShareLock|f" "$locker|AccessExclusiveLock|t" | test_cmp - locks &&
	ddb-route end "$locker" && say waiter ROLLBACK && await "id=$waiter" state=idle
'

test_expect_success 'top and pg_stat_statements add up the statements of one shape' '
	ddb-route top --reset && test "$(ddb-route top --no-header | wc -l)" = 0 &&
	as ada "SELECT n FROM stock WHERE id IN (1, 2, 3)" && PGPORT=$one as ada "select n from stock where id in (4) -- by hand" &&
	ddb-route -r "$rpc" -U ada -c "SELECT n FROM stock WHERE id IN (5, 6)" && as ada "INSERT INTO stock VALUES (10, 0), (11, 0)" &&
	! as ada "INSERT INTO stock VALUES (1, 0), (2, 0), (3, 0)" && echo 12,0 | as ada "COPY stock FROM STDIN (FORMAT csv)" &&
	cluster_report ddb-route top --tsv --by calls -n 1 --no-header | cut -f 1,2,6,7 >first && printf "3\t0\t6\tada\n" | test_cmp - first &&
	test "$(totals "INSERT INTO stock VALUES (\$1, \$2) /*, ... */")" = "1 1 2" && test "$(totals "COPY stock FROM STDIN (FORMAT csv)")" = "1 0 1" &&
	answer "CREATE EXTENSION IF NOT EXISTS pg_stat_statements" &&
	query="SELECT rows, min_exec_time <= mean_exec_time AND mean_exec_time <= max_exec_time, rolname, lower(query)
		FROM pg_stat_statements JOIN pg_roles ON oid = userid WHERE calls = 3" &&
	test "$(as ada "$query")" = "6|t|ada|select n from stock where id in (\$1 /*, ... */)" && test "$(as bob "$query")" = "6|t|ada|<insufficient privilege>" &&
	! as bob "SELECT pg_stat_statements_reset()" && answer "SELECT pg_stat_statements_reset()" && test -z "$(answer "$query")"
'

test_expect_success 'a password is in no list, and not in the metadata' '
	open_pg admin "$two" && say admin "ALTER ROLE lead PASSWORD '\''sesame'\''" && await application=admin state=idle "statement=ALTER ROLE lead PASSWORD" &&
	cluster_report ddb-route top -n 0 >all && grep "ALTER ROLE lead PASSWORD" all && ddb-oracle get --prefix activity/ >>all && ! grep -ie sesame -e 736573616d65 all two.log
'

# Both ask at once, because a silent gateway is forgotten after ten seconds.
test_expect_success 'a gateway that stands still is named, and the others are listed' '
	kill -STOP "$(cluster_pid route-1)" && test_start warned answer "SELECT 1 FROM pg_stat_activity LIMIT 1" &&
	{ ddb-route sessions >out 2>err; code=$?; wait "$(cat warned.pid)"; } && rm warned.pid &&
	kill -CONT "$(cluster_pid route-1)" && test $code = 69 && grep "no answer from the gateway at 127.0.0.1:$one" err && grep admin out &&
	grep "WARNING.*no answer" warned.err
'

readiness() {
	perl -MHTTP::Tiny -e 'print HTTP::Tiny->new(no_proxy => "127.0.0.1")->get(shift)->{status}' "http://$metrics/readyz"
}

test_expect_success 'a gateway that is told to stop is not ready, lets transactions finish, and sends idle clients away' '
	open program ddb-route -r "127.0.0.1:$((cluster_base + 51))" && say program "BEGIN; UPDATE stock SET n = 5 WHERE id = 1" &&
	say waiter "BEGIN; UPDATE stock SET n = 5 WHERE id = 2" && await "id=$waiter" "state=idle in transaction" &&
	await protocol=rpc "state=idle in transaction" && test "$(readiness)" = 200 &&
	kill "$pg_pid" && test_within 30 grep stopping two.log && test "$(readiness)" = 503 && test_expect_code 2 answer "SELECT 1" &&
	test_within 30 eval "! session application=admin id" && say admin "SELECT 1" && test_within 30 grep 57P01 admin.err &&
	say waiter "UPDATE stock SET n = 5 WHERE id = 3; COMMIT" && say program "UPDATE stock SET n = 5 WHERE id = 4; COMMIT" &&
	test_within 30 test_gone "$pg_pid" && wait "$pg_pid" && ! grep "drain" two.log &&
	test "$(PGPORT=$one answer "SELECT count(*) FROM stock WHERE n = 5")" = 4
'

test_expect_success 'after --drain, a transaction is rolled back, and a running statement is told that its outcome is unknown' '
	pg_up three --drain 200ms && open_pg idler "$PGPORT" && say idler "BEGIN; DELETE FROM stock" && open_pg sleeper "$PGPORT" &&
	say sleeper "SELECT pg_sleep(600)" && await application=sleeper state=active &&
	await application=idler "state=idle in transaction" "statement=DELETE FROM stock" &&
	kill "$pg_pid" && test_within 30 test_gone "$pg_pid" && grep "event=drain_timeout sessions=2" three.log && test_within 30 grep 08007 sleeper.err &&
	say idler COMMIT && test_within 30 grep 57P01 idler.err && test "$(PGPORT=$one answer "SELECT count(*) FROM stock")" = 12
'

test_done
