#!/bin/sh
# A bad night: at each step ddb-status says what is wrong and what helps, and in the morning the logs tell what happened.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

disk=$cluster/node-3/data
mkdir -p "$disk"
mount -t tmpfs -o size=400m none "$disk" 2>/dev/null && small_disk=yes || small_disk=
trap 'test_status=$?; test_end_processes; [ -z "$small_disk" ] || umount --lazy "$disk"; (exit $test_status); test_cleanup' EXIT

# says_now STATUS PATTERN [OPTION...]: the disk of this machine may be as full as it likes.
says_now() {
	says_status=$1 says_pattern=$2
	shift 2
	ddb-status check --disk 100 "$@" >said
	[ $? = "$says_status" ] && grep -e "$says_pattern" said || { cat said && false; }
}
# On a busy machine any server may be silent for a moment, and ddb-status rightly says so.
says() {
	test_within 30 says_now "$@"
}
logged() { # NAME PATTERN
	grep -e "$2" "$cluster"/$1/log
}
lead_all() { # NODE
	for range in $(ddb-split list --tsv --no-header | cut -f 1); do ddb-split lead "$range" "$1" || return; done
}

test_set_up 'a cluster with keys and two ranges' '
	ddb-keys -d keys authority && ddb-keys -d keys -t 100 member all 127.0.0.1 && ddb-keys -d keys operator anna &&
	mkdir other && ddb-keys -d other authority && ddb-keys -d other operator eve &&
	export DDB_CERTS="$PWD/keys/all" && cluster_up -a && DDB_CERTS=$PWD/keys/anna &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY); INSERT INTO item VALUES (1), (200)" && ddb-split at item 100
'

test_expect_success 'all is well; the line of ddb-up serves as ~/.ddbrc' '
	says 0 "^OK: 3 oracles, 3 nodes, 2 ranges, 1 gateway$" && quiet=$(cluster_report ddb-status check --disk 100 --quiet) && test -z "$quiet" &&
	echo "$cluster_said" >.ddbrc && test_within 30 env -u DDB_ORACLE HOME="$PWD" ddb-status check --disk 100
'

shows_screen_and_tables() {
	ddb-status >tables && head -n 1 tables | grep -x Oracles && grep "^range  *leader  *term" tables &&
	ddb-oracle status | cut -f 1-3 >expected && sed -n 2,5p tables | cut -f 1-3 | test_cmp expected - &&
	ddb-status summary --disk 100 >screen && cat screen && grep "^WORKS, and nothing needs you" screen && grep "^  *2  127.0.0.1:$(cluster_port node-2) .*% .* ok$" screen &&
	grep "^keys  *the first ends in 99d" screen && grep "^backup  *none" screen && grep "^gateways  *1: " screen &&
	if command -v script >/dev/null; then
		script -qec "stty rows 12 cols 60; ddb-status --disk 100" /dev/null | tr -d "\r" >screen && cat screen &&
		grep "^WORKS" screen && test "$(wc -l <screen)" -le 11 && test "$(wc -L <screen)" -le 60
	fi
}
test_expect_success 'a terminal gets one screen, a pipe the tables' 'test_within 30 shows_screen_and_tables'

shows_versions() {
	version=$(ddb-status --version | head -n 1 | cut -d " " -f 2) && ddb-status summary --disk 100 >screen && grep "^versions  *$version on all" screen &&
	grep "^  *2  127.0.0.1:$(cluster_port node-2)  $version " screen && ddb-status versions --tsv --no-header >versions && cat versions &&
	test "$(grep -c "	$version\$" versions)" -eq 7 && test "$(cut -f 1 versions | uniq | paste -s -d " ")" = "oracle node gateway"
}
test_expect_success 'the versions of all programs' 'test_within 30 shows_versions'

