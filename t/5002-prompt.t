#!/bin/sh
# ddb-route at a terminal, which script(1) plays: prompt, continuation, ^C, ^Z, ^D, history.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v script >/dev/null || test_skip_all 'no script(1)'
test_set_up 'a cluster' 'cluster_up -m 1'

# What the terminal showed, once it shows so many lines that match.
shown() { # COUNT PATTERN
	test "$(tr -d '\r' <screen | sed 's/\x1b\[[0-9;?]*[A-Za-z]//g' | grep -c -- "$2")" -ge "$1"
}
# Between two prompts the terminal itself echoes and interprets keys, and a ^D is lost.
at_prompt() {
	tail -n 1 screen | tr -d '\r' | sed 's/\x1b\[[0-9;?]*[A-Za-z]//g' | grep -q '> $'
}

type_keys() {
	# shellcheck disable=SC2059
	printf "$1" >&3
}
sit_down() { # [COMMAND]
	rm -f keys screen && mkfifo keys &&
		{ HOME=$trash TERM=xterm script --quiet --flush --return --command "${1-ddb-route}" screen <keys >/dev/null & echo $! >script.pid; } &&
		exec 3>keys && test_within 10 shown 1 '^ddb> $'
}
leave() {
	test_within 30 at_prompt && type_keys '\004' && wait "$(cat script.pid)" && exec 3>&- && rm script.pid
}

test_expect_success 'a prompt, rows under headings, and another prompt for the rest of a statement' '
	sit_down && type_keys "SELECT 1 + 1 AS two;\r" && test_within 10 shown 1 "^two\$" &&
	test_within 30 at_prompt && type_keys "SELECT\r" && test_within 10 shown 1 "^\.\.\.> " && type_keys "6 * 7 AS answer;\r" && test_within 10 shown 1 "^answer\$" &&
	! shown 1 "^$"
'

test_expect_success 'an error is one line with its place, and the prompt returns' '
	type_keys "SELECT nonsense;\r" && test_within 10 shown 1 "^ddb-route: stdin:4:8: no such column: nonsense \[42703\]\$" &&
	type_keys "SELECT 4 AS four;\r" && test_within 10 shown 1 "^four\$"
'

test_expect_success '^C drops what is typed, and the unfinished statement' '
	test_within 30 at_prompt && type_keys "SELECT (\r oops" && test_within 10 shown 1 "oops" && type_keys "\003" && test_within 10 shown 1 "oops^C\$" &&
	test_within 30 at_prompt && type_keys "SELECT 5 AS five;\r" && test_within 10 shown 1 "^five\$"
'

test_expect_success '^C ends a statement that would not end' '
	type_keys "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n;\r" && test_within 10 shown 1 "ddb-route: 0 requests" &&
	type_keys "\003" &&
	test_within 10 shown 1 "^ddb-route: stdin:8:1: interrupted \[57014\]\$" &&
	type_keys "SELECT 6 AS six;\r" && test_within 10 shown 1 "^six\$"
'

test_expect_success '^Z without a shell that could go on shows the line again' '
	test_within 30 at_prompt && type_keys "SELECT 7 AS" && test_within 10 shown 1 "SELECT 7 AS" && type_keys "\032" && sleep 0.3 && type_keys " seven;\r" && test_within 10 shown 1 "^seven\$"
'

test_expect_success 'tabs in pasted text are text' '
	test_within 30 at_prompt && type_keys "\033[200~SELECT\t8 AS\teight;\033[201~\r" && test_within 10 shown 1 "^eight\$"
'

test_expect_success 'tab completes keywords, tables and columns' '
	ddb-route -c "CREATE TABLE bicycle (id INTEGER PRIMARY KEY, saddle_height REAL); INSERT INTO bicycle VALUES (1, 0.75)" &&
	type_keys "SELEC\tsaddl\tFRO\tbicyc\t;\r" && test_within 10 shown 1 "SELECT saddle_height FROM bicycle ;\$" && test_within 10 shown 1 "^ *0.75\$"
'

test_expect_success 'commands with a dot: tables, schema, modes, headers, help' '
	type_keys ".tables\r" && test_within 10 shown 1 "^bicycle *\$" &&
	type_keys ".schema bicycle\r" && test_within 10 shown 1 "^CREATE TABLE bicycle (id INTEGER PRIMARY KEY, saddle_height REAL);\$" &&
	type_keys ".mode csv\r.headers off\rSELECT id, '\''a,b'\'' FROM bicycle;\r" && test_within 10 shown 1 "^1,.a,b.\$" &&
	type_keys ".mode\r" && test_within 10 shown 1 "^current output mode: csv\$" && type_keys ".mode aligned\r.headers on\r" &&
	type_keys ".help\r" && test_within 10 shown 1 "^.timer on|off" && type_keys ".timer on\rSELECT 5;\r" && test_within 10 shown 1 "^Run Time: real [0-9.]*\$" &&
	type_keys ".timer off\r.frobnicate\r" && test_within 10 shown 1 "^ddb-route: stdin:[0-9]*:1: there is no command .frobnicate: .help lists them" &&
	type_keys ".mode wrong\r" && test_within 10 shown 1 "is not aligned, ascii, box, column,"
