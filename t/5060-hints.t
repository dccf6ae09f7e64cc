#!/bin/sh
# Programs suggest the command that was meant, and the help of ddb-route has groups and examples.
. t/lib/tap.sh

# advises STATUS TEXT COMMAND...: the command fails with that status, and with one line that has the text.
advises() {
	wanted_status=$1 wanted_text=$2
	shift 2
	test_expect_code "$wanted_status" "$@" 2>err && cat err && grep -qF -e "$wanted_text" err && test "$(wc -l <err)" = 1
}

test_expect_success 'a program suggests its nearest command' '
	advises 64 "perhaps ddb-split list" ddb-split lsit &&
	advises 64 "perhaps ddb-sqlite enrol" ddb-sqlite enroll app.db &&
	advises 64 "try ddb-split --help" ddb-split frobnicate
'

test_expect_success 'so it does where the word could be a file, unless that exists' '
	advises 64 "perhaps ddb-route import" ddb-route improt rows.csv --create &&
	advises 64 "perhaps ddb-status check" ddb-status chekc &&
	mkdir chekc && advises 64 "holds no cluster" ddb-status chekc && ! grep perhaps err
'

test_expect_success 'a script suggests its nearest command' '
	advises 64 "perhaps ddb-keys list" ddb-keys lsit && advises 64 usage: ddb-keys frobnicate &&
	advises 64 "perhaps ddb-setup update" ddb-setup updat && advises 64 usage: ddb-setup add
'

test_expect_success 'the shell suggests dot commands' '
	advises 1 "perhaps .tables" ddb-route --data db -c "\\dt" &&
	advises 1 "perhaps .schema item" ddb-route --data db -c "\\d item" &&
	advises 1 "are for psql" ddb-route --data db -c "\\du" &&
	advises 64 "perhaps .tables" ddb-route --data db -c .tabels
'

test_expect_success "psql's -h runs nothing and fails, and is still for help" '
	advises 64 "takes no host" ddb-route -h db.example -c "SELECT 1" && advises 64 "takes no host" ddb-route import rows.csv t -h db.example &&
	ddb-route -h | grep Usage && ddb-route -h import | grep Usage && ddb-route --data db -h -c "SELECT 1" | grep Usage
'

test_expect_success "psql's -d still makes a directory, and says so" '
	advises 0 "no directory ./shop yet; for a database of a cluster, write --database shop" ddb-route -d shop -c "CREATE TABLE t (n)" &&
	ddb-route -d shop -c "SELECT * FROM t" 2>err && ddb-route -d ./other -c "SELECT 1" 2>>err && ddb-route --data third -c "SELECT 1" 2>>err &&
	test_cmp /dev/null err && advises 64 "not a URL" ddb-route -d postgresql://ada:sesame@db/shop -c "SELECT 1" && ! grep sesame err
'

test_expect_success "psql's name of a database is no file, and no command runs" '
	advises 1 "a database is named with --database" ddb-route --data third sales -c "CREATE TABLE early (n)" &&
	advises 1 "Is a directory" ddb-route --data third shop -c "CREATE TABLE early (n)" && ! ddb-route --data third -c "SELECT * FROM early"
'

test_expect_success 'a SQLite file is to be imported' '
	touch app.db && advises 73 "ddb-route import" ddb-route --data app.db -c "SELECT 1"
'

test_expect_success 'the help of ddb-route has groups and examples, which its commands do not inherit' '
	ddb-route --help >help && grep "^Examples:" help &&
	sed -n "/^Client options:/,/^\$/p" help | grep -e --keep-going &&
	sed -n "/^Server options:/,/^\$/p" help | grep -e --threads &&
	ddb-route import --help >help && ! grep -E "^(Examples|Server options):" help
'

test_expect_success 'too little memory for a node gets one warning' '
	advises 0 "at least 128MB" ddb-route --data db --memory 64MB -c "SELECT 1" &&
	ddb-route --data db --memory 128MB -c "SELECT 1" 2>err && test_cmp /dev/null err
'

test_done
