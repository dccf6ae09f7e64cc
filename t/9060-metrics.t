#!/bin/sh
# Servers are restarted one by one under clients, with --metrics from then on: health checks, ddb-metrics(7), and Prometheus with our alerts.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || test_skip_all 'no psycopg2: install python3-psycopg2'
command -v curl >/dev/null || test_skip_all 'no curl: install curl'
command -v jq >/dev/null || test_skip_all 'no jq: install jq'

monitoring=$top/scripts/monitoring
servers='oracle-1 oracle-2 oracle-3 node-1 node-2 node-3 route-1 route-2'

metrics_of() {
	echo "127.0.0.1:$(($(cluster_port "$1") + 10))"
}
# get NAME PATH: fails unless the status is 200.
get() {
	curl --silent --noproxy '*' --max-time 20 --fail-with-body "http://$(metrics_of "$1")$2"
}
unready() {
	! get "$1" /readyz >reason && grep -q "$2" reason
}
# value NAME SERIES
value() {
	get "$1" /metrics | awk -v series="$2" '$1 == series { print $2 }'
}
has() {
	test "$(value "$1" "$2")" = "$3"
}

# restart NAME: by its own command line, with --metrics.
restart() {
	restarted=$1
	tr '\0' '\n' <"/proc/$(cluster_pid "$1")/cmdline" >words && cluster_kill "$1" TERM && set -- || return
	while read -r word; do set -- "$@" "$word"; done <words
	"$@" --metrics "$(metrics_of "$restarted")" >>"$cluster/$restarted/log" 2>&1 &
	echo $! >"$cluster/$restarted/pid"
	test_within 30 get "$restarted" /readyz
}
all_committed() {
	test "$(find rounds -type f | wc -l)" = 64 || test_gone "$(cat clients.pid)"
}
clients_go_on() {
	rm -f rounds/* && test_within 60 all_committed && cat clients.err && ! test_gone "$(cat clients.pid)"
}

test_set_up 'a cluster, and 64 clients that write' '
	cluster_up -g 2 && export PGPORT=$((cluster_base + 61)) && mkdir rounds &&
	answer "CREATE TABLE written (client int, n int, PRIMARY KEY (client, n)); CREATE TABLE counter (client int PRIMARY KEY, n int);
		INSERT INTO counter SELECT i, 0 FROM generate_series(0, 63) i" &&
	test_start clients /usr/bin/python3 "$top/t/monitoring/clients.py" 64 "$PGPORT,$((PGPORT + 1))" && clients_go_on
'

test_expect_success 'oracles and nodes restart, and no client hears an error' '
	for name in oracle-1 oracle-2 oracle-3 node-1 node-2 node-3; do restart $name && clients_go_on || return; done
'

test_expect_success 'gateways restart: clients connect to the other one, and each acknowledged row is there once' '
	restart route-1 && clients_go_on && restart route-2 && clients_go_on &&
	touch stop && wait "$(cat clients.pid)" && read -r rows reconnects <clients.out &&
	test "$reconnects" -ge 64 && test "$(answer "SELECT count(*) FROM written")" = "$rows"
'

test_expect_success 'health checks, and requests that are none' '
	for name in $servers; do test "$(get $name /healthz)" = ok && test "$(cluster_report get $name "/readyz?verbose")" = ok || return; done &&
	! get node-1 /other >body && grep /metrics body &&
	test "$(curl -s --noproxy "*" -o body -w "%{http_code}" -d x "http://$(metrics_of node-1)/metrics")" = 405 &&
	test_expect_code 2 psql -X -p "$(metrics_of node-1 | cut -d : -f 2)" -c "SELECT 1" && get node-1 /healthz
'

test_expect_success 'an address that is in use, or open to others without TLS, is refused' '
	test_expect_code 73 ddb-route --pg 127.0.0.1:0 --metrics "$(metrics_of node-1)" 2>err && grep "port is in use" err &&
	test_expect_code 77 ddb-route --pg 127.0.0.1:0 --metrics 0.0.0.0:0 2>err && grep "without TLS" err &&
	test_expect_code 64 ddb-route --metrics 127.0.0.1:0 -c "SELECT 1"
'

test_expect_success 'with keys the metrics are served by TLS, without a certificate of the client, and tell when the keys expire' '
	ddb-keys -d keys authority && ddb-keys -d keys gateway gate 127.0.0.1 && secure=127.0.0.1:$((cluster_base + 59)) &&
	test_start secure ddb-route --certs keys/gate --pg 127.0.0.1:0 --metrics "$secure" &&
	test_within 30 curl -s --noproxy "*" --fail --cacert keys/ca.crt -o body "https://$secure/metrics" && test_stop secure &&
	ends=$(date -d "$(openssl x509 -in keys/gate.crt -noout -enddate | cut -d = -f 2)" +%s) &&
	grep -x "ddb_certificate_expiry_timestamp_seconds $ends" body
'

# listed HEADING...: names and types in these sections of the page.
listed() {
	for heading in 'Every server' "$@"; do
		awk -v heading=".Ss $heading" '/^[.]S[hs] / { on = $0 == heading } on && $1 $2 == ".ItSy" { sub(":", "", $5); print $3, $5 }' "$top/man/ddb-metrics.7"
	done | sort
}
served() {
	get "$1" /metrics | awk '$2 == "TYPE" { print $3, $4 }' | sort
}

test_expect_success 'the page lists what the programs serve' '
	listed "Nodes and oracles" "Nodes and gateways" Nodes >page && served node-1 | test_cmp page - &&
	listed "Nodes and oracles" Oracles >page && served oracle-1 | test_cmp page - &&
	listed "Nodes and gateways" Gateways >page && served route-1 | test_cmp page -
'

test_expect_success 'rules and dashboard use only these, and the page names every alert' '
	listed "Nodes and oracles" "Nodes and gateways" Nodes Oracles Gateways | cut -d " " -f 1 >known &&
	cat "$monitoring"/* | grep -oE "\\<(ddb|process)_[a-z_]+" | sed -E "s/_(bucket|count|sum)\$//" | sort -u | comm -13 known - >unknown &&
	test_cmp /dev/null unknown &&
	sed -n "s/.*- alert: //p" "$monitoring/alerts.yml" | sort >alerts &&
	sed -n "s/^[.]It \\(Ddb[A-Za-z]*\\)\$/\\1/p" "$top/man/ddb-metrics.7" | sort | test_cmp alerts -
'

# sum KIND SERIES: over three servers.
sum() {
	for i in 1 2 3; do value "$1-$i" "$2"; done | awk '{ sum += $1 } END { print sum + 0 }'
}

test_expect_success 'statements and requests are counted by their kind' '
	deletes="ddb_statement_duration_seconds_count{kind=\"delete\"}" commits="ddb_request_duration_seconds_count{kind=\"commit\"}" &&
	has route-1 "$deletes" 0 && before=$(sum node "$commits") &&
	answer "DELETE FROM counter WHERE client = 0" && ddb-route -r "127.0.0.1:$(cluster_port route-1)" -c "DELETE FROM counter WHERE client = 1" &&
	has route-1 "$deletes" 2 && test "$(sum node "$commits")" -ge $((before + 2)) &&
	! answer "INSERT INTO counter VALUES (2, 0)" && has route-1 "ddb_statement_errors_total{class=\"23\"}" 1 &&
	test "$(sum oracle "ddb_request_duration_seconds_count{kind=\"timestamp\"}")" -gt 0 &&
	test "$(sum node ddb_log_sync_duration_seconds_count)" -gt 0 && test_within 30 eval "sum oracle ddb_oracle_leading | grep -x 1"
'

test_expect_success 'every oracle tells the time of the last backup' '
	has oracle-1 ddb_backup_last_timestamp_seconds 0 && ddb-oracle put --yes backup/last "$(date +%s) full 1000" &&
	at=$(ddb-oracle get --no-header --tsv backup/last | cut -f 2 | cut -d " " -f 1) &&
	for i in 1 2 3; do test_within 30 has oracle-$i ddb_backup_last_timestamp_seconds "$at" || return; done
'

# rule_tests UNIT: of the lines of t/monitoring/alerts.txt whose time is in this unit, m or h. Rules are evaluated once in each.
rule_tests() {
	printf 'rule_files: [%s]\nevaluation_interval: 1%s\ntests:\n' "$monitoring/alerts.yml" "$1"
	awk -F ' [|] ' -v unit="$1" '!/^#/ && $2 ~ unit {
		for (fires = 0; fires <= 1; fires++) {
			printf "- interval: 1%s\n  input_series:\n  - {series: \047%s\047, values: \047%s\047}\n", unit, $3, $(4 + fires)
			for (i = split($6, others, "; "); i > 0; i--) {
				at = index(others[i], " ")
				printf "  - {series: \047%s\047, values: \047%s\047}\n", substr(others[i], 1, at - 1), substr(others[i], at + 1)
			}
			printf "  promql_expr_test:\n  - eval_time: %s\n    exp_samples: [%s]\n", $2, fires ? "{labels: \047{}\047, value: 1}" : ""
			printf "    expr: count(ALERTS{alertname=\"%s\", alertstate=\"firing\"})\n", $1
		}
	}' "$top/t/monitoring/alerts.txt"
}
query() {
	promtool query instant "http://127.0.0.1:$cluster_base" "$1" >result && grep -q '=>' result
}
fires() {
	query "ALERTS{alertname=\"$1\", alertstate=\"firing\"}"
}
ask() { # PATH CURL-OPTION...
	ask_path=$1 && shift && curl --silent --noproxy '*' --fail-with-body --get "$@" "http://127.0.0.1:$cluster_base/api/v1/$ask_path" >result
}
# shows API EXPRESSION LEGEND: it has a number, and the labels of its legend. Some have none in an idle cluster.
shows() {
	ask "$1" --data-urlencode "query=$2" -d "start=$(($(date +%s) - 60))" -d "end=$(date +%s)" -d step=1 &&
		jq -e --arg legend "$3" '.data.result | any((.values // [.value] | any(.[1] != "NaN")) and
			[$legend | scan("[{]{2}([a-z]+)")[]] - (.metric | keys) == [])' result || { answer "SELECT count(*) FROM counter" && false; }
}
# The queries of the dashboard as Grafana sends them, for the cluster that its variable finds.
panels() {
	jq -r '.templating.list[] | select(.name == "job").query | capture("^label_values[(](?<of>.+), job[)]$").of' "$monitoring/dashboard.json" >series &&
		ask label/job/values --data-urlencode "match[]=$(cat series)" &&
		jq -r --arg job "$(jq -r '.data[]' result)" '.panels[].targets[] |
			[if .instant then "query" else "query_range" end, (.expr | gsub("[$]job"; $job) | gsub("[$]__rate_interval"; "1m")), .legendFormat] | @tsv' \
			"$monitoring/dashboard.json"
}

# Provisioning fills in no "__inputs", so the data source is a variable, which begins as the first Prometheus.
has_one_source() {
	jq -e '(has("__inputs") | not) and (.templating.list[0] | [.name, .type, .query]) == ["source", "datasource", "prometheus"] and
		all(.panels[], .templating.list[1:][]; .datasource == {type: "prometheus", uid: "${source}"})' "$monitoring/dashboard.json"
}
has_places() {
	jq -e '[.panels[] | .id, (.gridPos | range(.x; .x + .w) as $x | range(.y; .y + .h) | [$x, .])] | length == (unique | length)' "$monitoring/dashboard.json"
}

test_expect_success 'the dashboard names no data source of its own, and each panel has an id and a place' '
	has_one_source && has_places
'

if command -v prometheus >/dev/null && command -v promtool >/dev/null; then
	test_expect_success 'promtool accepts the metrics, and each rule fires when it should, and not before' '
		for name in node-1 oracle-1 route-1; do get $name /metrics | promtool check metrics || return; done &&
		grep -o "^Ddb[A-Za-z]*" "$top/t/monitoring/alerts.txt" | sort | test_cmp alerts - &&
		rule_tests m >minutes.yml && rule_tests h >hours.yml && promtool test rules minutes.yml hours.yml
	'

	# Without the minutes that a rule waits before it fires.
	test_expect_success 'Prometheus scrapes all servers, each panel has data, and no alert is critical' '
		grep -v "^ *for:" "$monitoring/alerts.yml" >alerts.yml && targets=$(for name in $servers; do metrics_of $name; done | paste -sd ,) &&
		printf "%s\n" "global: {scrape_interval: 2s, evaluation_interval: 1s}" "rule_files: [alerts.yml]" \
			"scrape_configs: [{job_name: ddb, static_configs: [{targets: [$targets]}]}]" >prometheus.yml &&
		test_start prometheus prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb --web.listen-address="127.0.0.1:$cluster_base" &&
		test_within 60 query "sum(ddb_ready) == 8" && panels >panels && test -s panels &&
		while IFS="	" read -r api expression legend; do
			test_within 20 shows "$api" "$expression" "$legend" || { echo "$expression" && cat result && return 1; }
		done <panels &&
		test_within 30 query "absent(ALERTS{severity=\"critical\"})"
	'

	test_expect_success 'alerts fire: for an old backup, a node that is gone, a range without quorum, an oracle without' '
		ddb-oracle put --yes backup/last "$(($(date +%s) - 2 * 86400)) full 1000" && cluster_kill node-1 && cluster_kill node-2 &&
		for alert in DdbBackupOld DdbServerDown DdbRangesWithoutLeader DdbNodeLost; do test_within 60 fires $alert || return; done &&
		cluster_kill oracle-1 && cluster_kill oracle-2 &&
		test_within 60 fires DdbOracleWithoutLeader && test_within 60 fires DdbServerNotReady && test_stop prometheus
	'
else
	test_skip 'Prometheus scrapes, and alerts fire' 'no prometheus or promtool: install prometheus'
	cluster_kill oracle-1 && cluster_kill oracle-2
fi

test_expect_success 'without an oracle nobody is ready, but all are alive' '
	for name in oracle-3 node-3 route-1; do test_within 30 unready $name oracle && get $name /healthz && has $name ddb_ready 0 || return; done
'

test_done
