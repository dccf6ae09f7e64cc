# Lasting faults in "$cluster", by ddb-chaos. After cluster.sh. Disks and clocks need `cluster_up -F`, and links `cluster_up -N`.
#
#   faults_can_cut                       links can be cut here, else $faults_need says why not; the namespaces then go when the test ends
#   inject KIND MEMBER [PEER] [AMOUNT]   see ddb-chaos(1)
#   heal [MEMBER]
#   oracle_leader                        the name of the oracle that leads; waits for an election
# shellcheck shell=sh

faults_need='cutting links takes root, iproute2 and nftables'

faults_can_cut() {
	unshare --net nft add table test 2>/dev/null && ip netns add "ddb-test-$$" 2>/dev/null && ip netns del "ddb-test-$$" &&
		trap faults_cleanup EXIT
}

faults_cleanup() {
	faults_status=$?
	test_end_processes
	[ ! -s "$cluster/namespaces" ] || cluster_down
	(exit "$faults_status")
	test_cleanup
}

inject() {
	ddb-chaos inject "$cluster" "$@"
}

heal() {
	ddb-chaos heal "$cluster" "$@"
}

oracle_leader_now() {
	ddb-oracle status --tsv 2>/dev/null | awk -F '\t' -v base="$cluster_base" '
		$3 == "leader" { leaders++; sub(/.*:/, "", $2); number = $2 - base }
		END { if (leaders != 1) exit 1; print "oracle-" number }'
}

oracle_leader() {
	test_within 30 oracle_leader_now
}
