#!/bin/sh
# Replicas change places, nodes come and go, under a load that checks what it is told; the tool is killed on its way.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# column NAME [RANGE]: of ddb-split list, of one range or all.
column() {
	ddb-split list --tsv 2>/dev/null | awk -F '\t' -v wanted="$1" -v range="${2-}" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		range == "" || $column["id"] == range { print $column[wanted] }'
}
# Nodes of a range, sorted.
nodes() {
	column replicas "$1" | tr , '\n' | sort -n | paste -sd , -
}
# Whether a node's store has no replica left at all.
is_empty() {
	ddb-node status --tsv 2>/dev/null | awk -F '\t' -v port="$(cluster_port "$1")" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		$column["address"] ~ ":" port "$" { found = 1 }
		END { exit found }'
}

test_set_up 'three nodes, a table in three ranges, and a fourth node that comes later' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT)" &&
	ddb-route -c "INSERT INTO item SELECT value, '\''item '\'' || value FROM generate_series(1, 3000)" &&
	ddb-split at item 1000 2000 >/dev/null && test "$(column id | sort -n | paste -sd " " -)" = "1 2 3" &&
	cluster_up -n 4 && is_empty node-4
'

test_expect_success 'move: one replica goes, its node keeps nothing of the range' '
	ddb-split move 1 1 4 >out && test "$(tail -n 1 out | cut -f 1-2)" = "1	2,3,4" && test "$(nodes 1)" = 2,3,4 &&
	ddb-split move 1 1 4 >out && test "$(tail -n 1 out | cut -f 1-2)" = "1	2,3,4" &&
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM item")" = "3000	4501500"
'

test_expect_success 'lead: who is asked to leads' '
	for node in 4 3 2; do ddb-split lead 1 $node >out && test "$(tail -n 1 out | cut -f 3)" = $node || return 1; done
'

test_expect_success 'what is refused, in one line' '
	one_line() { test "$(wc -l <err)" = 1 && grep "$1" err; }
	test_expect_code 1 ddb-split move 99 1 2 2>err && one_line "range 99" &&
	test_expect_code 1 ddb-split move 1 2 99 2>err && one_line "no node 99" &&
	test_expect_code 77 ddb-split move 1 2 3 2>err && one_line "node 3 has a replica of range 1 already" &&
	test_expect_code 77 ddb-split move 2 4 4 2>err && one_line "node 4 has no replica of range 2" &&
	test_expect_code 77 ddb-split lead 2 4 2>err && one_line "node 4 has no replica" &&
	test_expect_code 64 ddb-split replicas 1 0 2>err && test_expect_code 64 ddb-split replicas 1 8 2>err &&
	test_expect_code 77 ddb-split replicas 1 7 2>err && one_line "no node can take 4 more replicas" &&
	test_expect_code 64 ddb-split move 1 2 2>err
'

test_expect_success 'replicas: from three to one, to four, and back' '
	ddb-split replicas 3 1 >out && test "$(column replicas 3 | tr , "\n" | wc -l)" = 1 &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM item WHERE id > 2000")" = 1000 &&
	ddb-split replicas 3 4 >out && test "$(nodes 3)" = 1,2,3,4 &&
	ddb-split replicas 3 3 >out && test "$(column replicas 3 | tr , "\n" | wc -l)" = 3
'

# Every replica that began on node 1, 2 and 3 is moved on to the next of the four, once around.
around() {
	for range in $(column id); do
		for from in 1 2 3 4; do
			members=,$(nodes "$range"),
			case $members in *,$from,*) ;; *) continue ;; esac
			for to in 2 3 4 1; do
				case $members in *,$to,*) continue ;; esac
				ddb-split move "$range" "$from" "$to" || return
				break
			done
		done
	done
}

test_expect_success 'every replica moves under load, and no answer is wrong' '
	cluster_check_start --timeout 8s && around && cluster_check_verdict
'

# shellcheck disable=SC2046  # words on purpose
test_expect_success 'killed at any moment, the tool goes on when it is run again' '
	set -- $(nodes 2 | tr , " ") && from=$1 && to=$((10 - $1 - $2 - $3)) &&
	for pause in 0.05 0.15 0.3 0.5; do
		ddb-split move 2 "$from" "$to" >/dev/null 2>&1 & echo $! >mover.pid
		sleep "$pause"; kill -KILL "$(cat mover.pid)" 2>/dev/null; wait; rm -f mover.pid
		ddb-split move 2 "$from" "$to" >out || return 1
		case ,$(nodes 2), in *,$from,*) return 1 ;; *,$to,*) ;; *) return 1 ;; esac
		next=$from from=$to to=$next
	done
'

test_expect_success 'drain empties a node, which can be stopped then; undrain lets it have something again' '
	ddb-split drain 4 >out && cat out && test_within 20 is_empty node-4 &&
	test_expect_code 77 ddb-split move 1 1 4 2>err && grep "node 4 is drained" err &&
	cluster_kill node-4 TERM && test "$(ddb-route --no-header -c "SELECT count(*) FROM item")" = 3000 &&
	cluster_up && ddb-split undrain 4 && test_within 20 ddb-split move 1 1 4
'

test_expect_success 'a node whose directory is lost comes back as another one, and takes its place' '
	ddb-split drain 4 >out && ddb-split undrain 4 &&
	cluster_kill node-2 && rm -rf "$cluster/node-2/data" && cluster_up && ddb-oracle stores --tsv >stores && cat stores &&
	ddb-split drain 2 >out && cat out && for range in 1 2 3; do case ,$(nodes $range), in *,2,*) return 1 ;; esac; done &&
	test "$(ddb-route --no-header -c "SELECT count(*), sum(id) FROM item")" = "3000	4501500" || return
	ddb-split check >checked; cat checked && test "$(cut -f 2 checked | sort -u | paste -sd " " -)" = "ok state"
'

test_done
