# Real clusters for tests, on free ports, in the test's own directory. After tap.sh: `. "$top/t/lib/cluster.sh"`.
#
#   cluster_up [ddb-up's options]   starts "$cluster", or what of it is down; sets DDB_ORACLE and DDB_RPC. Nobody but the test changes its
#                                   ranges, unless it says -a
#   cluster_down                    stops it
#   cluster_pid node-2              the process of that name
#   cluster_port node-2             its port
#   cluster_kill node-2 [signal]    kills it (KILL) and waits until it is gone
#   cluster_leader                  the name of the node that leads (the last table's) range; waits for an election
#   cluster_report command...       prints what a command such as ddb-node status says once all servers answer it in time
#   cluster_agree [nodes]           all replicas have applied the same and hold the same rows
#   cluster_check_start [options]   starts all workloads of ddb-bench check, and waits until they run
#   cluster_check_verdict           ends them when each has succeeded 20 more times; all their answers fit together
#   cluster_unlisted_keys           metadata keys that libshared/proto/meta_list.hpp has no line for
# shellcheck shell=sh

cluster=$trash/cluster

# Whether nobody listens, or lately did, on any of 100 ports from this one on.
cluster_ports_free() {
	[ ! -e "/sys/class/net/ddb$1" ] || return 1 # the network of a test that was killed
	awk -v from="$1" '
		BEGIN { for (i = 0; i < 16; i++) digit[substr("0123456789ABCDEF", i + 1, 1)] = i }
		{
			split($2, local, ":")
			port = 0
			for (i = 1; i <= 4; i++) port = port * 16 + digit[substr(local[2], i, 1)]
			if (port >= from && port < from + 100) used = 1
		}
		END { exit used }' /proc/net/tcp
}

# The first of 100 ports that are this test's until it ends: also while nobody listens there yet, or any more. Runs in a subshell, for its lock.
cluster_free_base() {
	exec 9<"${TMPDIR:-/tmp}" && flock 9
	test_base=$((10000 + $$ % 200 * 100))
	until cluster_ports_free "$test_base" && ! cat "${TMPDIR:-/tmp}"/ddb-test.*/ports 2>/dev/null | grep -qx "$test_base"; do
		test_base=$((test_base + 100))
	done
	echo "$test_base" >>"$trash/ports"
	echo "$test_base"
}

cluster_up() {
	: "${cluster_base:=$(cluster_free_base)}"
	cluster_said=$(ddb-up -A -p "$cluster_base" "$@" "$cluster") && eval "$cluster_said"
}

cluster_down() {
	ddb-down "$cluster"
}

cluster_pid() {
	cat "$cluster/$1/pid"
}

cluster_port() {
	case $1 in
	oracle-*) echo $((cluster_base + ${1#oracle-})) ;;
	node-*) echo $((cluster_base + 20 + ${1#node-})) ;;
	route-*) echo $((cluster_base + 40 + ${1#route-})) ;;
	esac
}

cluster_kill() {
	cluster_victim=$(cluster_pid "$1") || return
	kill "-${2:-KILL}" "$cluster_victim" || return
	test_within 30 test_gone "$cluster_victim"
}

cluster_leader_now() {
	ddb-node status --tsv 2>/dev/null | awk -F '\t' -v base="$cluster_base" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column["role"] == "leader" && $column["term"] >= term { term = $column["term"]; address = $column["address"] }
		END { if (address == "") exit 1; sub(/.*:/, "", address); print "node-" address - base - 20 }'
}

cluster_leader() {
	test_within 30 cluster_leader_now
}

cluster_report_now() {
	cluster_reported=$("$@") && printf '%s\n' "$cluster_reported"
}

cluster_report() {
	test_within 30 cluster_report_now "$@"
}

cluster_agree() {
	ddb-node status --tsv >"$trash/replicas" 2>/dev/null &&
		awk -F '\t' -v wanted="${1:-3}" '
			NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
			{ lines++; seen[$column["range"] " " $column["applied"] " " $column["hash"]]; ranges[$column["range"]] }
			END { for (s in seen) states++; for (r in ranges) count++; exit !(lines >= wanted * count && states == count && count > 0) }' "$trash/replicas"
}

# cluster_check_progressed LINE: from that line of the history on, each of the seven workloads has succeeded 20 times.
cluster_check_progressed() {
	# The lines of registers name no workload.
	tail -n "+$1" history.jsonl | awk -F '"' '$6 == "ok" && ++count[$8 == "workload" ? $10 : ""] == 20 { workloads++ } END { exit workloads != 7 }'
}

cluster_check_start() {
	: >history.jsonl && test_start check ddb-bench check --duration 1h --history history.jsonl "$@" && test_within 60 cluster_check_progressed 1
}

cluster_check_verdict() {
	cluster_verdict=0
	test_within 30 cluster_check_progressed "$(wc -l <history.jsonl)" || { echo "a workload makes no progress" && cluster_verdict=1; }
	test_stop check TERM || cluster_verdict=1
	cat check.out check.err
	[ "$cluster_verdict" -eq 0 ] && [ "$(grep -cw valid check.out)" -eq 7 ] && ! grep "last reads failed" check.err
}

# figure NAME: of the gateway, now.
figure() {
	ddb-route status --tsv | awk -F '\t' -v name="$1" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		{ print $column[name] }'
}

# What the list names; one that ends in "/" stands for all that begin so.
metadata_list() {
	sed -n 's/^ *MetaKey{"\([^"]*\)".*/\1/p' "$top/libshared/proto/meta_list.hpp"
}

# Of names of keys, one a line, those that it does not have.
metadata_unlisted() {
	metadata_list >"$trash/metadata_list" && awk '
		NR == FNR { name[$0]; next }
		{
			for (one in name)
				if ($0 == one || (one ~ /\/$/ && index($0, one) == 1) || (/\/$/ && index(one, $0) == 1)) next
			print
		}' "$trash/metadata_list" -
}

cluster_unlisted_keys() {
	ddb-oracle get "" --prefix --no-header --tsv >"$trash/metadata" && cut -f 1 "$trash/metadata" | sed 's|^database/[0-9]*/||' | metadata_unlisted
}
