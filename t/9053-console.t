#!/bin/sh
# What the person on call sees of a cluster: ddb-status events, and ddb-console in a browser. Watching writes nothing.
test_seconds=600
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
# console_up [option...]: sets $url.
console_up() {
	test_start console ddb-console --listen 127.0.0.1:0 --every 1s --disk 100 "$@" && test_within 30 grep -q event=serving console.err &&
		url=$(sed -n 's/.*event=serving url=//p' console.err)
}
# answers STATUS [curl's option...]: what the console has sent is in "page".
answers() {
	answers_status=$1
	shift
	test "$(curl --silent --noproxy '*' --output page --write-out '%{http_code}' "$@")" = "$answers_status"
}
shows() {
	answers 200 "$url" && grep -q -e "$1" page
}
# It may take several tries, because the cluster also writes by itself, such as statistics.
watching_writes_nothing() {
	before=$(revision) && ddb-route sessions && ddb-route top | grep UPDATE && ddb-status events && shows "blocks 1 other" &&
		ddb-console --report >report && test "$(revision)" = "$before"
}
# browse URL: the document as Chromium has built it.
browse() {
	[ "$(id -u)" != 0 ] || set -- --no-sandbox "$@"
	HOME=$trash chromium --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update \
		--disable-sync --no-proxy-server --user-data-dir="$trash/browser" --dump-dom "$@" 2>browser.err
}

command -v curl >/dev/null || test_skip_all 'curl is missing'

test_set_up 'a cluster' 'cluster_up -m 1'

test_expect_success 'a cluster lists how it began' '
	sql "CREATE TABLE \"<script>\" (id INTEGER PRIMARY KEY, text TEXT); INSERT INTO \"<script>\" VALUES (1, 1), (2, 2);
		CREATE TABLE big AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 8000) SELECT i, randomblob(1000) FROM n" &&
	ddb-split at big 4000 && test_within 30 listed "	split_off	" && cluster_report ddb-status events >events &&
	test "$(head -n 1 events)" = "time	level	source	event	done	total	text" &&
	test "$(grep -c "	info	[a-z]* [1-3]	started	" events)" = 4 && sed 1d events | cut -f 1 | sort -c
'

test_expect_success 'the console serves this machine, and no other web page' '
	console_up --backups backups && test_within 30 shows "<h1>WORKS, but 1 thing" && grep "<kbd>ddb-split auto</kbd>" page &&
	grep "http-equiv=.refresh. content=.1" page && answers 200 "${url}paused" && ! grep http-equiv=.refresh page &&
	answers 403 --header "Host: example.org" "$url" && answers 403 --header "Origin: http://example.org" "$url" &&
	answers 405 --request DELETE "$url" && answers 404 "${url}etc" &&
	test_expect_code 77 ddb-console --listen 0.0.0.0:0 2>err && grep "without TLS" err && test_expect_code 64 ddb-console --every 0
'

test_expect_success 'sessions, top and the console write nothing; a gateway without a port is asked through the oracle' '
	open ada "BEGIN; UPDATE \"<script>\" SET text = \"id\" || '\''<img src=x>'\'' WHERE id = 1" && test_within 30 eval "ddb-route sessions | grep \"idle in.*UPDATE\"" &&
	open bob "BEGIN; UPDATE \"<script>\" SET text = 3 WHERE id = 1" && test_within 30 eval "ddb-route sessions | grep \"row of <script>: 1\"" &&
	test_within 30 watching_writes_nothing &&
	ddb-oracle del --prefix activity/at/ && cluster_report ddb-route sessions | grep ada && ddb-oracle get activity/asked &&
	test_within 30 eval "ddb-oracle get --prefix activity/at/ | grep 127.0.0.1"
'

test_expect_success 'a killed node is one event, and is named as not asked' '
	cluster_kill node-3 && test_within 30 listed "	warning	nodes 1,2	peer_silent	.*node 3 is silent" &&
	test_expect_code 69 ddb-status events && grep "node 3 (127.0.0.1:$(cluster_port node-3)) is silent" events.err
'

if command -v chromium >/dev/null; then
	test_expect_success 'a browser shows the killed node, the blocked session with its remedy, and the table <script> as text' '
		ada=$(cluster_report ddb-route sessions | awk -F "\t" "\$7 == \"ada\" { print \$1 }") && test_within 30 shows "node bad" &&
		test_within 30 shows "has blocked" && browse "$url" >dom &&
		grep "<b>node 3 (127.0.0.1:$(cluster_port node-3)) is silent.*<kbd>ddb-split drain 3</kbd>" dom && grep "class=.node bad. id=.node-3" dom &&
		grep "<b>session $ada (ada, idle in transaction) has blocked 1 other.*<kbd>ddb-route end $ada</kbd>" dom &&
		grep "└ .*>bob<.* for row of &lt;script&gt;: 1" dom && grep "&lt;img src=x&gt;" dom && grep "<td class=.w.>&lt;script&gt;</td>" dom &&
		! grep -iE "<(script|img)" dom
	'
