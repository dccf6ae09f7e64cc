#!/bin/sh
# ddb-route --data: a database in a directory, with nothing else to start.
. t/lib/tap.sh
. "$top/t/lib/sqlite3.sh"
. "$top/t/lib/cluster.sh"

test_expect_success 'a directory is made, filled, and found again' '
	ddb-route -d db -c "CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT UNIQUE); INSERT INTO t (a) VALUES ('\''x'\''), ('\''y'\'')" &&
	ddb-route -d db -c "INSERT INTO t (a) VALUES ('\''z'\'')" &&
	ddb-route -d db --no-header -c "SELECT * FROM t" >out &&
	printf "1\tx\n2\ty\n3\tz\n" >expected && test_cmp expected out && test "$(du -sk db | cut -f 1)" -lt 12000 &&
	ddb-route -d "$PWD/./db" --json -c "SELECT count(*) AS n FROM t" >out && echo "{\"n\":3}" >expected && test_cmp expected out
'

test_expect_success 'a dump goes in, a script runs, transactions hold' '
	printf "%s\n" "BEGIN;" "CREATE TABLE u (v);" "INSERT INTO u VALUES (1);" "COMMIT;" | ddb-route -d db &&
	ddb-route -d db -c "BEGIN; INSERT INTO u VALUES (2); ROLLBACK; PRAGMA integrity_check; SELECT count(*) FROM u" --no-header >out &&
	printf "ok\n1\n" >expected && test_cmp expected out
'

test_expect_success 'files go in, dumps come out' '
	printf "id,a\n10,ten\n11,eleven\n" >rows.csv && ddb-route import -d other --create rows.csv t >out && printf "table\trows\tbad\tnext_line\nt\t2\t0\t4\n" >expected && test_cmp expected out &&
	ddb-dump -d other >out && test "$(grep -c "^INSERT INTO t" out)" -eq 2 && test "$(tail -n 1 out)" = "COMMIT;" &&
	ddb-dump -d other --sqlite copy.db && test "$(sqlite3 copy.db "SELECT a FROM t WHERE id = '\''11'\''")" = eleven &&
	test_expect_code 1 ddb-dump -d nowhere 2>err && grep "there is no database in nowhere" err && test ! -e nowhere
'

test_expect_success 'the same values give the same rows, from CSV, TSV, JSON lines and an array' '
	printf "id,price,active,code\n1,20,true,007\n2,,FALSE,x\n" >same.csv && tr , "\t" <same.csv >same.tsv &&
	printf "{\"id\":1,\"price\":20,\"active\":true,\"code\":\"007\"}\n{\"id\":2,\"price\":null,\"active\":false,\"code\":\"x\"}\n" >same.jsonl &&
	{ echo "[" && sed "1s/\$/,/" same.jsonl && echo "]"; } >same.json && printf "1,20.0,1,'\''007'\''\n2,NULL,0,'\''x'\''\n" >expected &&
	for file in same.csv same.tsv same.jsonl same.json; do
		ddb-route -d db -c "DROP TABLE IF EXISTS same; CREATE TABLE same (id INTEGER PRIMARY KEY, price REAL, active BOOLEAN, code TEXT)" &&
			ddb-route import -d db "$file" same >out 2>err && test_cmp /dev/null err && ddb-route -d db --quote -c "SELECT * FROM same" >actual && test_cmp expected actual || return 1
	done
'

test_expect_success 'a file that import cannot take is named as what it is' '
	test_expect_code 1 ddb-route import -d db nope.db 2>err && grep "cannot open nope.db" err &&
	: >a.sql && test_expect_code 64 ddb-route import -d db a.sql t 2>err && grep "ddb-route a.sql runs it" err &&
	test_expect_code 64 env -u DDB_ORACLE ddb-status 2>err && test "$(wc -l <err)" -eq 1
'

test_expect_success 'a dump that sqlite3 could not make whole is an error, and nothing of it is in' '
	sqlite3 old.db "CREATE TABLE tags(tag TEXT PRIMARY KEY COLLATE NOCASE) WITHOUT ROWID; CREATE TABLE notes(id INTEGER PRIMARY KEY); INSERT INTO notes VALUES(1);
		PRAGMA writable_schema=ON; UPDATE sqlite_schema SET sql = replace(sql, '\''NOCASE'\'', '\''unicase'\'')" &&
	sqlite3 old.db .dump 2>/dev/null | sed "s/COLLATE unicase/COLLATE NOCASE/" >part.sql && grep "^ROLLBACK; -- due to errors" part.sql &&
	test_expect_code 65 ddb-route -d db part.sql 2>err && grep "the dump is rolled back, since sqlite3 could not read all of the database: nothing of it is in" err &&
	ddb-route -d db -c .tables >out && ! grep notes out && sed "s/^ROLLBACK;/COMMIT;/" part.sql | ddb-route -d db && ddb-route -d db --no-header -c "SELECT * FROM notes" >out && echo 1 >expected && test_cmp expected out
'

