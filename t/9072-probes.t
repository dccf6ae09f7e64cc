#!/bin/sh
# OK means that it works: a sick disk or clock shows in ddb-status, the console, the metrics and /readyz. So does an abandoned backfill.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"
command -v curl >/dev/null || test_skip_all 'no curl: install curl'

# says_now [PATTERN...]: ddb-status has these problems and no others, besides that upkeep does not run.
says_now() {
	ddb-status check --disk 100 | grep -v 'nobody looks after' | tee said
	test "$(wc -l <said)" = $# || { sleep 1 && return 1; }
	for pattern; do grep -q -e "$pattern" said || return; done
}
says() {
	test_within 60 says_now "$@"
}
metrics_of() {
	echo "127.0.0.1:$(($(cluster_port "$1") + 10))"
}
# serves_now NAME PATH STATUS PATTERN
serves_now() {
	test "$(curl --silent --noproxy '*' --max-time 20 --output body --write-out '%{http_code}' "http://$(metrics_of "$1")$2")" = "$3" &&
		grep -e "$4" body || { sleep 1 && false; }
}
serves() {
	test_within 60 serves_now "$@"
}
# with_metrics NAME: restarts it by its own command line, and with its faults.
with_metrics() {
	name=$1 && process=/proc/$(cluster_pid "$1") && set -- &&
		{ tr '\0' '\n' <"$process/environ" | grep -E '^(LD_PRELOAD|DDB_FAULTS)=' && tr '\0' '\n' <"$process/cmdline"; } >words &&
		cluster_kill "$name" TERM || return
	while read -r word; do set -- "$@" "$word"; done <words
	env "$@" --metrics "$(metrics_of "$name")" >>"$cluster/$name/log" 2>&1 &
	echo $! >"$cluster/$name/pid"
	serves "$name" /readyz 200 '^ok$'
}

test_set_up 'a cluster' '
	cluster_up -F -m 1 -t 1 && with_metrics node-1 && with_metrics route-1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, n INT); INSERT INTO item SELECT value, value FROM generate_series(1, 2000)"
'

test_expect_success 'all processes are probed, and are well' '
	all_probed() { ddb-status summary >screen; grep "^gateways  *1" screen && ! grep ^unprobed screen; } &&
	says && test_within 30 all_probed
'

test_expect_success 'the hung disk of an idle node is named everywhere, and the gateway stays ready' '
	inject hung-disk node-1 && says "^WARNING: the disk of node 1 hangs: .* -- .*ddb-split drain 1" &&
	ddb-console --report >page && grep "the disk of node 1 hangs" page && grep "node 1<em>hung disk" page &&
	serves node-1 /metrics 200 "^ddb_fault{cause=\"hung_disk\".* 1" && serves node-1 /readyz 503 "^warning: the disk of this server hangs" &&
	serves route-1 /readyz 200 "^ok$" && heal && says && serves node-1 /readyz 200 "^ok$"
'

test_expect_success 'so is the slow disk of the only oracle, by the first check' '
	inject slow-disk oracle-1 1300 && ddb-status check | grep "the disk of .*oracle 1" && heal && says
'

test_expect_success 'a gateway with a false clock is named, and stays ready' '
	inject clock route-1 +2h && says "the clock of gateway .* is 2h00m ahead" &&
	serves route-1 /readyz 200 "^warning: the clock of this server is 2h00m ahead" && heal && says
'

test_expect_success 'a backfill whose worker has left is named, unless it is paused' '
	mkdir migrations && echo "CREATE INDEX by_n ON item (n);" >migrations/1_index.sql &&
	test_expect_code 75 ddb-migrate start --while "mkdir asked-once" migrations &&
	says "^WARNING: migration 1_index: its backfill has stopped -- ddb-migrate run" &&
	ddb-migrate pause && says && ddb-migrate resume && ddb-migrate run && says
'

test_expect_success 'a node that its disk has stopped is no broken link' '
	inject bad-disk node-2 && says "the disk of node 2 has failed" "node 2 (.*) is silent" &&
	serves route-1 /readyz 200 "^warning: the link between this server and 127.0.0.1:$(cluster_port node-2) is cut"
'

test_expect_success 'a gateway that reaches no node is not ready' '
	cluster_kill node-1 && cluster_kill node-3 && serves route-1 /readyz 503 "^it reaches no node"
'

test_done
