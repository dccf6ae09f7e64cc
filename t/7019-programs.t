#!/bin/sh
# Scripts, tools and programs written for SQLite are sessions: they are listed, are named as blockers, and can be ended.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
command -v jq >/dev/null || test_skip_all 'no jq: install jq'
command -v curl >/dev/null || test_skip_all 'no curl: install curl'

# open NAME COMMAND...: a program that runs what `say` tells it.
open() {
	open_name=$1
	shift
	mkfifo "$open_name.in" && test_start "$open_name" sh -c 'name=$1 && shift && exec "$@" 0<>"$name.in"' sh "$open_name" "$@"
}
say() {
	printf '%s\n' "$2" >"$1.in"
}
# session CONDITION: the ids of the sessions that meet it; fails if there is none.
session() {
	ddb-route sessions --json >listed && jq "select($1).id" listed | grep .
}
await() {
	test_within 30 session "$1"
}
# ends_with NAME STATUS
ends_with() {
	test_within 30 test_gone "$(cat "$1.pid")" && test_expect_code "$2" wait "$(cat "$1.pid")" && rm "$1.pid"
}
requests() {
	curl --silent --noproxy '*' "http://$metrics/metrics" | sed -n 's/^ddb_request_duration_seconds_count{.*kind="\([a-z_]*\)"} /\1 /p'
}

test_set_up 'a cluster' '
	base=$(cluster_free_base) && metrics=127.0.0.1:$((base + 2)) && export DDB_ORACLE="127.0.0.1:$base" &&
	test_start oracle ddb-oracle serve --spin 0 -d oracle -l "$DDB_ORACLE" --replicas 1 --metrics "$metrics" &&
	test_start node ddb-node serve --spin 0 -d node -l "127.0.0.1:$((base + 1))" &&
	test_within 60 ddb-route -c "SELECT 1" && ddb-route -c "CREATE TABLE account (id INTEGER PRIMARY KEY, v INT); INSERT INTO account VALUES (1, 0), (2, 0)"
'

# The node also reads the metadata now and then, and on a busy machine a script may last. So one run of several has to have these counts.
has_usual_requests() {
	requests >before && ddb-route -c "UPDATE account SET v = 0 WHERE id = 1" && requests >after &&
		awk 'NR == FNR { was[$1] = $2; next } $1 ~ /^(meta|lease|watch$)/ && $2 > was[$1] { print $1, $2 - was[$1] }' before after | sort | xargs |
		grep -x 'lease_grant 1 lease_revoke 1 meta_range 6 meta_txn 1 watch 4'
}
test_expect_success 'PS1: a short script sends the oracle nothing for its session' '
	test_within 30 has_usual_requests
'

test_expect_success 'a script that hangs with a lock is listed, and is named as the blocker' '
	pg_up && answer "CREATE ROLE clerk LOGIN" && open cron ddb-route && say cron "BEGIN; UPDATE account SET v = 4711 WHERE id = 1;" &&
	cron=$(await ".pid == $(cat cron.pid) and .state == \"idle in transaction\" and (.statement | startswith(\"UPDATE account\"))") &&
	session ".id == $cron and .client == \"$(uname -n)\" and .user == \"$(id -un)\" and .application == \"ddb-route\" and .database == \"ddb\"" &&
	test_start waiter answer "UPDATE account SET v = v + 1 WHERE id = 1" && waiter=$(await ".blocked_by == \"$cron\"") &&
	test "$(answer "SELECT pg_blocking_pids($waiter)")" = "{$cron}" &&
	test "$(answer "SELECT client_hostname, application_name FROM pg_stat_activity WHERE pid = $cron")" = "$(uname -n)|ddb-route, pid $(cat cron.pid)"
'

is_blamed() {
	ddb-status check --lock-wait 1s >problems
	grep "^WARNING: session $cron (.*ddb-route, pid $(cat cron.pid) on $(uname -n), idle in transaction) has blocked 1 other.* -- .*ddb-route end $cron" problems
}
test_expect_success 'status and the console name it once the wait is long' '
	test_within 30 is_blamed && ! ddb-status check --lock-wait 1h | grep blocked && ! ddb-status check --lock-wait 0 | grep blocked &&
	ddb-console --report --lock-wait 1s >page && grep "pid $(cat cron.pid) on .* has blocked 1 other" page
'

test_expect_success 'an ordinary role sees neither its statement nor its system user, and cannot end it' '
	test "$(PGUSER=clerk answer "SELECT query, client_hostname, usename FROM pg_stat_activity WHERE pid = $cron")" = "<insufficient privilege>||" &&
	test "$(answer "SELECT usename FROM pg_stat_activity WHERE pid = $cron")" = "$(id -un)" &&
	! PGUSER=clerk answer "SELECT pg_terminate_backend($cron)" 2>err && grep "permission denied" err
'

test_expect_success 'end rolls it back, frees its locks, and runs none of its later statements' '
	ddb-route end "$cron" && ! session ".id == $cron" && ends_with cron 143 && grep "administrator has ended" cron.err &&
	ends_with waiter 0 && test "$(answer "SELECT v FROM account WHERE id = 1")" = 1
'

test_expect_success 'PS3: no value, comment or argument reaches the metadata' '
	open secret ddb-route -c "SELECT 1 -- sesame" - && say secret "BEGIN; SELECT '\''sesame'\'' /* sesame */, \"sesame\", 2 AS password, 3 AS sesame;" &&
	secret=$(await ".pid == $(cat secret.pid) and (.statement | endswith(\"password\"))") &&
	ddb-oracle get --prefix activity/program/ >stored && test "$(wc -l <stored)" = 2 && ! grep -ie sesame -e 736573616d65 stored listed &&
	answer "SELECT pg_terminate_backend($secret)" && ends_with secret 143
