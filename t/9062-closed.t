#!/bin/sh
# What servers read from the directory of their keys, without a signal: that TLS is required, renewed keys, and revoked ones (SE1, SE2).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null && command -v curl >/dev/null || test_skip_all 'psql or curl is missing'
base=$(cluster_free_base)
export DDB_ORACLE=127.0.0.1:$base PGHOST=127.0.0.1 PGPORT=$((base + 2)) PGDATABASE=ddb
servers='oracle node route console auto'

# after COMMAND...: runs it, and waits until all servers have read the one file that it changes.
after() {
	for name in $servers; do grep -c "keys anew" "$name.err" >"$name.count"; done
	"$@" && for name in $servers; do test_within 30 has_reloaded "$name" || return; done
}
has_reloaded() {
	test "$(grep -c "keys anew" "$1.err")" -gt "$(cat "$1.count")"
}
page() {
	curl -q --silent --noproxy '*' "http://127.0.0.1:$((base + 4))/$1"
}
as_ada() {
	psql -XAtw "user=ada sslmode=require sslcert=$1/ada.crt sslkey=$1/ada.key"
}
is_shared() {
	echo "PRAGMA disabled_mechanisms = fragment_costs; EXPLAIN ROUTE ANALYZE $1" | as_ada keys | grep "fragment 2 of"
}

test_set_up 'servers with keys, which trust this machine' '
	ddb-keys -d keys -t 2 authority && ddb-keys -d keys member m 127.0.0.1 && ddb-keys -d keys gateway g 127.0.0.1 &&
	ddb-keys -d keys operator op && ddb-keys -d keys user ada &&
	test_start oracle ddb-oracle serve --certs keys/m --spin 0 -d oracle -l "$DDB_ORACLE" --replicas 1 &&
	test_start node ddb-node serve --certs keys/m --spin 0 -d node -l 127.0.0.1:$((base + 1)) &&
	test_start route ddb-route --certs keys/g --spin 0 --threads 2 --pg 127.0.0.1:$PGPORT --metrics 127.0.0.1:$((base + 4)) &&
	test_within 60 grep event=started route.err && test_start console ddb-console --certs keys/g -l 127.0.0.1:$((base + 3)) &&
	test_start auto ddb-split auto --certs keys/m && for name in $servers; do test_within 60 grep event=started $name.err || return; done &&
	ddb-oracle time && psql -Xw -U guest -c "CREATE ROLE ada LOGIN PASSWORD '\''secret'\''; CREATE TABLE t AS SELECT 7 AS a" &&
	psql -Xw -U guest -c "CREATE TABLE many AS SELECT generate_series(1, 2000) AS a; GRANT SELECT ON many TO ada"
'

test_expect_success 'the key of a gateway is enough to copy a database' '
	psql -Xw -U guest -c "CREATE DATABASE twin TEMPLATE ddb" && test "$(psql -XAtw -U guest twin -c "TABLE t")" = 7
'

test_expect_success 'once TLS is required, this machine needs a key or a password too' '
	after touch keys/required && test_expect_code 69 ddb-oracle time --timeout 1s && ! ddb-node status 127.0.0.1:$((base + 1)) &&
	test_within 10 grep "speaks no TLS" node.err && test_expect_code 2 psql -Xw -U guest -c "" &&
	PGPASSWORD=secret psql -Xw "user=ada sslmode=disable" -c "" && ddb-oracle time --certs keys/op
'

test_expect_success 'the threads of the gateway still share queries (FR3)' '
	test_within 60 is_shared "SELECT sum(a * 2) FROM many"
'

test_expect_success 'each server shows its renewed certificate' '
	after ddb-keys -d keys renew m g && for server in 0/m 1/m 2/g 3/g; do
		openssl s_client -connect 127.0.0.1:$((base + ${server%/*})) -cert keys/op.crt -key keys/op.key | openssl x509 | cmp - keys/${server#*/}.crt || return
	done
'

test_expect_success 'a revoked key ends with its sessions and its predecessors, and a new one works at once' '
	cp -r keys first && ddb-keys -d keys renew op ada && cp -r keys second && test_expect_code 66 ddb-keys -d keys revoke ada nobody && test ! -e keys/revoked &&
	: >answers && { echo "SELECT 1;" && test_within 30 grep -qx 1 answers && after ddb-keys -d keys revoke op ada && echo "SELECT 2;"; } |
		test_expect_code 2 as_ada second >answers && test "$(cat answers)" = 1 && ddb-keys -d keys list | grep "^op	revoked" &&
	ddb-keys -d keys renew op ada && ddb-oracle time --certs keys/op && as_ada keys && for old in first second; do
		test_expect_code 77 ddb-oracle time --certs $old/op 2>err && grep "is revoked" err && test_expect_code 2 as_ada $old || return
	done
'

test_expect_success 'a damaged list revokes no less' '
	cp keys/revoked good && printf "op 17" >bad && mv bad keys/revoked && test_within 30 grep "revoked has a line" oracle.err &&
	test_expect_code 77 ddb-oracle time --certs first/op && mv good keys/revoked
'

# The last oracle waits for absent peers. By itself it would end at once, because its own registration is refused.
test_expect_success 'metrics and /readyz know the authority' '
	ends=$(date -d "$(openssl x509 -in keys/ca.crt -noout -enddate | cut -d = -f 2)" +%s) && page metrics | grep -x "ddb_authority_expiry_timestamp_seconds $ends" &&
	after ddb-keys -d keys revoke g && page readyz | grep "it is revoked" && ! test_stop route KILL &&
	openssl x509 -in keys/ca.crt -signkey keys/ca.key -days 0 -out second/ca.crt &&
	test_start late ddb-oracle serve --certs second/m -d late -l 127.0.0.1:$((base + 5)) --metrics 127.0.0.1:$((base + 4)) \
		--peers "$(seq -s , -f 127.0.0.1:%g $((base + 5)) $((base + 7)))" &&
	test_within 30 eval "page readyz | grep \"has expired (the authority\""
'

test_expect_success 'upkeep logs each renewal, also while it keeps making connections' '
	! test_stop oracle KILL && servers=auto && for _ in 1 2 3; do after ddb-keys -d keys renew m || return; done
'

test_done
