#!/bin/sh
# Processes with several stores: each store is a node, and a range never has two replicas in one process.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

base=$(cluster_free_base)
DDB_ORACLE=127.0.0.1:$((base + 1))
export DDB_ORACLE

# start NAME NUMBER [DIRECTORY...]: its first store listens at NUMBER, and serves metrics ten ports higher.
start() {
	name=$1 port=$((base + $2))
	shift 2
	[ $# -gt 0 ] || set -- "$name/1" "$name/2"
	for directory; do set -- "$@" --data "$directory" && shift; done
	mkdir -p "$name"
	test_start "$name" ddb-node serve "$@" --listen "127.0.0.1:$port" --metrics "127.0.0.1:$((port + 10))"
}

# columns NAME...: of the table on the standard input.
columns() {
	awk -F '\t' -v names="$*" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		{ count = split(names, name, " "); for (i = 1; i <= count; i++) printf "%s%s", $column[name[i]], i < count ? " " : "\n" }'
}
has_nodes() {
	ddb-oracle stores --tsv | columns node address locality >nodes && test "$(wc -l <nodes)" = "$1"
}
node_at() { # NUMBER
	awk -v address="127.0.0.1:$((base + $1))" '$2 == address { print $1 }' nodes
}
in_three_processes() {
	ddb-split list --tsv | columns replicas >replicas && cat replicas && awk '
		NR == FNR { process[$1] = $3; next }
		{ if (split($0, node, ",") != 3 || process[node[1]] == process[node[2]] || process[node[1]] == process[node[3]] || process[node[2]] == process[node[3]]) exit 1 }
	' nodes replicas
}
rows_are() {
	test "$(ddb-route --timeout 60s --no-header -c 'SELECT count(*) FROM t')" = "$1"
}
add_rows() {
	ddb-route --timeout 60s -c "INSERT INTO t SELECT value * 10 + $1 FROM generate_series(0, 99)"
}

test_expect_success 'stores take consecutive ports, and two processes are too few for three replicas' '
	test_start oracle ddb-oracle serve --data oracle --listen "$DDB_ORACLE" --replicas 3 &&
	start a 20 && start b 22 && test_within 30 has_nodes 4 &&
	for number in 20 21 22 23; do test -n "$(node_at "$number")" || return; done &&
	test "$(cut -d " " -f 3 nodes | sort -u | grep -c "^ddb-node=")" = 2 &&
	ddb-route -c "CREATE TABLE early (id)" && ! ddb-route --timeout 1s -c "SELECT * FROM early"
'

test_expect_success 'with a third, the ranges have a replica in each' '
	start c 24 && test_within 30 has_nodes 6 && cluster_report ddb-node status &&
	ddb-route --timeout 60s -c "CREATE TABLE t (id INTEGER PRIMARY KEY)" && add_rows 0 && ddb-split even t 4 && in_three_processes
'

test_expect_success 'a replica moves to the other store of its process, and not to that of another' '
	range=$(ddb-split list --tsv | columns id | tail -n 1) && voters=,$(tail -n 1 replicas), &&
	case $voters in *",$(node_at 20),"*) used=20 free=21 ;; *) used=21 free=20 ;; esac &&
	case $voters in *",$(node_at 22),"*) other=23 ;; *) other=22 ;; esac &&
	test_expect_code 77 ddb-split move "$range" "$(node_at $used)" "$(node_at $other)" 2>err && grep "in one process with another replica" err &&
	ddb-split readers "$range" "$(node_at $other)" &&
	test_expect_code 77 ddb-split move "$range" "$(node_at $used)" "$(node_at $other)" && ddb-split readers "$range" &&
	ddb-split move "$range" "$(node_at $used)" "$(node_at $free)" && in_three_processes && rows_are 100
'

test_expect_success 'a drained store leaves its replicas to its sibling, and a fourth replica has no place' '
	ddb-split drain "$(node_at 24)" && ddb-split undrain "$(node_at 24)" && in_three_processes &&
	test_expect_code 77 ddb-split replicas "$range" 4
'

test_expect_success 'each process may be killed' '
	count=100 && for process in "a 20" "b 22" "c 24"; do
		test_stop "${process% *}" KILL
		count=$((count + 100)) && add_rows $((count / 100)) && rows_are $count && start $process || return
	done && test_within 60 cluster_agree
'

test_expect_success 'SIGHUP disturbs no store, and SIGTERM stops all' '
	for _ in 1 2 3; do kill -HUP "$(cat a.pid)" || return; done && add_rows 5 &&
	test_stop a && tail -n 1 a.err | grep event=stopped && grep "a/2: node $(node_at 21) of cluster" a.err &&
	ddb-node check a/1 a/2 && rows_are 500
'

test_expect_success 'a store is added by naming one more directory' '
	start a 26 a/1 a/2 a/3 && test_within 30 has_nodes 7 && test_within 60 cluster_agree && in_three_processes &&
	test "$(cut -d " " -f 3 nodes | sort -u | wc -l)" = 3
'

# shellcheck disable=SC2046  # words on purpose
test_expect_success 'many stores are not held to a low soft limit of open files' '
	mkdir many && test_start many sh -c "ulimit -S -n 64 && exec ddb-node serve $(seq -f "--data=many/%g" 4 | paste -sd " ")" &&
	test_within 60 has_nodes 11 && test_within 60 ddb-node status $(cut -d " " -f 2 nodes) && test_stop many
'

test_expect_success 'a process starts with all its stores or with none' '
	test_expect_code 64 ddb-node serve --data d --data ./d/ 2>err && grep "is named twice" err && test ! -e d &&
	test_expect_code 64 ddb-node serve --data d --data e --listen "unix:$PWD/socket" 2>err && grep "consecutive ports" err &&
	test_expect_code 64 ddb-node serve --data d --data e --listen 127.0.0.1:65535 &&
	! ddb-node serve --data d --data e --listen "127.0.0.1:$((base + 40))" --metrics "127.0.0.1:$((base + 31))" 2>err && grep "$((base + 32))" err &&
	! ddb-node serve --data d --data b/2 2>err && grep b/2 err
'

test_done