'

test_expect_success 'a script in another database is listed while it waits, and its statement can be cancelled' '
	answer "CREATE DATABASE shop" && ddb-route --database shop -c "CREATE TABLE item (id INTEGER PRIMARY KEY, n); INSERT INTO item VALUES (7, 0)" &&
	open first ddb-route --database shop && say first "BEGIN; UPDATE item SET n = 1 WHERE id = 7;" &&
	first=$(await ".pid == $(cat first.pid) and (.statement | startswith(\"UPDATE\"))") &&
	test_start second ddb-route --database shop -c "UPDATE item SET n = 2 WHERE id = 7" &&
	second=$(await ".database == \"shop\" and .state == \"active\" and .blocked_by == \"$first\"") &&
	ddb-route end --cancel "$second" && ends_with second 1 && grep interrupted second.err &&
	say first "COMMIT;" && await ".id == $first and .state == \"idle\""
'

test_expect_success 'a session that has lost its record is listed again, and one that was killed is forgotten' '
	ddb-oracle del --prefix activity/program/ && await ".id == $first" &&
	{ test_stop first KILL; test_within 60 eval "! session \".id == $first\""; }
'

test_expect_success 'a tool is listed and ended' '
	mkfifo rows && exec 3<>rows && echo id,v >&3 && test_start import ddb-route import --csv rows account &&
	import=$(await ".pid == $(cat import.pid)" | head -n 1) && ddb-route end "$import" && exec 3>&- && ends_with import 143
'

if command -v sqlite3 >/dev/null; then
	test_expect_success 'a program written for SQLite loses its transaction and the write lock, and keeps its connection' '
		sqlite3 app.db "CREATE TABLE t (n); INSERT INTO t VALUES (1)" && ddb-sqlite adopt app.db &&
		open app ddb-sqlite run -- sqlite3 app.db && say app "BEGIN IMMEDIATE; INSERT INTO t VALUES (2);" &&
		app=$(await ".application == \"sqlite3\" and .database == \"app\" and (.statement | startswith(\"INSERT\"))") &&
		test_start writer ddb-route --database app -c "INSERT INTO t VALUES (3)" && await ".blocked_by == \"$app\"" &&
		ddb-route end "$app" && ends_with writer 0 &&
		say app "INSERT INTO t VALUES (4);" && say app "COMMIT;" && say app "ROLLBACK;" && say app "INSERT INTO t VALUES (5);" &&
		say app ".quit" && ends_with app 1 && test "$(grep -c "administrator has ended this transaction" app.err)" = 2 &&
		test "$(ddb-route --database app --no-header -c "SELECT n FROM t ORDER BY n" | xargs)" = "1 3 5"
	'

	test_expect_success 'so it does in the middle of a statement, and between the rows of a query' '
		open busy ddb-sqlite run -- sqlite3 app.db && say busy "BEGIN; INSERT INTO t VALUES (6);" &&
		say busy "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT count(*) FROM r, t;" &&
		busy=$(await ".application == \"sqlite3\" and .state == \"active\" and (.statement | startswith(\"WITH\"))") &&
		ddb-route end "$busy" && say busy "COMMIT;" && say busy ".quit" && test_within 30 test_gone "$(cat busy.pid)" &&
		open reader ddb-sqlite run -- /usr/bin/python3 -B "$top/t/sqlite/ended.py" app.db &&
		reader=$(await ".pid == $(cat reader.pid) and (.statement | startswith(\"WITH\"))") &&
		ddb-route end "$reader" && ends_with reader 0 &&
		test "$(ddb-route --database app --no-header -c "SELECT n FROM t ORDER BY n" | xargs)" = "1 3 5 9"
	'

	test_expect_success 'a transaction that is ended during a write stays open, so its remainder is not committed' '
		open debit ddb-sqlite run -- sqlite3 app.db && say debit "BEGIN; INSERT INTO t VALUES (10);" &&
		say debit "UPDATE t SET n = n WHERE (WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT count(*) FROM r) > 0;" &&
		debit=$(await ".application == \"sqlite3\" and .state == \"active\" and (.statement | startswith(\"UPDATE\"))") &&
		ddb-route end "$debit" && say debit "INSERT INTO t VALUES (11);" && say debit "COMMIT;" &&
		say debit "ROLLBACK;" && say debit "INSERT INTO t VALUES (12);" && say debit ".quit" && ends_with debit 1 &&
		test "$(grep -c "administrator has ended this transaction" debit.err)" -ge 2 &&
		test "$(ddb-route --database app --no-header -c "SELECT n FROM t ORDER BY n" | xargs)" = "1 3 5 9 12"
	'

	for work in 'INSERT INTO log.l VALUES (1)' 'SELECT count(*) FROM log.l'; do
		test_expect_success "nor does the main database commit when an attached one was ended after $work" '
			{ test -e log.db || { sqlite3 log.db "CREATE TABLE l (n)" && ddb-sqlite adopt log.db; }; } && rm -f both.in &&
			open both ddb-sqlite run -- sqlite3 app.db && say both "ATTACH \"log.db\" AS log; BEGIN; INSERT INTO t VALUES (13); $work;" &&
			attached=$(await ".pid == $(cat both.pid) and .database == \"log\" and .state == \"idle in transaction\"") &&
			ddb-route end "$attached" && say both "COMMIT;" && say both ".quit" && ends_with both 1 &&
			grep "administrator has ended this transaction" both.err && ! grep "has committed" both.err &&
			test "$(ddb-route --database app --no-header -c "SELECT max(n) FROM t")" = 12
		'
	done
else
	test_skip 'programs written for SQLite' 'no sqlite3: install sqlite3'
fi

test_done
