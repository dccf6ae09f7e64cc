# A real PostgreSQL for the tests of ddb-move; without one everything is skipped. After tap.sh, cluster.sh and pg.sh.
# $pg and $ddb name the database shop on each side.
# shellcheck shell=sh disable=SC2034

for programs in "$top"/build/postgresql/usr/lib/postgresql/*/bin; do PATH=$PATH:$programs; done # of scripts/check
PATH=${DDB_TEST_POSTGRESQL:+$DDB_TEST_POSTGRESQL:}$PATH
as=''
mkdir postgresql
if [ "$(id -u)" -eq 0 ]; then
	chmod go+x . && chown nobody postgresql
	as="setpriv --reuid=nobody --regid=$(id -g nobody) --clear-groups"
fi
$as postgres --version >/dev/null 2>&1 || test_skip_all 'no PostgreSQL server: install postgresql'

cluster_base=$(cluster_free_base)
pg="host=127.0.0.1 port=$((cluster_base + 99)) user=postgres dbname=shop"
ddb="host=127.0.0.1 port=$((cluster_base + 61)) user=postgres dbname=shop"

on() { # SERVER SQL
	sql --no-align --tuples-only --dbname="$1" --command="$2"
}
holds() { # SERVER CONDITION
	test "$(on "$1" "SELECT $2")" = t
}
is_untouched() {
	holds "$pg" "NOT EXISTS (SELECT FROM pg_replication_slots UNION ALL SELECT FROM pg_publication) AND to_regnamespace('ddb_move') IS NULL"
}
# refuses STATUS PATTERN ARGUMENT...
refuses() {
	status=$1 pattern=$2 && shift 2
	test_expect_code "$status" ddb-move "$@" >out 2>err && grep -e "$pattern" err || ! cat out err
}
postgres_run() { # OPTION...
	# shellcheck disable=SC2086
	test_start postgres $as postgres -D postgresql -h 127.0.0.1 -p $((cluster_base + 99)) -k "" -F -c wal_level=logical -c jit=off \
		-c shared_buffers=8MB "$@" && test_within 60 on "$pg dbname=postgres" "SELECT"
}
postgres_up() { # OPTION...
	# shellcheck disable=SC2086
	$as initdb --no-sync --username=postgres --auth=trust --encoding=UTF8 --locale=C postgresql >/dev/null &&
		postgres_run "$@" && on "$pg dbname=postgres" "CREATE DATABASE shop"
}
