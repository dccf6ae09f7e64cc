#!/bin/sh
# SQL over HTTP: Hrana 2 and 3, by curl; and by libSQL's clients and Drizzle, if NODE_PATH has them.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

for program in curl jq sqlite3; do command -v $program >/dev/null || test_skip_all "no $program"; done

# serve NAME [ddb-route's options]: sets $url.
serve() {
	name=$1
	shift
	test_start "$name" ddb-route --http 127.0.0.1:0 "$@" && test_within 30 grep -q "serves HTTP clients" "$name.err" &&
		url=http://127.0.0.1:$(sed -n 's/.*serves HTTP clients on .*://p' "$name.err")
}

# post PATH BODY [curl's options]: the response is in "out", and its status in $status. BODY is in jq's language.
post() {
	path=$1 body=$2
	shift 2
	status=$(jq -n --arg baton "${baton-}" '
		def stmt: if type == "string" then {sql: .} else . end;
		def execute: {type: "execute", stmt: stmt};
		{baton: (if $baton == "" then null else $baton end)} + '"$body" |
		curl --silent --show-error --noproxy '*' --output out --write-out '%{http_code}' --data-binary @- "$@" "$url$path") &&
		head -c 2000 out
}

# pipe REQUESTS [curl's options]: on the stream of $baton, or a new one. A string is a statement. Sets $baton.
pipe() {
	requests=$1
	shift
	post /v3/pipeline "{requests: [$requests | if type == \"string\" then execute else . end]}" "$@" &&
		baton=$(LC_ALL=C grep -o '"baton":"[^"]*' out | cut -d '"' -f 4) && test "$status" = 200
}
fresh() { baton='' && pipe "$@"; }

# gives JSON: of each result, its rows of values, its error's code, or its type.
gives() {
	jq -c '[.results[] | .error.code // (.response | if .type == "execute" then [.result.rows[][].value] else .type end)]' out >gave &&
		echo "$1" | test_cmp - gave
}
holds() { jq -e "$@" out; }

# sessions CONDITION: their ids.
sessions() { cluster_report ddb-route sessions --json >all-sessions && jq "select(.protocol == \"http\" and ($1)).id" all-sessions; }
has_sessions() { sessions "$2" >ids && test "$(wc -l <ids)" = "$1"; }

test_set_up 'a cluster' 'cluster_up -n 1 -m 1 -t 3'

test_expect_success 'ddb-up serves HTTP, here by three threads' '
	url=$DDB_HTTP && curl -f --noproxy "*" "$url/v2" "$url/v3" && ! curl -f --noproxy "*" "$url/v3-protobuf" &&
	fresh "{type: \"sequence\", sql: \"CREATE TABLE t (id INTEGER PRIMARY KEY, n INT UNIQUE); INSERT INTO t VALUES (1, 0)\"}, {type: \"close\"}, \"SELECT 1\"" &&
	gives "[\"sequence\",\"close\",\"SQLITE_ERROR\"]" && holds ".baton == null"
'

test_expect_success 'PRAGMAs, messages and the names of parameters are those of SQLite' '
	fresh "\"PRAGMA journal_mode = WAL\", \"PRAGMA page_count\", \"PRAGMA data_version\", \"PRAGMA cache_size = 7\", \"PRAGMA cache_size\",
		\"SELECT * FROM pragma_page_size\", {type: \"close\"}" && gives "[[\"wal\"],[\"3\"],[\"1\"],[],[\"7\"],[\"4096\"],\"close\"]" &&
	fresh "\"INSERT INTO t VALUES (2, 0)\", \"PRAGMA query_only = 1\", \"DELETE FROM t\", {type: \"describe\", sql: \"SELECT ?2\"}, {type: \"close\"}" &&
	holds "[.results[0, 2].error.message] == [\"UNIQUE constraint failed: t.n\", \"attempt to write a readonly database\"]" &&
	holds "[.results[3].response.result.params[].name] == [null, \"?2\"]"
'

