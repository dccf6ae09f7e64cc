#!/bin/sh
# Every kind of definition and stored state (ways-out/kinds.txt) leaves by every way, and has its rows and behaviour afterwards.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'psql is missing'
kinds=$top/t/ways-out/kinds.txt
tab=$(printf '\t')

# lines WORD: the rest of the lines that begin with it.
lines() {
	sed -n "s/^$1 //p" "$kinds"
}

# What the source can store, by the words that `covers` lines have for it.
storable() {
	grep -ohE '&[A-Z][A-Za-z]+::[a-z_]+' "$1/sql/parse/schema.hpp" "$1/sql/parse/access.hpp" "$1/sql/parse/reference.hpp" \
		"$1"/sql/parse/*_record.hpp | tr -d '&'
	sed -n 's/.*MetaKey{"\([^"]*\)".* saved,.*/\1/p' "$1/proto/meta_list.hpp"
	grep -rohE 'append_key_prefix\([a-z_.]+, (codec::)?system_table, (codec::|proto::)?[a-z_]+' "$1" | sed 's/.*[ :]//'
	grep -rohE '"(Create|Alter|Define|Composite|View|Index|Rule|Grant|Comment)[A-Za-z]*Stmt"' "$1/pg" | tr -d '"'
}
unlisted() {
	lines covers | tr ' ' '\n' | sort -u >covered && storable "$1" | sort -u | comm -23 - covered
}

# These speak to $database of the cluster in the environment, or to the SQLite file $file.
sql() {
	if [ -n "$file" ]; then sqlite3 -bail -cmd 'PRAGMA foreign_keys = ON' "$file" "$1"; else ddb-route --database "$database" --no-header --tsv -c "$1" >answer && tr '\t' '|' <answer; fi
}
pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "${DDB_PG%/*}/$database" -c "$1"
}

make_roles() {
	lines roles | while read -r statements; do psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" -c "$statements" || return; done
}

# The feed takes a batch after each line, so it meets each change of the schema by itself.
make_kinds() {
	grep -E '^(sql|pg) ' "$kinds" | while read -r dialect statements; do
		"$dialect" "$statements" </dev/null && ddb-changes --database "$database" --sql --once --cursor cursor --exec 'sqlite3 feed.db' </dev/null >/dev/null || return
	done
}

# The rows of the tables that the source has, as SQL literals. Stock SQLite cannot compare all of them.
rows() {
	while read -r query; do
		echo "$query" && sql "$query" </dev/null >table && sort table || return
	done <queries
}

# behaves WAY
behaves() {
	awk -v way="$1" -v stock="$file" '
		$1 == "kind" { lacks = 0 }
		$1 == "lacks" { for (i = 2; i <= NF; i++) lacks = lacks || $i == way }
		!lacks && ($1 == "ask-sql" || ($1 == "ask-pg" && stock == "")) { sub(/^ask-/, ""); sub(/ /, "\t"); sub(/ => /, "\t"); print }' "$kinds" >questions &&
		test "$(wc -l <questions)" -gt 10 || return
	while IFS=$tab read -r dialect statements answer; do
		got=$("$dialect" "BEGIN; $statements; ROLLBACK" </dev/null 2>why) || got=refused
		[ "$(echo "$got" | paste -s -d ' ')" = "$answer" ] || echo "$statements => $got, not $answer $(cat why)"
	done <questions >wrong
	test_cmp /dev/null wrong
}

# is_whole WAY DATABASE FILE
is_whole() {
	database=$2 file=$3 && rows >actual && test_cmp expected actual && behaves "$1"
}

# another_cluster NAME: from now on.
another_cluster() {
	cluster_down && cluster=$trash/$1 && cluster_up -n 1 -m 1
}

test_expect_success 'all that can be stored is listed' '
	test "$(storable "$top/libshared" | wc -l)" -gt 150 && unlisted "$top/libshared" >new && test_cmp /dev/null new
'

test_expect_success 'a new kind would be noticed' '
	mkdir -p room/sql/parse room/proto room/pg && echo "FieldList<&Table::novelty>" | tee room/sql/parse/schema.hpp >room/sql/parse/access.hpp &&
	echo "MetaKey{\"novelty/\", nothing, database, saved, little, ignores}," >room/proto/meta_list.hpp &&
	echo "append_key_prefix(key, codec::system_table, novelties); root.is(\"CreateNoveltyStmt\")" >room/pg/x.cpp &&
	test "$(unlisted room | wc -l)" -eq 4
'

