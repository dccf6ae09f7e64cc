# A real PostgreSQL 15 to compare with. Source it after cluster.sh and pg.sh; it skips the whole test where there is none.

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

# postgresql_up LOCALE: starts it, and sets $postgresql to its connection string.
postgresql_up() {
	model_port=$(($(cluster_free_base) + 99))
	postgresql="host=127.0.0.1 port=$model_port user=ddb dbname=postgres"
	$as initdb --no-sync --username=ddb --auth=trust --encoding=UTF8 --locale="$1" postgresql >/dev/null &&
		test_start postgres $as postgres -D postgresql -h 127.0.0.1 -p $model_port -k "" -F -c jit=off -c autovacuum=off &&
		test_within 60 pg_isready --quiet --dbname="$postgresql"
}
