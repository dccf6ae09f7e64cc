# PostgreSQL's clients for tests. After tap.sh: `. "$top/t/lib/pg.sh"`; without psql everything is skipped.
#
#   pg_up [name [ddb-route's options]]   a gateway for them on any port; $pg_pid, and its log in name.log
#   sql [psql's options]                 psql without anybody's settings, up to the first error
#   answer 'SELECT ...'                  rows as they are
# shellcheck shell=sh

command -v psql >/dev/null || test_skip_all 'no psql: install postgresql-client'

PGHOST=127.0.0.1 PGUSER=tester PGDATABASE=ddb PGCONNECT_TIMEOUT=60
export PGHOST PGUSER PGDATABASE PGCONNECT_TIMEOUT

pg_up() {
	pg_name=${1:-pg}
	[ $# -eq 0 ] || shift
	setsid ddb-route --pg 127.0.0.1:0 --log "$trash/$pg_name.log" "$@" &
	pg_pid=$!
	echo "$pg_pid" >"$trash/$pg_name.pid"
	test_within 30 grep -q "serves PostgreSQL clients on" "$trash/$pg_name.log" &&
		PGPORT=$(sed -n 's/.*serves PostgreSQL clients on .*://p' "$trash/$pg_name.log") && export PGPORT
}
sql() {
	psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 "$@"
}
answer() {
	sql --no-align --tuples-only --command="$1"
}
