#!/bin/sh
# Replicas stand as far apart as the nodes' labels allow.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# zone_of NODE
zone_of() {
	ddb-oracle stores --tsv | awk -F '\t' -v node="$1" 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } $column["node"] == node { print $column["locality"] }'
}
# Each range has replicas in three zones.
zones_apart() {
	ddb-split list --tsv | awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } { print $column["replicas"] }' >replicas && cat replicas &&
		while read -r nodes; do
			for node in $(echo "$nodes" | tr , ' '); do zone_of "$node"; done | sort -u | grep -c region >zones && test "$(cat zones)" = 3 || return
		done <replicas
}

test_set_up 'a cluster, and six more nodes in three zones' '
	cluster_up -m 1 && ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t SELECT value FROM generate_series(1, 1000)" && ddb-split even t 4 &&
	for node in 4 5 6 7 8 9; do
		zone=$(echo "$node" | tr 456789 aabbcc) && mkdir "node-$node" &&
		test_start "node-$node" ddb-node serve --data "node-$node/data" --listen 127.0.0.1:0 --locality "region=eu,zone=$zone" --log "node-$node/log" || return
	done &&
	test_within 30 sh -c "ddb-oracle stores | grep -c region=eu,zone | grep -qx 6" &&
	for node in 4 5 6 7 8 9; do test_within 60 grep "of cluster .* serves" "node-$node/log" || return; done && cluster_report ddb-node status
'

test_expect_success 'what leaves a node goes where no other replica stands' '
	for node in 1 2 3; do ddb-split drain "$node" || return; done &&
	test_within 60 zones_apart
'

test_done
