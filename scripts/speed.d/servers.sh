# The servers that scripts/speed compares: each listens on a free port of 127.0.0.1, port_SIDE, and keeps its data in "$work".
# shellcheck shell=sh disable=SC2034,SC2154  # variables of scripts/speed

# await FILE WORDS: until the log has them; the server, the last process started, has ended otherwise.
await() {
	until grep -q "$2" "$1" 2>/dev/null; do
		kill -0 "$!" 2>/dev/null || fail 69 "a server has ended: $(tail -n 1 "$1")"
		sleep 0.1
	done
}
log_port() { # LOG
	sed -n 's/.*serves PostgreSQL clients on .*://p' "$1"
}

# start_ddb SIDE PROGRAMS: oracle, node and gateway in one process, as PostgreSQL is one server.
start_ddb() {
	eval "programs_$1=\$2"
	[ -z "$replicated" ] || {
		"start_${delay:+delayed_}cluster" "$1" "$2"
		return
	}
	"$2/ddb-route" --data "$work/$1" --pg 127.0.0.1:0 --log "$work/$1.log" </dev/null >&2 &
	pids="$pids $!"
	await "$work/$1.log" 'serves PostgreSQL clients'
	eval "port_$1=$(log_port "$work/$1.log") oracle_$1=unix:\$work/$1/oracle-1/socket"
}