# The PRAGMAs of SQLite, and those that rights/verdicts.txt has to list. Some of SQLite's would act on the whole process if they were prepared.
pragmas() {
	{ sed -n '/^== pragma/,/^== [^p]/s/^for //p' "$top/t/rights/verdicts.txt" | tr ' ' '\n' && sqlite3 :memory: 'PRAGMA pragma_list'; } |
		sort -u | sed 's/.*/PRAGMA &\nPRAGMA temp.&\nPRAGMA &(1)\nPRAGMA &(shown)/' | grep -v 'query_only(\|as_of_system_time(\|_tables(\|migration('
	printf 'PRAGMA %s\n' type_check 'type_repair(shown)' 'spread_tables(shown)' transaction_id
}

test_expect_success 'describe gives each PRAGMA the columns that it returns, runs none, and finds syntax errors' '
	fresh "\"CREATE TABLE shown (id INTEGER PRIMARY KEY, a UNIQUE)\"" && pragmas | jq -R . | jq -s . >all &&
	fresh "($(cat all)[] | {type: \"describe\", sql: .}, .), \"DROP TABLE shown\", {type: \"close\"}" &&
	jq --slurpfile all all "[.results as \$r | \$all[0] | to_entries[] | {sql: .value, told: \$r[2 * .key], ran: \$r[2 * .key + 1]} |
		select(.ran.type == \"ok\") | (.told, .ran) |= .response.result.cols]" out >pairs &&
	jq -e "map(select(.ran != [])) | length > 150" pairs && jq -c ".[] | select(.told != .ran)" pairs | test_cmp /dev/null - &&
	fresh "{type: \"describe\", sql: (\"PRAGMA recursive_triggers = 1\", \"PRAGMA cache_size = 9\", \"SELEC 1\", \"CREATE TABLE (\", \"CREATE ROLE ann\")},
		\"PRAGMA recursive_triggers\", \"PRAGMA cache_size\", {type: \"close\"}" &&
	gives "[\"describe\",\"describe\",\"SQLITE_ERROR\",\"SQLITE_ERROR\",\"describe\",[\"0\"],[\"-2000\"],\"close\"]"
'

test_expect_success 'HR6: an idle stream without a transaction gives up its session, unless that has state, and goes on' '
	serve brief --http-idle 100ms && fresh "\"PRAGMA foreign_keys = OFF\", {type: \"store_sql\", sql_id: 1, sql: \"PRAGMA foreign_keys\"}" && first=$baton &&
	fresh "\"CREATE TEMP TABLE mine AS SELECT 7\"" && second=$baton && fresh "\"SELECT 1\"" && test_within 30 has_sessions 1 true &&
	baton=$first && pipe "({sql_id: 1} | execute)" && gives "[[\"0\"]]" &&
	baton=$second && pipe "\"SELECT * FROM mine\"" && gives "[[\"7\"]]" && test_stop brief
'

test_set_up 'a gateway whose transactions outlast any pause of this test' 'serve patient --threads 3 --http-idle 1h'

test_expect_success 'the examples of the page' '
	sed -n "/^[.]Sh EXAMPLES/,/^In Node/p" "$top/man/ddb-http.7" | sed -n "/^[.]Bd/,/^[.]Ed/p" | grep -v "^[.]" | no_proxy=127.0.0.1 sh -e >out &&
	printf "%s\n" LAMP "\"1\",\"31\"" "\"2\",\"32\"" "\"3\",\"33\"" | test_cmp - out
'

cat >values.jq <<'END'
[{type: "null"}, {type: "integer", value: "9223372036854775807"}, {type: "float", value: 0.1}, {type: "text", value: "é\"\u0000"},
 {type: "blob", base64: "AP8"}]
END
test_expect_success 'values come back as they were bound, by position or by name' '
	fresh "({sql: \"SELECT ?, ?, ?, ?, ?\", args: $(cat values.jq)} | execute)" && holds ".results[0].response.result.rows == [$(cat values.jq)]" &&
	pipe "({sql: \"SELECT :a, @b\", named_args: [{name: (\"b\", \":a\"), value: {type: \"text\", value: \"x\"}}]} | execute), \"SELECT ?\", \"SELECT 1; SELECT 2\"" &&
	gives "[[\"x\",\"x\"],\"SQLITE_RANGE\",\"SQLITE_ERROR\"]" &&
	pipe "({sql: \"INSERT INTO t VALUES (2, 2) RETURNING n\", want_rows: false} | execute)" &&
	holds ".results[0].response.result | .rows == [] and .cols[0].name == \"n\" and .affected_row_count == 1 and .last_insert_rowid == \"2\""
'

test_expect_success 'texts are stored and described' '
	fresh "{type: \"store_sql\", sql_id: (1, 1), sql: \"SELECT n FROM t WHERE id = :id\"}, {type: (\"describe\", \"close_sql\", \"describe\"), sql_id: 1}" &&
	gives "[\"store_sql\",\"SQLITE_ERROR\",\"describe\",\"close_sql\",\"SQLITE_ERROR\"]" &&
	holds ".results[2].response.result == {params: [{name: \":id\"}], cols: [{name: \"n\", decltype: \"INT\"}], is_explain: false, is_readonly: true}"
'

cat >batch.jq <<'END'
def ok($step): {type: "ok", step: $step};
{steps: [
  {stmt: {sql: "BEGIN"}},
  {stmt: {sql: "INSERT INTO t VALUES (3, 3) RETURNING id"}, condition: {type: "and", conds: [ok(0), {type: "not", cond: {type: "is_autocommit"}}]}},
  {stmt: {sql: "INSERT INTO t VALUES (4, 3)"}, condition: ok(1)},
  {stmt: {sql: "COMMIT"}, condition: ok(2)},
  {stmt: {sql: "ROLLBACK"}, condition: {type: "or", conds: [ok(3), {type: "error", step: 2}]}},
  {stmt: {sql: "DELETE FROM t"}, condition: {type: "error", step: 3}}]}
END
test_expect_success 'the steps of a batch run by their conditions, also in a cursor' '
	fresh "{type: \"batch\", batch: ($(cat batch.jq))}" &&
	holds ".results[0].response.result | (.step_results | map(. != null)) == [true, true, false, false, true, false] and
		(.step_errors | map(.code)) == [null, null, \"SQLITE_CONSTRAINT\", null, null, null]" &&
	post /v3/cursor "{batch: ($(cat batch.jq))}" && baton=$(head -n 1 out | jq -r .baton) &&
	holds -s ".[1:] | map(.step // .type) == [0, \"step_end\", 1, \"row\", \"step_end\", 2, 4, \"step_end\"]" &&
	pipe "\"SELECT count(*) FROM t\"" && gives "[[\"2\"]]"
'

test_expect_success 'HR5: a transaction goes on over connections of all threads, and a baton works once' '
	fresh "\"BEGIN\"" && for _ in 1 2 3 4; do used=$baton && pipe "\"UPDATE t SET n = n - 1 WHERE id = 1\"" || return; done &&
	has_sessions 1 ".state == \"idle in transaction\"" && good=$baton && test ${#good} -ge 32 &&
	for baton in "$used" "${good}0" "9${good#?}" x; do ! pipe "\"COMMIT\"" && test $status = 400 && holds ".code == \"STREAM_EXPIRED\"" || return; done &&
	baton=$good && pipe "{type: \"get_autocommit\"}, \"COMMIT\", \"SELECT n FROM t WHERE id = 1\"" &&
	holds ".results[0].response.is_autocommit == false" && gives "[\"get_autocommit\",[],[\"-4\"]]" &&
	cluster_report ddb-route top --json -n 0 | grep "UPDATE t SET n = n -"
'

test_expect_success 'HR1, HR3: immediate transactions take turns, and one that only reads cannot write' '
	fresh "\"BEGIN IMMEDIATE\"" && first=$baton && fresh "\"BEGIN IMMEDIATE\", {type: \"get_autocommit\"}" -H "Statement-Timeout: 200" &&
	holds ".results[0].error.code == \"SQLITE_BUSY\" and .results[1].response.is_autocommit" && baton=$first && pipe "\"COMMIT\"" &&
	fresh "\"BEGIN EXCLUSIVE\", \"COMMIT\", \"BEGIN TRANSACTION READONLY\", \"DELETE FROM t\", \"DROP TABLE t\", \"COMMIT\", \"DELETE FROM t WHERE id = 2\"" &&
	gives "[[],[],[],\"SQLITE_READONLY\",\"SQLITE_READONLY\",[],[]]"
'

test_expect_success 'HR2: after a conflict, the rest of the transaction does not run' '
	fresh "\"BEGIN\", \"SELECT n FROM t\"" && ddb-route -c "UPDATE t SET n = 7" &&
	pipe "\"UPDATE t SET n = 8\", \"INSERT INTO t VALUES (5, 5)\", {type: \"get_autocommit\"}, \"ROLLBACK\", \"SELECT n FROM t\"" &&
	gives "[\"SQLITE_BUSY\",\"SQLITE_BUSY\",\"get_autocommit\",[],[\"7\"]]" && holds ".results[2].response.is_autocommit == false"
'

endless='"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"'
test_expect_success 'HR6: a statement ends at its timeout, or when its client hangs up; ddb-route end closes a stream' '
	fresh "$endless" -H "Statement-Timeout: 50" && holds ".results[0].error.sqlstate == \"57014\"" &&
	jq -n "{requests: [{type: \"execute\", stmt: {sql: (\"BEGIN\", \"DELETE FROM t\", $endless, \"COMMIT\")}}]}" >request &&
	test_start client curl -s --noproxy "*" --data-binary @request "$url/v3/pipeline" &&
	test_within 30 has_sessions 1 ".state == \"active\" and (.statement | startswith(\"WITH\"))" &&
	! test_stop client && test_within 10 has_sessions 0 ".state != \"idle\"" &&
	fresh "\"BEGIN\", \"DELETE FROM t\"" && ddb-route end "$(sessions ".state != \"idle\"")" && ! pipe "\"COMMIT\"" &&
	test "$(ddb-route --no-header -c "SELECT n FROM t")" = 7
'

large='"SELECT hex(zeroblob(500000)) FROM generate_series(1, 1e9)"'
test_expect_success 'a cursor is not read ahead of its client, who may close it and go on' '
	jq -n "{batch: {steps: [{stmt: {sql: $large}}]}}" | curl -s --noproxy "*" -d @- "$url/v3/cursor" | head -n 4 >out &&
	baton=$(head -n 1 out | jq -r .baton) && pipe "\"SELECT 1\"" && gives "[[\"1\"]]"
'

test_expect_success 'requests and responses have limits' '
	fresh "$large, \"SELECT 1\"" && gives "[\"SQLITE_TOOBIG\",[\"1\"]]" &&
	fresh "\"BEGIN\", \"UPDATE t SET n = 9 RETURNING hex(zeroblob(17000000)), hex(zeroblob(17000000))\", \"COMMIT\", {type: \"close\"}" &&
	holds "[.results[].type] == [\"ok\", \"ok\", \"error\", \"ok\"]" &&
	head -c 17000000 /dev/zero | curl -s --noproxy "*" -w "%{http_code}" --data-binary @- "$url/v2/pipeline" | grep -x 413 &&
	! fresh "{type: \"execute\"}" && test $status = 400 && holds ".message | startswith(\"\\\"stmt\\\" is missing\")"
'

test_expect_success 'HR4: web pages are refused' '
	for field in "Origin: https://site.example" "Host: site.example"; do ! fresh "\"DROP TABLE t\"" -H "$field" && test $status = 403 || return; done
'

if command -v sqlite3 >/dev/null; then
	test_expect_success 'the path names an adopted database' '
		sqlite3 app.db "CREATE TABLE t (a); INSERT INTO t VALUES (42)" && ddb-sqlite adopt app.db && baton= &&
		post /nope/v2/pipeline "{requests: []}" && test $status = 404 &&
		post /app/v2/pipeline "{requests: [\"SELECT a FROM t\" | execute]}" && gives "[[\"42\"]]" &&
		baton=$(jq -r .baton out) && ! pipe "\"SELECT 1\"" && test $status = 403
	'

	test_expect_success 'HR1: there each write waits for the program that holds the write lock' '
		insert() { baton= && post /app/v2/pipeline "{requests: [\"INSERT INTO t VALUES (1)\" | execute]}" "$@"; } &&
		test_start program ddb-sqlite run -- sqlite3 app.db "BEGIN; DELETE FROM t; SELECT count(*) FROM t" \
			".shell touch holds; while [ -e holds ]; do sleep 0.1; done" COMMIT &&
		test_within 30 test -e holds && insert -H "Statement-Timeout: 200" && gives "[\"SQLITE_BUSY\"]" &&
		rm holds && wait "$(cat program.pid)" && rm program.pid && insert && gives "[[]]" &&
		test "$(ddb-sqlite run -- sqlite3 app.db "UPDATE t SET a = a + 1 RETURNING a")" = 2
	'
else
	test_skip 'the path names an adopted database' 'no sqlite3'
fi

if node -e 'require.resolve("@libsql/client"), require.resolve("drizzle-orm")' 2>/dev/null; then
	test_expect_success 'the clients of libSQL, and Drizzle' 'node "$top/t/http/libsql.mjs" "$url"'
else
	test_skip 'the clients of libSQL, and Drizzle' 'npm install @libsql/client drizzle-orm, and set NODE_PATH'
fi

test_expect_success 'roles log in by password or certificate, over TLS, and have their rights' '
	ddb-keys -d keys authority && ddb-keys -d keys gateway gate 127.0.0.1 && ddb-keys -d keys user ada &&
	ddb-route -c "CREATE USER ada PASSWORD '\''a:b'\''; CREATE USER bob PASSWORD '\''c'\''; GRANT SELECT ON t TO ada" &&
	serve gate --certs keys/gate --auth password --audit audit.log --http-idle 1h --drain 1h &&
	url=https:${url#http:} && export CURL_CA_BUNDLE=keys/ca.crt &&
	fresh "\"SELECT n FROM t\", \"DELETE FROM t\"" -u ada:a:b && gives "[[\"7\"],\"SQLITE_AUTH\"]" &&
	pipe "\"SELECT 1\"" -H "Authorization: Bearer ada:a:b" && pipe "\"SELECT 1\"" --cert keys/ada.crt --key keys/ada.key &&
	! pipe "\"SELECT 1\"" -u bob:c && test $status = 403 && ! fresh "\"SELECT 1\"" && test $status = 401 &&
	! fresh "\"SELECT 1\"" -u ada:wrong && test $status = 401 && mv out wrong && ! fresh "\"SELECT 1\"" -u eve:wrong && sed s/eve/ada/ out | test_cmp wrong - &&
	ddb-route -c "ALTER ROLE ada PASSWORD '\''new'\''" && ! fresh "\"SELECT 1\"" -u ada:a:b && fresh "\"SELECT 1\"" -u ada:new &&
	grep "log-in role=.*ada.* outcome=refused" audit.log && ! grep -e wrong -e a:b audit.log gate.err
'

test_expect_success 'a gateway that stops lets a transaction finish, and opens no stream' '
	fresh "\"BEGIN\"" -u ada:new && open=$baton && kill -TERM "$(cat gate.pid)" && test_within 10 grep stopping gate.err &&
	! fresh "\"SELECT 1\"" -u ada:new && test $status = 503 && baton=$open && pipe "\"COMMIT\"" -u ada:new && gives "[[]]" && holds ".baton == null" &&
	wait "$(cat gate.pid)" && rm gate.pid && ! grep drain_timeout gate.err
'

test_expect_success 'HR6: with --data, an abandoned stream rolls back and releases its lock' '
	serve alone --data data --http-idle 300ms && fresh "\"CREATE TABLE t (a)\", \"BEGIN IMMEDIATE\", \"INSERT INTO t VALUES (1)\"" && abandoned=$baton &&
	fresh "\"BEGIN IMMEDIATE\", \"SELECT count(*) FROM t\"" && gives "[[],[\"0\"]]" && baton=$abandoned && ! pipe "\"COMMIT\"" && test_stop alone
'

test_done
