#!/bin/sh
# What the person on call sees of a cluster: ddb-status events. Watching writes nothing.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

sql() {
	ddb-route --no-header -c "$1"
}
# listed PATTERN: ddb-status events has such a row, whoever is silent.
listed() {
	ddb-status events --tsv >events 2>events.err
	grep -E -e "$1" events
}
# open NAME STATEMENTS: a client of the gateway that runs them, and stays.
open() {
	mkfifo "$1.in" && test_start "$1" sh -c 'exec ddb-route -r "$DDB_RPC" -U "$1" 0<>"$1.in"' sh "$1" && printf '%s;\n' "$2" >"$1.in"
}
# The oracle's last change of the metadata.
revision() {
	ddb-oracle status --tsv | awk -F '\t' '$3 == "leader" { print $7 }'
}

test_expect_success 'a cluster lists how it began' '
	cluster_up -m 1 && sql "CREATE TABLE \"<script>\" (id INTEGER PRIMARY KEY, text TEXT); INSERT INTO \"<script>\" VALUES (1, 1), (2, 2);
		CREATE TABLE big AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 8000) SELECT i, randomblob(1000) FROM n" &&
	ddb-split at big 4000 && test_within 30 listed "	split_off	" && ddb-status events >events &&
	test "$(head -n 1 events)" = "time	level	source	event	done	total	text" &&
	test "$(grep -c "	info	[a-z]* [1-3]	started	" events)" = 4 && sed 1d events | cut -f 1 | sort -c
'

test_expect_success 'sessions and top write nothing, and ask through the oracle only a gateway whose port they do not know' '
	open ada "BEGIN; UPDATE \"<script>\" SET text = \"id\" || '\''<img src=x>'\'' WHERE id = 1" && test_within 30 eval "ddb-route sessions | grep \"idle in.*UPDATE\"" &&
	open bob "BEGIN; UPDATE \"<script>\" SET text = 3 WHERE id = 1" && test_within 30 eval "ddb-route sessions | grep \"row of <script>: 1\"" &&
	before=$(revision) && ddb-route sessions && ddb-route top | grep UPDATE && ddb-status events && test "$(revision)" = "$before" &&
	ddb-oracle del --prefix activity/at/ && ddb-route sessions | grep ada && ddb-oracle get activity/asked &&
	test_within 30 eval "ddb-oracle get --prefix activity/at/ | grep 127.0.0.1"
'

test_expect_success 'a killed node is one event, and is named as not asked' '
	test_stop bob KILL; test_stop ada KILL; cluster_kill node-3 && test_within 30 listed "	warning	nodes 1,2	peer_silent	.*node 3 is silent" &&
	test_expect_code 69 ddb-status events && grep "node 3 (127.0.0.1:$(cluster_port node-3)) is silent" events.err
'

test_expect_success 'events survive a restart of everything, which tells a kill from a stop' '
	cluster_down && cluster_up && listed "node 3 is silent" && grep "	node 3	started	.*after a kill" events &&
	test "$(grep -c "after a kill" events)" = 1 && grep "	oracle 1	stopping	" events &&
	ddb-status events --since 1ms >events && ! grep started events
'

test_expect_success 'work under way: a backup, a feed, a migration, a drain' '
	test_start backup ddb-backup full --rate 1 backups && test_within 30 listed "^now	work	.*	backup	[01]	2	full backup to backups: " &&
	ddb-changes --table big --cursor kafka.cursor --once && listed "	feed	.*kafka.cursor is .* behind" &&
	mkdir migrations && echo "ALTER TABLE big ADD COLUMN n INT;" >migrations/0001-n.sql && ddb-migrate start &&
	listed "	migration	.*migration 0001-n is open" && ddb-migrate finish && listed "	migration_done	" &&
	{ ddb-split drain --partly --wait 1s 3; listed "	drain	0	2	drain of node 3: 0 of 2 ranges"; } && ddb-split undrain 3 &&
	wait "$(cat backup.pid)" && rm backup.pid && listed "	backup	.*the last backup" && ! grep -E "^now.*	(backup|migration|drain)	" events
'

test_done
