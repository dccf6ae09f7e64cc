# scripts/speed --queries, --tpch and --cliffs: hands the running servers to queries/compare.py or cliffs/cliffs.py.
# shellcheck shell=sh disable=SC2154  # variables of scripts/speed

# find_python: sets "$python" to an interpreter that has psycopg2.
find_python() {
	for python in /usr/bin/python3 python3; do
		! "$python" -c 'import psycopg2' 2>/dev/null || return 0
	done
	fail 69 'no psycopg2 here: apt-get install python3-psycopg2'
}

find_cliffs() {
	servers=$pids
	[ -z "$replicated" ] || servers=$(cat "$work"/ddb.cluster/*/pid)
	# shellcheck disable=SC2086  # words on purpose
	PYTHONPATH=$here/queries "$python" -B "$here/cliffs/cliffs.py" --scale="$scale" --rounds="$rounds" --seconds="$seconds" --only="$only" \
		--postgresql-port="$port_postgresql" --ddb-port="$port_ddb" --ddb-pids $servers ${tsv:+--tsv} &
	pids="$! $pids"
	wait "$!"
}

compare_queries() { # WORKLOAD
	servers=$pids
	[ -z "$replicated" ] || servers=$(cat "$work"/ddb.cluster/*/pid)
	# shellcheck disable=SC2086  # words on purpose
	set -- "$python" -B "$here/queries/compare.py" "$1" --scale="$scale" --rounds="$rounds" --seconds="$seconds" --only="$only" \
		--writes="${writes:-0}" --ddb-port="$port_ddb" --ddb-pids $servers ${tsv:+--tsv}
	[ -z "$other" ] || set -- "$@" --postgresql-port="$port_postgresql" --sqlite-file="$work/sqlite.db"
	if [ -n "$sqlite" ]; then
		"$python" -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute("VACUUM")' "$work/adopted.db"
		client ddb "$top/bin/ddb-sqlite" adopt -o "$oracle_ddb" "$work/adopted.db"
		set -- "$top/bin/ddb-sqlite" run -- "$@" --ddb-file="$work/adopted.db"
	elif [ "$replicated:$joined" = yes: ]; then
		set -- "$@" --gateway-pid="$(cat "$work/ddb.cluster/route-1/pid")"
	fi
	"$@" &
	pids="$! $pids"
	wait "$!"
}