'

test_expect_success 'help and the commands of psql do what they mean' '
	type_keys "help\r" && test_within 10 shown 1 "^Type SQL" && test_within 10 shown 2 "^.timer on|off" &&
	type_keys "\\\\d\r" && test_within 10 shown 2 "^bicycle *\$" &&
	type_keys "\\\\d bicycle\r" && test_within 10 shown 2 "^CREATE TABLE bicycle " &&
	type_keys "\\\\du\r" && test_within 10 shown 1 "^.du is for psql" &&
	type_keys "SELECT 77 AS\rhelp\r;\r" && test_within 10 shown 1 "^A statement is unfinished" && test_within 10 shown 1 "^ *77\$"
'

test_expect_success '.dump, .read and .import' '
	printf "id,saddle_height\n2,0.8\n2,0.9\n" >more.csv && echo "INSERT INTO bicycle VALUES (3, 1);" >more.sql &&
	type_keys ".import --csv --skip 1 more.csv bicycle\r" && test_within 10 shown 1 "^ddb-route: more.csv:3: UNIQUE constraint failed" &&
	type_keys ".read more.sql\r.dump bicycle\r" && test_within 10 shown 1 "^INSERT INTO bicycle VALUES(3,1.0);\$" && shown 1 "^INSERT INTO bicycle VALUES(2,0.8);\$" &&
	type_keys ".import --csv more.csv fresh\r.schema fresh\r" && test_within 10 shown 1 "^\"id\" TEXT, \"saddle_height\" TEXT);\$" &&
	type_keys ".read none.sql\r" && test_within 10 shown 1 "^ddb-route: stdin:[0-9]*:1: cannot open none.sql"
'

test_expect_success 'a transaction left open by ^D leaves nothing' '
	type_keys "CREATE TABLE t (a INTEGER PRIMARY KEY); BEGIN; INSERT INTO t VALUES (1); SELECT '\''in it'\'' AS x;\r" &&
	test_within 10 shown 1 "^in it\$" && leave && test "$(ddb-route --no-header -c "SELECT count(*) FROM t")" -eq 0
'

test_expect_success 'what was typed is found again, in the next session too' '
	grep "SELECT 4 AS four" .ddb_history && sit_down && type_keys "SELECT 9 AS nine;\r" && test_within 10 shown 1 "^nine\$" &&
	test_within 30 at_prompt && type_keys "\022AS six\r" && test_within 10 shown 1 "^six\$" && leave
'

test_expect_success 'results that do not fit have a pager, unless told otherwise' '
	sit_down "stty rows 10 cols 80; PAGER=\"sed s/^/paged/\" ddb-route" &&
	type_keys "SELECT value FROM generate_series(1, 30);\r" && test_within 10 shown 1 "^paged *30\$" && test_within 10 shown 2 "^ddb> " &&
	type_keys "SELECT value FROM generate_series(41, 45);\r" && test_within 10 shown 1 "^ *45\$" && leave &&
	sit_down "stty rows 10 cols 80; PAGER=\"sed s/^/paged/\" ddb-route --no-pager" &&
	type_keys "SELECT value FROM generate_series(1, 30);\r" && test_within 10 shown 1 "^ *30\$" && leave
'

# More rows than a pipe holds, so the statement still runs while the pager waits.
test_expect_success 'no progress is drawn over a pager' '
	echo "echo pager opens; sleep 2; echo pager closes" >pager && sit_down "stty rows 10 cols 80; PAGER=\"sh pager\" ddb-route" &&
	type_keys "SELECT value, hex(zeroblob(200)) FROM generate_series(1, 20000);\r" && test_within 30 shown 1 "pager closes" && test_within 30 shown 2 "ddb> " && leave &&
	sed -n "/pager opens/,/pager closes/p" screen >paged && test -s paged && ! grep requests paged
'

test_expect_success '.quit and exit leave' '
	for word in .quit exit; do sit_down && type_keys "$word\r" && wait "$(cat script.pid)" && exec 3>&- && rm script.pid || return; done
'

test_done
