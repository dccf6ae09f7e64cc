#!/bin/sh
# Each kind of statement, setting and PRAGMA, by each protocol, has the verdict that rights/verdicts.txt records of PostgreSQL (SE16, SE17).
test_seconds=900
. t/lib/tap.sh

/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'
verdicts=$top/t/rights/verdicts.txt

# kinds LIBSHARED: the statements, settings and PRAGMAs that the source knows.
kinds() {
	{
		grep -rohE '"[A-Z][A-Za-z]+Stmt"' "$1/pg"
		grep -ohE '(Known\{|^ *\{+|\.name = )"[A-Za-z_.]+",' "$1/pg/catalog/settings.cpp" "$1/pg/catalog/setting_table.cpp" | grep -v '"enum"'
		grep -ohE 'name == "[a-z_]+"' "$1"/sql/session/*pragma*.cpp
		cat "$1/sql/session/pragma.cpp" "$1/sql/parse/group_request.cpp" "$1/sql/numbering/database_numbers.hpp" | tr -d '\n' | grep -oE 'std::array<[^;]*'
	} | grep -oE '"[A-Za-z_.]+"' | tr -d '"'
	sed -n '/^enum class StatementKind/,/}/s/^  \([a-z_]*\),.*/\1/p' "$1/sql/parse/answer.hpp"
}
unlisted() {
	sed -n 's/^== //p; s/^for //p' "$verdicts" | tr ' ' '\n' | sort -u >listed && kinds "$1" | sort -u | comm -23 - listed
}
port() {
	sed -n "s/.*serves $1.*://p" gate.err
}
# agrees PROTOCOL WORD: the word of its line in the log.
agrees() {
	ddb-route --data "$1" -c 'CREATE USER boss SUPERUSER' &&
		test_start gate ddb-route --data "$1" --pg 127.0.0.1:0 --listen 127.0.0.1:0 --http 127.0.0.1:0 --http-idle 5m &&
		test_within 30 grep -q event=started gate.err &&
		/usr/bin/python3 -B "$top/t/rights/run.py" "$verdicts" "$1" "$(port PostgreSQL)" "$(port "$2")" >differences
	agrees_status=$?
	test_stop gate && test_cmp /dev/null differences && return "$agrees_status"
}

test_expect_success 'every kind is listed' '
	test "$(kinds "$top/libshared" | sort -u | wc -l)" -gt 200 && unlisted "$top/libshared" >new && test_cmp /dev/null new
'

test_expect_success 'a new statement, setting or PRAGMA would be noticed' '
	mkdir -p room/pg/catalog room/sql/session && echo "is(\"NoveltyStmt\"), Known{\"novel_setting\", \"on\"}" >room/pg/catalog/settings.cpp &&
	echo "if (name == \"novel_pragma\")" >room/sql/session/pragma.cpp && test "$(unlisted room | wc -l)" -eq 3
'

test_expect_success 'by the protocol of PostgreSQL' 'agrees pg PostgreSQL'
test_expect_success 'by RPC' 'agrees rpc on'
test_expect_success 'by HTTP' 'agrees http HTTP'

test_done