else
	test_skip 'a browser shows the page' 'chromium is missing'
fi

test_expect_success 'the report has no values, and its heat map names tables' '
	test_within 60 eval "ddb-console --report >mailed && grep -q \"for row of\" mailed && grep -q class=.keys mailed" &&
	grep "for row of &lt;script&gt;</b>.*SET text = [$]1 WHERE id = [$]2" mailed &&
	! grep -E "img src|&gt;: 1|big 4000" mailed && grep "class=.keys.><span[^>]*>[^<]*\(&lt;script&gt;\|big\)" mailed
'

test_expect_success 'the report is one file with all sections, also without a quorum and without a cluster' '
	for id in health throughput nodes sessions statements heat space restore events; do grep -q "<section id=.$id" report || return; done &&
	! grep -iE "<(script|img|a )|refresh" report && grep -c "&lt;script&gt;" report &&
	! test_stop bob KILL && ! test_stop ada KILL && cluster_kill node-2 && test_within 60 shows "<h1>FAILS" &&
	grep "no quorum.*<kbd>ddb-split recover-quorum</kbd>" page && grep "&lt;script&gt;, big" page &&
	cluster_down && ddb-console --report >report && grep "<h1>FAILS.*no oracle answers" report
'

test_expect_success 'events survive a restart of everything, which tells a kill from a stop' '
	cluster_up && cluster_report ddb-status events --tsv >events && grep "node 3 is silent" events && grep "	node 3	started	.*after a kill" events &&
	test "$(grep -c "after a kill" events)" = 2 && grep "	oracle 1	stopping	" events &&
	cluster_report ddb-status events --since 1ms >events && ! grep started events
'

test_expect_success 'work under way: a backup, a feed, a migration, a drain' '
	test_start backup ddb-backup full --rate 1 backups && test_within 30 listed "^now	work	.*	backup	[01]	2	full backup to backups: " &&
	ddb-changes --table big --cursor kafka.cursor --once && test_within 30 listed "	feed	.*kafka.cursor is .* behind" &&
	mkdir migrations && echo "ALTER TABLE big ADD COLUMN n INT;" >migrations/0001-n.sql && ddb-migrate start &&
	test_within 30 listed "	migration	.*migration 0001-n is open" && ddb-migrate finish && test_within 30 listed "	migration_done	" &&
	{ ddb-split drain --partly --wait 1s 3; test_within 30 listed "	drain	0	2	drain of node 3: 0 of 2 ranges"; } && ddb-split undrain 3 &&
	wait "$(cat backup.pid)" && rm backup.pid && test_within 30 listed "	backup	.*the last backup" && ! grep -E "^now.*	(backup|migration|drain)	" events
'

test_expect_success 'the console has found the cluster again, and shows its load and what can be restored' '
	ddb-backup incr backups && sql "DROP TABLE \"<script>\"" && ddb-backup incr backups && ddb-console --report --backups backups >report &&
	grep "drop table <b>&lt;script&gt;</b>.*<kbd>ddb-backup restore backups --to [0-9]* -t .&lt;script&gt;. --exact</kbd>" report &&
	test_within 60 shows "class=.line fill. d=.M" && grep "class=.h[1-8]. d=.M" page && test_within 30 shows "3 of 3</b>nodes up" && test_stop console
'

test_expect_success 'with keys it takes TLS, and a superuser or a certificate that runs the cluster' '
	sql "CREATE ROLE boss LOGIN SUPERUSER PASSWORD '\''sesame'\''; CREATE ROLE clerk LOGIN PASSWORD '\''pencil'\''" && cluster_down &&
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 && ddb-keys -d keys gateway console 127.0.0.1 &&
	ddb-keys -d keys operator anna && ddb-keys -d keys user clerk && export DDB_CERTS="$trash/keys/all" CURL_CA_BUNDLE=keys/ca.crt && cluster_up &&
	console_up --certs keys/console && answers 403 "http${url#https}" && answers 401 "$url" && answers 401 --user boss:wrong "$url" &&
	answers 401 --user clerk:pencil "$url" && grep "for superusers" page && answers 401 --cert keys/clerk.crt --key keys/clerk.key "$url" &&
	answers 200 --cert keys/anna.crt --key keys/anna.key "$url" && kill -HUP "$(cat console.pid)" &&
	shows_all() {
		answers 200 --user boss:sesame "$url" && grep "<td class=..>oracle 1</td>" page && ! grep -e "not asked" -e "lack the gateways" page
	} && test_within 30 shows_all &&
	test_within 30 grep "read its keys anew" console.err && test_stop console && grep "event=log_in_refused role=boss" console.err
'

test_done
