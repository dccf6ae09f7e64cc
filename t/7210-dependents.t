#!/bin/sh
# Each kind of dependent, after each change of what it uses, has the rows, types and errors that it has in a real PostgreSQL.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'
for programs in "$top"/build/postgresql/usr/lib/postgresql/*/bin; do PATH=$PATH:$programs; done # of scripts/check
PATH=${DDB_TEST_POSTGRESQL:+$DDB_TEST_POSTGRESQL:}$PATH
as=''
mkdir postgresql
if [ "$(id -u)" -eq 0 ]; then
	chmod go+x . && chown nobody postgresql
	as="setpriv --reuid=nobody --regid=$(id -g nobody) --clear-groups"
fi
$as postgres --version 2>/dev/null | grep -q ') 15[.]' || test_skip_all 'no server of PostgreSQL 15: install postgresql'
model_port=$(($(cluster_free_base) + 99))

agree() {
	/usr/bin/python3 -B "$top/t/dependents/run.py" 'user=ddb' "port=$model_port user=ddb dbname=postgres" "$@" >differences &&
		test_cmp /dev/null differences
}

test_set_up 'both servers' '
	$as initdb --no-sync --username=ddb --auth=trust --encoding=UTF8 --locale=C postgresql >/dev/null &&
	test_start postgres $as postgres -D postgresql -h 127.0.0.1 -p $model_port -k "" -F -c jit=off -c autovacuum=off &&
	pg_up pg --data db && test_within 60 pg_isready --quiet --port=$model_port
'
test_expect_success 'all changes in a random order, and a dump of the result' 'agree history $(seq 0 "$(test_size 1 20)")'
test_expect_success 'drops, beside each dependent' 'agree drops "$(test_size 3 1)"'
test_expect_long 'each change by itself' 'agree changes'
test_done