# start_cluster SIDE PROGRAMS: ddb-up takes the programs that stand beside it.
start_cluster() {
	mkdir "$work/$1.bin"
	for program in $needed; do ln -sf "$2/$program" "$work/$1.bin"; done
	ln -s "$top/scripts/ddb-up" "$work/$1.bin"
	joins=$([ "$1" != ddb ] || echo "$joined") # no release can
	exports=$("$work/$1.bin/ddb-up" "-A${joins:+j}" "$work/$1.cluster")
	eval "$(eval "$exports" && pg=${DDB_PG%/*} && echo "port_$1=${pg##*:} oracle_$1=$DDB_ORACLE")"
	[ -z "$joins" ] || (
		eval "$exports"
		"$2/ddb-route" -c 'CREATE TABLE led (a); INSERT INTO led VALUES (1)' # waits for an election
		"$2/ddb-split" lead 1 1 >/dev/null
	)
}

next_port() {
	port=$((port + 1))
	while grep -qi "$(printf ':%04X ' "$port")" /proc/net/tcp; do port=$((port + 1)); done
}

start_relay() { # FROM-PORT TO-PORT
	python3 -B "$here/nodes/relay.py" "$delay" "$1" "$2" 2>/dev/null &
	pids="$pids $!"
	await /proc/net/tcp "$(printf ':%04X 00000000:0000 0A' "$1")"
}

# serve_delayed PORT PROGRAM OPTION...: others reach the server by a relay on that port.
serve_delayed() {
	advertised=$1 program=$2
	shift 2
	next_port
	start_relay "$advertised" "$port"
	"$program" serve --data "$work/$port" --listen "127.0.0.1:$port" --advertise "127.0.0.1:$advertised" --spin 0 "$@" </dev/null >"$work/$port.log" 2>&1 &
	pids="$! $pids"
}

start_delayed_cluster() { # SIDE PROGRAMS
	oracles='' oracle_ports=''
	for _ in 1 2 3; do next_port && oracles=${oracles:+$oracles,}127.0.0.1:$port oracle_ports="$oracle_ports $port"; done
	for one in $oracle_ports; do serve_delayed "$one" "$2/ddb-oracle" --peers "$oracles" --replicas 3; done
	for _ in 1 2 3; do next_port && serve_delayed "$port" "$2/ddb-node" -o "$oracles"; done
	"$2/ddb-route" -o "$oracles" --timeout 60s -c 'CREATE TABLE led (a); INSERT INTO led VALUES (1)' # waits for an election
	"$2/ddb-route" -o "$oracles" --pg 127.0.0.1:0 --spin 0 --log "$work/$1.log" </dev/null >&2 &
	pids="$! $pids"
	await "$work/$1.log" 'serves PostgreSQL clients'
	eval "port_$1=$(log_port "$work/$1.log") oracle_$1=$oracles"
}

# cut_accounts SIDE: by hand, so that ddb-split auto does not merge them again.
cut_accounts() {
	eval "split=\$programs_$1/ddb-split oracle=\$oracle_$1"
	"$split" even -o "$oracle" pgbench_accounts 4 >/dev/null
	[ -n "$replicated" ] || return 0
	"$split" list -o "$oracle" --tsv --no-header >"$work/ranges"
	node=0
	while read -r range _; do
		node=$((node % 3 + 1))
		"$split" lead -o "$oracle" "$range" "$node" >/dev/null
	done <"$work/ranges"
	# The release 0.1 has no upkeep.
	[ -n "$delay" ] || ! "$split" auto --help >/dev/null 2>&1 || "$work/$1.bin/ddb-up" -a "$work/$1.cluster" >/dev/null
}

# start_counted SIDE: one more gateway to the same data, in which callgrind counts; gateway_SIDE is its process.
start_counted() {
	eval "from=\$programs_$1"
	valgrind --tool=callgrind --callgrind-out-file="$work/$1.count" "$from/ddb-route" -o "unix:$work/$1/oracle-1/socket" \
		--spin 0 --pg 127.0.0.1:0 --log "$work/$1-counted.log" </dev/null >"$work/$1.valgrind" 2>&1 &
	pids="$! $pids"
	await "$work/$1-counted.log" 'serves PostgreSQL clients'
	eval "port_$1=$(log_port "$work/$1-counted.log") gateway_$1=$!"
}

# serve_postgresql NAME OPTION...: on "$port", the next free one.
serve_postgresql() {
	name=$1
	shift
	next_port
	# shellcheck disable=SC2086  # words on purpose
	$as postgres -D "$work/postgresql/$name" -h 127.0.0.1 -p "$port" -k '' "$@" </dev/null >"$work/$name.log" 2>&1 &
	postgresql_pids="$postgresql_pids $!"
	await "$work/$name.log" 'ready to accept .*connections'
}

# With its default settings.
start_postgresql() {
	mkdir "$work/postgresql"
	as=''
	if [ "$(id -u)" -eq 0 ]; then
		chown postgres "$work/postgresql"
		as='setpriv --reuid=postgres --regid=postgres --init-groups'
	fi
	# shellcheck disable=SC2086
	$as initdb --pgdata="$work/postgresql/primary" --username=postgres --auth=trust --encoding=UTF8 --locale=C >/dev/null
	serve_postgresql primary -c "synchronous_standby_names=${replicated:+ANY 1 (*)}"
	primary=$port
	[ -z "$delay" ] || { next_port && start_relay "$port" "$primary"; }
	port_postgresql=$port
	for standby in ${replicated:+standby1 standby2}; do
		# shellcheck disable=SC2086
		$as pg_basebackup --pgdata="$work/postgresql/$standby" --host=127.0.0.1 --port="$port_postgresql" --username=postgres \
			--checkpoint=fast --write-recovery-conf --create-slot --slot="$standby"
		serve_postgresql "$standby" -c "cluster_name=$standby"
		await "$work/primary.log" "\"$standby\" is now a candidate for quorum"
	done
}

# release_programs COMMIT-OR-DIRECTORY: "$programs" of it, built once and kept in build-speed.
release_programs() {
	if [ -x "$1/ddb-route" ]; then
		programs=$(cd "$1" && pwd)
		return
	fi
	commit=$(git -C "$top" rev-parse --verify --quiet "$1^{commit}") || fail 64 "--release: $1 is no commit, and no directory with ddb-route"
	programs=$top/build-speed/$commit/bin
	targets=$(for program in $needed; do [ -x "$programs/$program" ] || echo "bin/$program"; done)
	[ -n "$targets" ] || return 0
	echo "speed: building $1 in build-speed/$commit" >&2
	mkdir -p "$top/build-speed/$commit"
	git -C "$top" archive "$commit" | tar -x -C "$top/build-speed/$commit"
	# shellcheck disable=SC2086  # words on purpose
	make -C "$top/build-speed/$commit" --jobs="$(nproc)" CXX="$("$top/scripts/compiler-of" "$top/build-speed/$commit")" $targets \
		>"$work/make" 2>&1 || fail 69 "$1 does not build: $(grep -m 1 -i error "$work/make")"
}