test_expect_success 'options as sqlite3 has them, and a database in front' '
	same() { test_cmp expected out && test_cmp /dev/null err; } &&
	printf "a,b\n1,NIL\n" >expected && ddb-route -csv -header -nullvalue NIL db "SELECT 1 AS a, NULL AS b" >out 2>err && same &&
	printf "1;2|3;4|" >expected && ddb-route -d db -list -separator ";" -newline "|" -c "SELECT 1, 2 UNION ALL SELECT 3, 4" >out 2>err && same &&
	printf "one\n1\n" >expected && ddb-route -batch -bail -noheader -cmd "SELECT '\''one'\''" db "SELECT 1" >out 2>err && same &&
	echo ".mode csv" >rc && printf "1,2\r\n" | tr -d "\r" >expected && ddb-route -init rc -noheader db "SELECT 1, 2" >out 2>err && same &&
	ddb-route -version >out && ddb-route --version | test_cmp - out &&
	test_expect_code 77 ddb-route -readonly db "DELETE FROM t" 2>err && grep "attempt to write a readonly database" err &&
	test_expect_code 77 ddb-route -readonly db "PRAGMA query_only = OFF; DELETE FROM t" 2>err &&
	test_expect_code 1 ddb-route -readonly -d nowhere -c "SELECT 1" 2>err && test ! -e nowhere
'

test_expect_success 'an option that there is not writes nothing into an export, whatever the program' '
	for program in ddb-route ddb-dump ddb-split ddb-oracle ddb-node ddb-migrate ddb-bench; do
		for option in -headers -hello --headings; do
			test_expect_code 64 "$program" "$option" >out 2>err && test_cmp /dev/null out && test "$(wc -l <err)" -eq 1 || return 1
		done
	done &&
	test_expect_code 64 ddb-route -deserialize db "SELECT 1" >out 2>err && test_cmp /dev/null out && grep "deserialize is an option of sqlite3" err && test ! -e eserialize &&
	for script in "$top"/scripts/ddb-*; do test_expect_code 64 "$script" -heading >out 2>err && test_cmp /dev/null out && test -s err || return 1; done
'

test_expect_success 'processes that meet take turns; one that waits too long says who has it' '
	for i in 1 2 3 4; do ddb-route -d db -t 120s -c "INSERT INTO u VALUES ($i)" & done; wait
	test "$(ddb-route -d db --no-header -c "SELECT count(*) FROM u")" = 5 &&
	test_start gateway ddb-route -d db --listen 127.0.0.1:0 &&
	test_within 20 grep "serves on" gateway.err &&
	test_expect_code 75 ddb-route -d db -t 300ms -c "SELECT 1" 2>err && grep "is in use by process $(cat gateway.pid)" err
'

test_expect_success 'while one serves, the tools of a cluster reach it by its sockets' '
	DDB_ORACLE=unix:$PWD/db/oracle-1/socket &&
	ddb-split list --oracle "$DDB_ORACLE" >ranges && test $(wc -l <ranges) -ge 2 &&
	ddb-route --oracle "$DDB_ORACLE" --no-header -c "SELECT count(*) FROM t" >out && echo 3 >expected && test_cmp expected out
'

test_expect_success 'killed the hard way, nothing acknowledged is lost' '
	ddb-route --oracle "unix:$PWD/db/oracle-1/socket" -c "INSERT INTO t (a) VALUES ('\''last'\'')" &&
	kill -KILL "$(cat gateway.pid)" && test_within 10 test_gone "$(cat gateway.pid)" &&
	ddb-route -d db --no-header -c "SELECT a FROM t WHERE id = 4 OR a = '\''last'\''" >out && echo last >expected && test_cmp expected out
'

test_expect_success 'ddb-up goes on from it, and it from ddb-up' '
	eval "$(ddb-up -p "$(cluster_free_base)" db)" &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM t")" = 4 &&
	ddb-route -c "INSERT INTO t (a) VALUES ('\''by cluster'\'')" && ddb-down db && unset DDB_ORACLE DDB_RPC &&
	test "$(ddb-route -d db --no-header -c "SELECT a FROM t WHERE id = (SELECT max(id) FROM t)")" = "by cluster"
'

test_expect_success 'what cannot be a database says so' '
	test_expect_code 64 ddb-route -d "" -c "SELECT 1" 2>err && test_expect_code 64 ddb-route -d db -o 127.0.0.1:1 -c "SELECT 1" 2>err &&
	: >file && test_expect_code 73 ddb-route -d file -c "SELECT 1" 2>err && grep "cannot create.*it is a file.*ddb-route import" err &&
	mkdir three && echo "3 3 1 7100" >three/cluster && test_expect_code 77 ddb-route -d three -c "SELECT 1" 2>err && grep "ddb-up" err &&
	for part in db/node-1 db/node-1/data db/oracle-1/data; do test_expect_code 77 ddb-route -d $part -c "SELECT 1" 2>err && grep "one server" err && test ! -e $part/oracle-1 || return 1; done &&
	mkdir taken && echo mine >taken/lock && test_expect_code 77 ddb-route -d taken -c "SELECT 1" 2>err && grep "a file named lock" err && test "$(cat taken/lock)" = mine &&
	long=$(printf "%0110d" 0) && test_expect_code 64 ddb-route -d "$long" -c "SELECT 1" 2>err && grep "too long" err
'

test_expect_success 'a database opens in the 512 GB of address space that some kernels give' '
	test "$(prlimit --as=$((1 << 39)) ddb-route -d db --no-header -c "SELECT count(*) FROM t")" = 5
'

test_done
