#!/bin/sh
# Clients over several gateways, as ddb-deploy(7) shows them: by libpq's host list and by HAProxy, with a gateway killed.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# example WORD: the page's example with that word, for this test's addresses.
example() {
	awk -v word="$1" '/^[.]Bd/ { text = ""; next } /^[.]Ed/ && index(text, word) { printf "%s", text } { text = text $0 "\n" }' "$top/man/ddb-deploy.7" |
		sed -f addresses
}
gateway() {
	pg_up "gateway-$1" --threads 1 --metrics "127.0.0.1:$((cluster_base + 50 + $1))" &&
		echo "s/10.0.0.$1:5432/127.0.0.1:$PGPORT/" >>addresses
}
kill_gateway() {
	kill -KILL "$(cat "gateway-$1.pid")" && test_within 30 test_gone "$(cat "gateway-$1.pid")"
}
insert_six() {
	for _ in 1 2 3 4 5 6; do sql -d "$1" -c "INSERT INTO t VALUES (1)" || return; done
}
# scripts/check unpacks the package and its libraries, because installing it starts a service.
PATH=$PATH:/usr/sbin:$top/build/haproxy/haproxy/usr/sbin
libraries=$(printf '%s:' "$top"/build/haproxy/*/usr/lib/*-linux-*)

test_set_up 'three gateways' '
	cluster_up -n 1 -m 1 && ddb-route -c "CREATE TABLE t (a)" &&
	echo "s/bind 127.0.0.1:6432/bind 127.0.0.1:$cluster_base/" >addresses &&
	gateway 1 && gateway 2 && gateway 3
'

test_expect_success 'with a host list, clients go on at the next gateway' '
	list=$(example connect_timeout | cut -d "\"" -f 2) && ! echo "$list" | grep -F 10.0.0. &&
	insert_six "$list" && kill_gateway 1 && insert_six "$list" &&
	test "$(answer "SELECT count(*) FROM t")" = 12
'

if command -v haproxy >/dev/null; then
	test_expect_success 'HAProxy spreads clients, and none fails to connect when a gateway is killed' '
		example leastconn >haproxy.cfg && ! grep -F 10.0.0. haproxy.cfg &&
		test_start haproxy env LD_LIBRARY_PATH="${libraries%:}" haproxy -db -f haproxy.cfg &&
		proxy=postgresql://127.0.0.1:$cluster_base/ddb && test_within 30 sql -d "$proxy" -c "SELECT 1" &&
		insert_six "$proxy" &&
		curl -s --noproxy "*" "http://127.0.0.1:$((cluster_base + 53))/metrics" | grep "_count.*insert.* [1-5]$" &&
		kill_gateway 2 && insert_six "$proxy" &&
		test "$(answer "SELECT count(*) FROM t")" = 24
	'
else
	test_skip 'HAProxy spreads clients' 'no haproxy'
fi

test_done