test_expect_success 'a database with every kind, made while increments are taken' '
	cluster_up -n 1 -m 1 && sqlite3 app.db "CREATE TABLE first (n); INSERT INTO first VALUES (0)" && ddb-sqlite adopt app.db &&
	source=$(psql -XAt "$DDB_PG" -c "SELECT datname FROM pg_database WHERE datname LIKE '\''%app%'\''") && database=$source file= &&
	ddb-backup incr saved && make_roles && make_kinds && ddb-route --database "$source" --txn-id once -c "UPDATE first SET n = n + 1" &&
	ddb-changes --database "$source" --sql --once --cursor cursor --exec "sqlite3 feed.db" &&
	ddb-oracle put config/collect_age 900 && ddb-backup incr saved &&
	moment=$(ddb-oracle time --no-header --tsv | cut -f 1) && sql "CREATE TABLE later (a); DROP TABLE later" && ddb-backup incr saved &&
	sql "SELECT '\''SELECT '\'' || group_concat('\''quote(\"'\'' || c.name || '\''\")'\'') || '\'' FROM \"'\'' || t.name || '\''\"'\''
		FROM sqlite_schema t, pragma_table_xinfo(t.name) c WHERE t.type = '\''table'\'' AND t.name NOT IN ('\''pages'\'', '\''sqlite_sequence'\'') AND c.hidden <> 1
		GROUP BY t.name" >queries && test "$(wc -l <queries)" -gt 20 && rows >expected && behaves source
'

test_expect_success 'a feed' 'is_whole feed "" feed.db'

test_expect_success 'a dump into a SQLite file, which names what it leaves out' '
	ddb-dump --database "$source" --sqlite dumped.db 2>err && is_whole file "" dumped.db && grep "left out.*own.w GENERATED ALWAYS AS (to_tsvector" err
'

test_expect_success 'a dump into another database' '
	psql -Xq "$DDB_PG" -c "CREATE DATABASE loaded" && ddb-dump --database "$source" >dump.sql && ddb-route --database loaded <dump.sql && is_whole dump loaded ""
'

test_expect_success 'pg_dump writes the same under ddb.strict, and its definitions and rights load, with and without a role' '
	for strict in off on; do
		PGOPTIONS="-c ddb.strict=$strict" pg_dump "${DDB_PG%/*}/$source" >whole.sql && sed "/^.restrict/d; /^.unrestrict/d" whole.sql >$strict.sql || return
	done && grep setval on.sql && test_cmp off.sql on.sql &&
	psql -Xq "$DDB_PG" -c "CREATE ROLE chief SUPERUSER LOGIN" -c "CREATE DATABASE of_nobody" -c "CREATE DATABASE of_chief" &&
	for user in nobody chief; do
		(export PGUSER=$user PGOPTIONS="-c ddb.strict=on" && pg_dump --schema-only "${DDB_PG%/*}/$source" >schema.sql &&
			psql -Xq -v ON_ERROR_STOP=1 -f schema.sql "${DDB_PG%/*}/of_$user") || return
	done
'

test_expect_success 'one database, under another name' '
	ddb-backup restore saved --to "$moment" --database "$source" --as again && is_whole database again ""
'

test_expect_success 'a copy by TEMPLATE' '
	psql -Xq "$DDB_PG" -c "CREATE DATABASE copied TEMPLATE \"$source\"" && is_whole database copied ""
'

test_expect_success 'ddb-sqlite return' '
	ddb-sqlite return app.db 2>err && is_whole return "" app.db && grep "left out" err
'

paid_once() {
	ddb-route --database "$source" --txn-id once -c "UPDATE first SET n = n + 1" && test "$(sql "SELECT n FROM first")" = 1
}

test_expect_success 'everything, into a new cluster' '
	ddb-backup rehearse saved --scratch . && another_cluster whole && ddb-backup restore saved --to "$moment" && is_whole backup "$source" "" && paid_once &&
	test "$(ddb-oracle get --no-header --tsv config/collect_age | cut -f 2)" = 900 &&
	test "$(psql -XAt "$DDB_PG" -c "SELECT count(*) FROM pg_roles WHERE rolname IN ('\''keeper'\'', '\''guest'\'')")" = 2
'

test_expect_success 'table by table, into a cluster whose roles have other ids' '
	another_cluster single && psql -Xq "$DDB_PG" -c "CREATE ROLE earlier" -c "CREATE DATABASE \"$source\"" && make_roles &&
	for name in first $(lines names); do ddb-backup restore saved --to "$moment" --database "$source" -t "$name" || return; done &&
	is_whole tables "$source" "" && paid_once
'

test_done
