#!/bin/sh
# What programs meet in containers: they are process 1, listen on wildcard addresses, and get keys that belong to root.
if [ -z "${DDB_TEST_APART-}" ] && unshare --net --pid --fork true 2>/dev/null; then
	DDB_TEST_APART=1 exec unshare --net /bin/sh "$0" "$@"
fi
. t/lib/tap.sh
[ -n "${DDB_TEST_APART-}" ] || test_skip_all 'making namespaces takes root'

own=198.18.0.1
ip link set lo up && ip addr add $own/32 dev lo
export DDB_ORACLE=$own:7101

start_as_init() {
	init_name=$1
	shift
	test_start "$init_name" unshare --pid --kill-child "$@"
}
# ends_with STATUS NAME: on SIGTERM.
ends_with() {
	pid=$(cat "$2.pid") && kill "$(pgrep -P "$pid")" && test_within 20 test_gone "$pid" && rm "$2.pid" && test_expect_code "$1" wait "$pid"
}

test_expect_success 'a server that listens on a wildcard advertises the address by which it reaches the oracle' '
	start_as_init oracle ddb-oracle serve --insecure --data oracle --listen 0.0.0.0:7101 --peers $DDB_ORACLE --replicas 1 &&
	start_as_init node ddb-node serve --insecure --data node --listen 0.0.0.0:7121 &&
	start_as_init route ddb-route --insecure --pg 0.0.0.0:5432 && test_within 60 grep event=started route.err &&
	ddb-route --timeout 60s -c "CREATE TABLE t (id INTEGER PRIMARY KEY)" && ddb-oracle members | grep -F $own:7101 &&
	ddb-oracle stores | grep -F $own:7121 && ddb-oracle get "" --prefix | grep -aF $own:5432
'

# answer ROLE PASSWORD
answer() {
	PGPASSWORD=$2 psql -wXAt -h $own -p 7141 -U "$1" -c 'SELECT 1' ddb
}
with_psql() {
	if command -v psql >/dev/null; then test_expect_success "$@"; else test_skip "$1" 'no psql: install postgresql-client'; fi
}

with_psql 'SE7: a gateway stops trusting its clients when TLS becomes required' '
	mkdir later && ddb-keys -d made authority && ddb-keys -d made gateway gate $own &&
	ddb-route --data alone -c "CREATE USER ann PASSWORD '\''right'\''" &&
	test_start turning ddb-route --data alone --certs later --insecure --pg $own:7141 && test_within 60 grep event=started turning.err &&
	grep event=trust turning.err && answer guest any &&
	cp -p made/ca.crt made/gate.* later && touch later/required && kill -HUP "$(cat turning.pid)" && test_within 20 grep "keys anew" turning.err &&
	test_expect_code 2 answer guest any && answer ann right && test_stop turning
'

test_expect_success 'if it cannot know that address, it says so' '
	test_start lone ddb-oracle serve --insecure --data lone --listen 0.0.0.0:7102 &&
	test_within 30 grep "registered as 127.0.0.1:7102" lone.err && grep "give --advertise" lone.err && test_stop lone &&
	test_expect_code 64 ddb-node serve --insecure --data x --listen 0.0.0.0:0 -o "[::]:7101" 2>err && grep "give --advertise" err &&
	test_expect_code 64 ddb-node serve --data x --advertise nowhere 2>err && grep "is no address" err &&
	test_expect_code 64 ddb-oracle serve --data y --listen 127.0.0.1:0 --advertise $own:0 2>err && grep "other than 0" err
'

test_expect_success 'as process 1, a program without a handler ends on SIGTERM, and so does one that raises it again' '
	start_as_init follow ddb-backup follow backups && test_within 30 test -d backups && ends_with 143 follow &&
	start_as_init query ddb-route -c "INSERT INTO t VALUES (1)" -c "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT count(*) FROM r" &&
	test_within 30 sh -c "ddb-route -c \"SELECT id FROM t\" | grep -x 1" && ends_with 143 query &&
	test_expect_code 64 unshare --pid --fork ddb-node nonsense
'

test_expect_success 'servers stop in order' '
	for name in route node oracle; do ends_with 0 $name && grep event=stopped $name.err || return; done
'

test_expect_success 'a group may read a key only if root owns it' '
	ddb-keys -d keys authority && ddb-keys -d keys member m && use_key="ddb-route --certs keys/m --data db -c VALUES(1)" &&
	for mode in 440 640; do chmod $mode keys/m.key && $use_key || return; done &&
	for mode in 660 444; do chmod $mode keys/m.key && test_expect_code 77 $use_key || return; done &&
	chmod 440 keys/m.key && chown 1 keys/m.key && test_expect_code 77 $use_key
'

test_done
