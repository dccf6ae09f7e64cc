#!/bin/sh
# More definitions than fit one message are backed up during migrations, and restored (J8, J15, O2, O4).
test_seconds=600
test -z "${DDB_TEST_LONG:-}" || test_seconds=3600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

databases=$(test_size 18 2000)
tables=$(test_size 2 20)
main_tables=$(test_size 8 10000)
# At the small size, long defaults make the main database exceed one transaction of the oracle.
terms=$(head -c "$(test_size 200000 10)" /dev/zero | tr '\0' x)

pg() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" "$@"
}
define() { # COUNT DEFAULT
	batch=$(test_size 2 500)
	echo "BEGIN;"
	for i in $(seq "$1"); do
		echo "CREATE TABLE t$i (id INTEGER PRIMARY KEY, name TEXT NOT NULL, price REAL, made TEXT, terms TEXT DEFAULT '$2');"
		test $((i % batch)) -ne 0 || echo "COMMIT; BEGIN;"
	done
	echo "COMMIT; INSERT INTO t$1 (name, terms) VALUES ('lamp', '');"
}
# Each transaction replaces a table, and notes its number in a row and in user_version.
migrations() {
	awk 'BEGIN { for (n = 1; n <= 200000; n++)
		printf "BEGIN; CREATE TABLE step%d (a); DROP TABLE step%d; UPDATE state SET n = %d; PRAGMA user_version = %d; COMMIT;\n", n, n - 1, n, n }'
}
step() { # OPTION...
	ddb-route "$@" --no-header -c "SELECT n FROM state"
}
is_beyond() { # STEP
	test "$(step --database busy)" -gt "$1"
}
is_between_steps() { # OPTION...
	n=$(step "$@") &&
		test "$(ddb-route "$@" --no-header -c "SELECT name FROM sqlite_schema WHERE name LIKE 'step%'" -c "PRAGMA user_version" | xargs)" = "step$n $n"
}
has_tables() { # COUNT OPTION...
	count=$1 && shift &&
		test "$(ddb-route "$@" --no-header --tsv -c "SELECT (SELECT count(*) FROM sqlite_schema) || name FROM t$count")" = "${count}lamp"
}
has_files() { # COUNT
	test "$(ddb-backup list --no-header saved | wc -l)" -ge "$1"
}

command -v psql >/dev/null || test_skip_all 'needs psql'

test_set_up 'many databases, and a large one' '
	cluster_up -t 1 -m 1 -n 1 &&
	pg -c "CREATE DATABASE shop1" -c "CREATE DATABASE busy" &&
	define $tables "" | ddb-route --database shop1 &&
	seq -f "CREATE DATABASE shop%g TEMPLATE shop1;" 2 $databases | pg &&
	define $main_tables "$terms" | ddb-route &&
	ddb-route --database busy -c "CREATE TABLE step0 (a); CREATE TABLE state (n); INSERT INTO state VALUES (0)"
'
test_expect_success 'backups, a feed and a copy end while one database never stands still' '
	migrations >steps.sql && test_start migrations sh -c "exec ddb-route --database busy <steps.sql" && test_within 60 is_beyond 1 &&
	ddb-backup full --rate 0 saved &&
	test_start follow ddb-backup follow saved && test_within 300 has_files 2 &&
	ddb-changes --database busy --snapshot --once --sql | grep "CREATE TABLE.*step" &&
	pg -c "CREATE DATABASE copied TEMPLATE busy" &&
	ddb-oracle time --no-header --tsv | cut -f 1 >inside &&
	test_within 60 is_beyond "$(step --database busy)" &&
	{ test_stop follow || :; } && ddb-backup incr --rate 0 saved &&
	test_within 60 is_beyond "$(step --database busy)" && { test_stop migrations || :; }
'
test_expect_success 'the copy, and a moment inside an increment, have whole transactions' '
	is_between_steps --database copied &&
	ddb-backup restore --database busy --as earlier --to "$(cat inside)" saved && is_between_steps --database earlier
'
test_expect_success 'everything is restored' '
	ddb-backup restore --data new saved && is_between_steps --data new --database busy &&
	has_tables $main_tables --data new && has_tables $tables --data new --database shop$databases
'
test_expect_success 'the large database is restored beside the others' '
	ddb-backup restore --database ddb --as large saved && has_tables $main_tables --database large && pg -c "DROP DATABASE large"
'
test_expect_long 'a rehearsal passes' 'ddb-backup rehearse saved'
test_done