test_expect_success 'old backups, keys that end, gateways that are missing; keys that do not count' '
	says 1 "^WARNING: no backup is recorded" --backup-age 1d &&
	ddb-oracle put --yes backup/last "$(($(date +%s) - 30 * 3600)) incr 8400000000" && says 1 "^WARNING: the last backup is 30h0[0-9]m old -- ddb-backup" &&
	says 0 ^OK --backup-age 2d && { ddb-status summary; true; } | grep "^backup  *30h0[0-9]m ago (incr, 8.4GB)" && ddb-oracle del --yes backup/last &&
	says 1 "the key of .* ends in 99d, and 6 more within 200 days" --key-days 200 && says 1 "\"topic\":\"gateway\"" --gateways 2 --json &&
	! grep "takes the certificate of" "$cluster"/*/log && says 3 "^UNKNOWN: " --certs other/eve
'

test_expect_success 'a node is killed: a warning, and the others tell who leads now' '
	test_within 30 lead_all 1 && cluster_kill node-1 && says 1 "^WARNING: node 1 (127.0.0.1:$(cluster_port node-1)) is silent.*2 of 2 ranges lack a replica.* -- .*add a node, and give this one up: ddb-split drain 1" &&
	test_expect_code 69 ddb-status && test_within 20 logged node-2 "Z warning event=peer_silent node=1$" && test_within 20 logged "node-[23]" "Z info event=elected predecessor=1 ranges="
'

test_expect_success 'another one: critical; status, error and log name the range, its table and the remedy' '
	cluster_kill node-2 && says 2 "^CRITICAL: 2 ranges (1, 2), with table item, have no quorum.* -- .*recover-quorum" && head -n 1 said | grep CRITICAL &&
	test_expect_code 69 ddb-route -c "SELECT * FROM item WHERE id = 200" 2>err && cat err &&
	grep "range 2, with rows of table item, has no leader that answers.*most of nodes 1, 2, 3 must run: see ddb-status.*recover-quorum" err &&
	test_within 30 logged node-3 "Z warning event=no_leader .*ranges="
'

test_expect_success 'they come back' '
	DDB_CERTS=$PWD/keys/all cluster_up -a && says 0 ^OK &&
	test_within 20 logged node-3 "event=peer_back node=1 after=.* restarted=yes" && test_within 20 logged node-3 "event=leader_again ranges="
'

# Each sync of node 1 takes a second and a half.
slow_disk=
if strace -o /dev/null -e inject=fdatasync:delay_enter=1 true 2>/dev/null && { [ "$(id -u)" = 0 ] || ! grep -qs '[1-3]' /proc/sys/kernel/yama/ptrace_scope; }; then
	slow_disk=yes
	test_expect_success 'a disk is slow: it is told once, and writes go on' '
		test_start brake strace -f -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_enter=1500000 -p "$(cluster_pid node-1)" &&
		test_within 10 grep -q attached brake.err && ddb-route -c "INSERT INTO item VALUES (2), (201)" &&
		test_within 20 logged node-1 "Z warning event=disk_slow write=[0-9]*m*s$" && ddb-route -c "DELETE FROM item WHERE id IN (2, 201)" &&
		{ test_stop brake; says 0 ^OK; }
	'
else
	test_skip 'a disk is slow' 'strace is missing, or may not attach'
fi

if [ -n "$small_disk" ]; then
	test_expect_success 'a disk fills up, and gets room' '
		head -c "$(($(df --output=avail --block-size=1M "$disk" | tail -n 1) - 20))M" /dev/zero >"$disk/filler" &&
		says 1 "^WARNING: the disk of node 3 is nearly full" && test_within 20 logged node-1 "event=peer_disk_low node=3" &&
		rm "$disk/filler" && says 0 ^OK && test_within 20 logged node-1 "event=peer_disk_ok node=3" &&
		logged node-3 "event=disk_[lowfu]* free=" && logged node-3 "event=disk_ok after="
	'
else
	test_skip 'a disk fills up' 'mounting a small file system takes root'
fi

test_expect_success 'most oracles are lost' '
	cluster_kill oracle-1 && says 1 "^WARNING: oracle 127.0.0.1:$(cluster_port oracle-1) is silent" &&
	cluster_kill oracle-2 && says 2 "^CRITICAL: 2 of 3 oracles are silent" && test_within 20 logged oracle-3 "event=peer_silent oracle=" &&
	test_within 40 logged node-3 "Z warning event=lease_lost" && DDB_CERTS=$PWD/keys/all cluster_up -a && test_within 30 logged node-3 "event=lease_renewed after="
'

if [ -n "$slow_disk" ]; then
	test_expect_success 'a minute later that disk counts as fast again' '
		test_within 90 logged node-1 "Z info event=disk_fast slow_writes=[1-9][0-9]* slowest=" &&
		grep -oE "event=(started|disk_slow|disk_fast)" "$cluster/node-1/log" | uniq -d >repeated && ! grep disk_slow repeated
	'
fi

test_expect_success 'a client that is refused again and again is counted; the whole night is short' '
	for _ in 1 2 3 4 5 6 7 8; do ! ddb-node status --certs other/eve "127.0.0.1:$(cluster_port node-3)" 2>/dev/null || return; done &&
	cluster_down && cat "$cluster/node-3/log" && logged node-3 "Z warning event=refused .* repeated=[0-9]* last=20.*Z$" &&
	test "$(wc -l <"$cluster/node-3/log")" -le 40 && logged node-3 "Z info event=stopped$" && logged auto-1 "Z info event=in_charge" &&
	! grep -vE "^[0-9-]{10}T[0-9:.]{12}Z (info|warning) event=[a-z_]+( [a-z_]+=([^ \"]+|\".*\"))*\$" "$cluster"/node-*/log "$cluster"/oracle-*/log "$cluster"/route-*/log &&
	logged route-1 "Z info event=started version=" && logged route-1 "Z info event=stopped$" &&
	says 2 "^CRITICAL: no oracle answers"
'

test_done
