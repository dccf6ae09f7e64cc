#!/bin/sh
# Clients over several gateways, as ddb-deploy(7) prints them, with the keys and the connection string of ddb-setup. A gateway's machine
# loses power, and so does a client's. Without timeouts each wait here would take a quarter of an hour or more.
test_seconds=600
. t/lib/machines.sh

manual_blocks ddb-deploy.7 'Clients over several gateways'
# scripts/check unpacks the package and its libraries, because installing it starts a service.
PATH=$PATH:/usr/sbin:$top/build/haproxy/haproxy/usr/sbin
libraries=$(printf '%s:' "$top"/build/haproxy/*/usr/lib/*-linux-*)

# string_in FILE: the argument of that example's psql.
string_in() {
	sed 's/^psql/echo/' "$1" | sh
}
# sql CONNECTION STATEMENT
sql() {
	psql -XAtq -v ON_ERROR_STOP=1 "$1" -c "$2"
}
gateway() {
	test_start "gateway-$1" nsenter --net="/run/netns/10.0.0.$1" setsid ddb-route --certs "cluster/keys/10.0.0.$1" --auth password --threads 1 \
		--pg "10.0.0.$1:5432" --listen "10.0.0.$1:7141" --metrics "10.0.0.$1:9103"
}
# session NAME COMMAND...: a client that has connected, and runs what `say NAME` gives it.
session() {
	mkfifo "$1.in" && test_start "$1" sh -c 'name=$1 && shift && exec "$@" <>"$name.in"' sh "$@" && say "$1" 'SELECT 40 + 2;' &&
		test_within 60 grep -q 42 "$1.out"
}
say() {
	echo "$2" >"$1.in"
}
has_ended() {
	test_within 90 test_gone "$(cat "$1.pid")"
}
# has_sessions COUNT NUMBER: the desk has so many connections to that gateway.
has_sessions() {
	test "$(ss -Htn state established dst "10.0.0.$2:5432" | wc -l)" = "$1"
}

test_set_up 'three gateways, and a store at the desk' '
	machines boot 1 2 3 4 && ddb-setup new 10.0.0.1 10.0.0.2 10.0.0.3 && . cluster/env && ddb-keys -d cluster/keys member desk &&
	export DDB_ORACLE=10.0.0.254:7101 PGPASSWORD=secret &&
	test_start oracle setsid ddb-oracle serve --certs cluster/keys/desk --data oracle --listen $DDB_ORACLE --peers $DDB_ORACLE --replicas 1 &&
	test_start node setsid ddb-node serve --certs cluster/keys/desk --data node --listen 10.0.0.254:7121 &&
	test_within 60 ddb-oracle time && ddb-route --timeout 60s -c "CREATE ROLE admin SUPERUSER LOGIN PASSWORD '\''secret'\''" &&
	gateway 1 && gateway 2 && gateway 3 &&
	for n in 1 2 3; do test_within 60 sql "postgresql://admin@10.0.0.$n/ddb" "SELECT 1" || return; done &&
	third="$DDB_PG&host=10.0.0.3&port=5432" &&
	sql "$third" "CREATE TABLE t (id int PRIMARY KEY, n int)" && sql "$third" "INSERT INTO t VALUES (1, 0)"
'

test_expect_success 'the page has the string of ddb-setup' '
	test "$(string_in part-1)" = "$DDB_PG"
'

test_expect_success 'an update adds the names of a local proxy to a certificate, once, and keeps its others' '
	ddb-setup -d old new a b c && ddb-keys -d old/keys member a a db.example localhost && ddb-setup -d old update &&
	openssl x509 -in old/keys/a.crt -noout -ext subjectAltName | grep -x " *DNS:a, DNS:db.example, DNS:localhost, IP Address:127.0.0.1" &&
	! openssl x509 -in old/keys/admin.crt -noout -text | grep localhost && test_expect_code 64 ddb-keys -d old/keys -a "x y" renew a
'

proxy=''
if command -v haproxy >/dev/null; then
	test_expect_success 'through HAProxy, clients verify each gateway' '
		sed "s,/etc/haproxy,cluster/keys," part-2 >haproxy.cfg && proxy=$(string_in part-3) && echo "$proxy" | grep verify-full &&
		test_start haproxy env LD_LIBRARY_PATH="${libraries%:}" haproxy -db -f haproxy.cfg &&
		test_within 30 sql "$proxy&host=127.0.0.1" "SELECT 1" &&
		proxied=0 && until ! has_sessions 0 1 && ! has_sessions 0 2 && ! has_sessions 0 3; do
			proxied=$((proxied + 1)) && test $proxied -le 50 && session "proxied-$proxied" psql -XAtq "$proxy" &&
				say "proxied-$proxied" "SELECT pg_sleep(3600);" || return
		done
	'
else
	test_skip 'through HAProxy' 'no haproxy'
fi

test_expect_success 'clients that wait or send notice a lost gateway, and go on at the next' '
	session waiting psql -XAtq "$DDB_PG" && say waiting "SELECT pg_sleep(3600);" && session sending psql -XAtq "$DDB_PG" &&
	session shell ddb-route -r 10.0.0.1:7141 -U admin &&
	session lost nsenter --net=/run/netns/10.0.0.4 psql -XAtq "$third" && say lost "BEGIN; UPDATE t SET n = 100 RETURNING n;" &&
	test_within 30 grep 100 lost.out && ! sql "$third" "SELECT * FROM t FOR UPDATE NOWAIT" &&
	test_start heir sql "$third" "UPDATE t SET n = n + 1 RETURNING n" &&
	machines kill 1 4 && say sending "SELECT 1;" && say shell "SELECT 1;" &&
	has_ended waiting && grep "timed out" waiting.err && has_ended sending && grep "timed out" sending.err &&
	test_within 90 grep "the gateway has" shell.err && test_within 30 sql "$DDB_PG" "SELECT 1"
'

test_expect_success 'a lost client leaves its locks to one that has waited for longer than its TCP timeouts' '
	has_ended heir && cat heir.err && test "$(cat heir.out)" = 1
'

[ -z "$proxy" ] || test_expect_success 'HAProxy ends the sessions of the lost gateway, and avoids one that has lost the cluster' '
	test_within 90 grep "connection to server was lost" proxied-*.err && test_within 30 has_sessions 0 1 && ! has_sessions 0 3 &&
	ip -n 10.0.0.2 rule add dport 7101-7121 blackhole && test_within 60 grep "ready/b is DOWN.*503" haproxy.err &&
	for _ in 1 2 3 4; do test_within 30 sql "$proxy" "SELECT n FROM t" || return; done
'

test_expect_long 'a load that stalls for longer than its TCP timeouts goes on' '
	sql "$third" "CREATE TABLE loaded (id int PRIMARY KEY, body text)" && sql "$third" "
		CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS \$\$ BEGIN IF NEW.id = 1 THEN PERFORM pg_sleep(25); END IF; RETURN NULL; END \$\$" &&
	sql "$third" "CREATE TRIGGER stall BEFORE INSERT ON loaded FOR EACH ROW EXECUTE FUNCTION stall()" &&
	perl -le "print qq(\$_\t), 0 x 10000 for 1 .. 6000" | sql "$third" "COPY loaded FROM STDIN"
'

test_done
