# What scripts/speed asks of each server. A result is a line: workload, clients, unit, side, round, figure, percent failed, 99th percentile,
# and of ddb-bench the retries for 100 transactions.
# shellcheck shell=sh disable=SC2154  # variables of scripts/speed

aim_at() { # SIDE
	eval "PGPORT=\$port_$1"
	case $1 in postgresql) PGDATABASE=postgres ;; *) PGDATABASE=ddb ;; esac
	PGHOST=127.0.0.1 PGUSER=postgres
	export PGPORT PGDATABASE PGHOST PGUSER
}
# client SIDE PROGRAM ARGUMENT...: a client of that side; its output is in "$work/said". In the background, so that ^C ends it, too.
client() {
	aim_at "$1"
	side_of_client=$1
	shift
	"$@" <"${input:-/dev/null}" >"$work/said" 2>"$work/error" &
	client=$!
	pids="$client $pids"
	wait "$client" || fail 69 "${1##*/} failed at $side_of_client: $(grep -m 1 -iE 'error|fatal' "$work/error" || tail -n 1 "$work/error")"
	pids=${pids#"$client "}
}
result() { # WORKLOAD CLIENTS UNIT SIDE FIGURE [FAILED [P99 [RETRIES]]]
	! wanted "$1:$2" || echo "$1 $2 $3 $4 $round $5 ${6:--} ${7:--} ${8-}" >>"$work/results"
}
wanted() { # WORKLOAD:CLIENTS
	echo "$1" | grep -qE -- "$only"
}
# Each round begins with the other side.
sides() {
	if [ $((round % 2)) -eq 1 ]; then echo "ddb $other"; else echo "$other ddb"; fi
}
psql_file() { # SIDE FILE
	client "$1" psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --set=rows="${rows:-0}" --file="$2"
}

# pgbench's tables and the shop's.
prepare_pgbench() {
	client "$1" pgbench --initialize --scale="$scale" --quiet
	psql_file "$1" "$here/shop-tables.sql"
	[ -z "$cut" ] || [ "$1" = postgresql ] || cut_accounts "$1"
}
script() { # WORKLOAD
	case $1 in
	select) echo --builtin=select-only ;;
	update) echo --builtin=simple-update ;;
	tpcb) echo --builtin=tpcb-like ;;
	shop) echo "--file=$here/shop.sql" ;;
	new_*) echo "--file=$here/new/${1#new_}.sql" ;;
	esac
}
# read_pgbench OUTPUT FACTOR: sets tps and failed.
read_pgbench() {
	tps=$(awk -v factor="$2" '/^tps/ { print $3 * factor }' "$1")
	failed=$(awk '/^number of failed/ { gsub(/[(%)]/, ""); print $NF }' "$1")
}
# run_pgbench SIDE CLIENTS SCRIPT: sets tps, failed and p99.
run_pgbench() {
	client "$1" pgbench --no-vacuum --protocol=prepared --client="$2" --jobs=$(($2 < 2 ? 1 : 2)) --time="$seconds" \
		--log --log-prefix="$work/latency" "$3"
	read_pgbench "$work/said" 1
	p99=$(awk '$3 ~ /^[0-9]/ { print $3 }' "$work"/latency.* | sort -n | awk '{ us[NR] = $1 } END { print us[NR - int(NR / 100)] }')
	rm "$work"/latency.*
}
# run_sliced WORKLOAD CLIENTS: both sides run for twice as long, and each is stopped for half of that.
run_sliced() {
	both=''
	for side in $(sides); do
		aim_at "$side"
		pgbench --no-vacuum --protocol=prepared --client="$2" --jobs=$(($2 < 2 ? 1 : 2)) --time=$((2 * seconds)) \
			"$(script "$1")" >"$work/$side.said" 2>&1 &
		kill -STOP $!
		both="$! $both" pids="$! $pids"
	done
	runs=yes
	while [ -n "$runs" ]; do
		runs=''
		for pid in $both; do
			kill -CONT "$pid" 2>/dev/null || true
			sleep 0.1
			! kill -STOP "$pid" 2>/dev/null || runs=yes
		done
	done
	pids=${pids#"$both"}
	for pid in $both; do wait "$pid" || fail 69 "pgbench failed: $(cat "$work"/*.said | grep -m 1 -iE 'error|fatal')"; done
	for side in $(sides); do
		read_pgbench "$work/$side.said" 2
		result "$1" "$2" per_second "$side" "$tps" "$failed"
	done
}
measure_pgbench() {
	for run in select:1 select:8 select:64 update:1 update:8 update:64 tpcb:1 tpcb:8 tpcb:64 shop:8; do
		wanted "$run" || continue
		workload=${run%:*} clients=${run#*:}
		if [ -n "$sliced" ]; then
			run_sliced "$workload" "$clients"
			continue
		fi
		for side in $(sides); do
			run_pgbench "$side" "$clients" "$(script "$workload")"
			result "$workload" "$clients" per_second "$side" "$tps" "$failed" "$p99"
		done
	done
}

# TPC-C and YCSB: this build's ddb-bench is the client of both sides. It names what failed, which is passed on.
bench() { # SIDE ARGUMENT...
	side_of_bench=$1
	shift
	client "$side_of_bench" "$top/bin/ddb-bench" "$@" --pg host=127.0.0.1 --tsv
	sed "s/^ddb-bench/speed: at $side_of_bench/" "$work/error" >&2
}
bench_in_turns() { # WORKLOAD CLIENTS ARGUMENT...
	workload=$1 clients=$2
	shift 2
	wanted "$workload:$clients" || return 0
	for side in $(sides); do
		bench "$side" "$@" --clients "$clients" --duration "${seconds}s" --seed "$round$clients"
		# shellcheck disable=SC2046  # four figures
		result "$workload" "$clients" per_second "$side" $(awk -F '\t' '
			NR == 1 { for (i = 1; i <= NF; i++) at[$i] = i }
			$2 == "all" {
				percent = ($at["errors"] + $at["operations"]) / 100
				print $at["operations"] / $at["seconds"], $at["errors"] / percent, $at["p99_us"], $at["retries"] / percent
			}' "$work/said")
	done
}
# PostgreSQL scans tables of one page instead of their indexes, which makes serializable transactions conflict until these have grown.
prepare_tpcc() {
	bench "$1" tpcc load --warehouses "$scale"
	bench "$1" tpcc run --isolation read-committed --clients 64 --duration "${warm_up:-10}s"
	client "$1" psql --no-psqlrc --quiet --command=ANALYZE
}
measure_tpcc() {
	for isolation in serializable read-committed; do
		for count in 1 8 64; do bench_in_turns "$isolation" "$count" tpcc run --isolation "$isolation"; done
	done
}
prepare_ycsb() {
	bench "$1" ycsb load --keys $((scale * 10000))
}
measure_ycsb() {
	for letter in a b c d e f; do
		for count in 8 64; do bench_in_turns "ycsb-$letter" "$count" ycsb "$letter"; done
	done
}

# The statements of bulk.sql, each after its name.
prepare_bulk() {
	input=$work/rows rows=$((scale * 20000))
	awk -v rows="$rows" 'BEGIN { for (i = 1; i <= rows; i++) print i "\t" i * 7919 % 1000 "\t" i * 104729 % rows "\tline " i }' >"$input"
}
measure_bulk() {
	for side in $(sides); do
		psql_file "$side" "$here/bulk.sql"
		awk '/^Time:/ { print name, $2; next } { name = $0 }' "$work/said" >"$work/times"
		while read -r name milliseconds; do result "$name" 1 ms "$side" "$milliseconds"; done <"$work/times"
	done
}

# Instructions of a gateway alone, once it has run the same statements before, or for new_* others of their kind.
prepare_instructions() {
	scale=1
	prepare_pgbench "$1"
	start_counted "$1"
	for workload in select update tpcb shop; do
		client "$1" pgbench --no-vacuum --protocol=prepared --transactions=20 "$(script "$workload")"
	done
	for workload in select new_select new_join new_update new_insert new_values; do
		client "$1" pgbench --no-vacuum --transactions=20 "$(script "$workload")"
	done
}
# count_run SIDE WORKLOAD PROTOCOL TRANSACTIONS: sets instructions.
count_run() {
	eval "gateway=\$gateway_$1"
	callgrind_control --zero "$gateway" >/dev/null 2>&1
	client "$1" pgbench --no-vacuum --protocol="$3" --transactions="$4" "$(script "${2%-*}")"
	rm -f "$work/$1.count".*
	callgrind_control --dump "$gateway" >/dev/null 2>&1
	instructions=$(awk '/^totals:/ { print $2 }' "$work/$1.count".*)
}
# least_of_runs SIDE WORKLOAD PROTOCOL TRANSACTIONS: sets least. Now and then the gateway also renews a lease or takes a sample.
least_of_runs() {
	least=''
	for _ in 1 2 3; do
		count_run "$@"
		[ -n "$least" ] && [ "$least" -le "$instructions" ] || least=$instructions
	done
}
# A run of one transaction is subtracted: pgbench's connections and first queries cost as much as 300 statements.
counted() { # WORKLOAD PROTOCOL STATEMENTS-PER-TRANSACTION TRANSACTIONS
	wanted "$1:1" || return 0
	for side in $(sides); do
		least_of_runs "$side" "$1" "$2" 1
		start=$least
		least_of_runs "$side" "$1" "$2" $(($4 + 1))
		result "$1" 1 instructions "$side" $(((least - start) / ($3 * $4)))
	done
}
measure_instructions() {
	counted select prepared 1 1000
	counted select-parsed simple 1 500
	counted update prepared 5 200
	counted tpcb prepared 7 200
	counted shop prepared 9 200
	for statement in select join update insert values; do counted "new_$statement" simple 1 200; done
}
