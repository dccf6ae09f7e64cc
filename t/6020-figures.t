#!/bin/sh
# What nodes measure of their ranges: ddb-split hot, top and heatmap.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# column FILE NAME: its values.
column() {
	awk -F '\t' -v wanted="$2" 'NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next } { print $column[wanted] }' "$1"
}

test_set_up 'a cluster with two ranges' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT)" &&
	ddb-route -c "INSERT INTO item SELECT value, '\''item '\'' || value FROM generate_series(1, 1000)" &&
	ddb-split at item 500 >/dev/null
'

test_expect_success 'hot: nothing is, and that is a table without rows' '
	ddb-split hot --tsv >out 2>err && test "$(wc -l <out)" = 1 && test_cmp /dev/null err &&
	ddb-split hot --all --tsv >out && test "$(column out table | grep -c .)" -ge 1 && test "$(column out id | wc -l)" = 2 &&
	test "$(column out start | tr "\n" " ")" = " 500 "
'

test_expect_success 'hot: names the range that is asked too often, by what, and for how long' '
	ddb-oracle put config/split_requests 20 &&
	echo "SELECT name FROM item WHERE id = 700;" >read.sql && test_start reader ddb-bench sql -c 4 --pause 20ms -d 10m read.sql && test_start recorder ddb-split hot --all --every 1s --tsv &&
	is_hot() { ddb-split hot --tsv >out && test "$(column out start)" = 500 && column out above | grep -q requests && test "$(column out seconds)" -ge 20; } &&
	test_within 60 is_hot && cat out &&
	awk -F "\t" "NR == 1 { for (i = 1; i <= NF; i++) c[\$i] = i; next } { exit !(\$c[\"requests/s\"] > 20 && \$c[\"rows/s\"] > 20 && \$c[\"cpu\"] > 0 && \$c[\"out/s\"] > 100) }" out
'

test_expect_success 'top: one table in a pipe, the hottest range first' '
	ddb-split top --tsv >out && test "$(column out start | head -n 1)" = 500 && ddb-split top | head -n 1 | grep -q "requests/s"
'

test_expect_success 'top: a screen on a terminal, until q; what users write stays text' '
	ddb-route -c "CREATE TABLE \"$(printf "\033[31mred<b>")\" (id INTEGER PRIMARY KEY); INSERT INTO \"$(printf "\033[31mred<b>")\" VALUES (1), (2)" &&
	ddb-split at --key "$(ddb-split where "$(printf "\033[31mred<b>")" 2 --json | sed "s/.*\"key\":\"\([0-9a-f]*\)\".*/\1/")" >/dev/null &&
	{ test_within 30 grep -qsF "red<b>" screen || :; printf q; } | TERM=xterm script -qec "stty rows 40 cols 200; ddb-split top" /dev/null >screen &&
	grep -q "disk used" screen && grep -q "item *500" screen && grep -qF "x1b[31mred<b>" screen && ! grep -qF "$(printf "\033[31m")" screen &&
	tail -c 20 screen | grep -qF "$(printf "\033[?1049l")"
'

test_expect_success 'heatmap: a picture of what hot has written' '
	test_within 30 grep -qF "red<b>" recorder.out && { test_stop reader; test_stop recorder; cp recorder.out heat; } &&
	test "$(column heat time | sort -u | wc -l)" -ge 3 &&
	ddb-split heatmap heat >map.svg && grep -q "^<svg " map.svg && grep -q "Requests per second" map.svg && grep -q "item 500" map.svg &&
	grep -qF "red&lt;b&gt;" map.svg && ! grep -qF "$(printf "\033")" map.svg &&
	{ ! command -v xmllint || xmllint --noout map.svg; } &&
	ddb-split heatmap --of size - <heat | grep -q "Bytes stored"
'

test_expect_success 'heatmap: what is no such file is refused, and says how to make one' '
	test_expect_code 1 ddb-split heatmap nowhere 2>err && grep -q "cannot open nowhere" err &&
	ddb-split list >list && test_expect_code 65 ddb-split heatmap list 2>err && grep "no column named time" err | grep -q "hot --all" &&
	: >empty && test_expect_code 65 ddb-split heatmap empty 2>err &&
	{ head -n 1 heat; echo "what is this"; } >odd && test_expect_code 65 ddb-split heatmap odd 2>err && grep -q "line 2" err &&
	{ head -n 1 heat; sed -n "2s/^[^	]*/yesterday/p" heat; } >odd && test_expect_code 65 ddb-split heatmap odd 2>err &&
	test_expect_code 64 ddb-split heatmap --of weight heat 2>err
'

test_expect_success 'a node that is silent is named, and the others are told of all the same' '
	lists_all() { test_expect_code 69 ddb-split hot --all --tsv >out 2>err && test "$(column out id | wc -l)" -ge 3; } &&
	cluster_kill node-3 && test_within 30 lists_all && grep -q "$(cluster_port node-3)" err
'

test_expect_success 'a setting that is no number is told of, and its default counts' '
	ddb-oracle put --yes config/split_requests soon; ddb-split hot --tsv >out 2>err; grep -q "config/split_requests" err
'

test_done
