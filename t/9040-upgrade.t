#!/bin/sh
# Two releases in one cluster. The older one is this one, told to know less by DDB_TEST_LEVEL; scripts/check-upgrade runs real ones.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

unset DDB_TEST_RUNS # older programs refuse any store with runs, which 1015-runs.t shows

long=$(printf '%0600d' 7)
refuses() { # WORDS COMMAND...
	words=$1
	shift
	! "$@" >refusal 2>&1 && cat refusal && grep -q "$words" refusal
}
# A key that release 0.1.0 stops at, for good.
write_long_key() {
	ddb-route -c "CREATE TABLE IF NOT EXISTS t (name TEXT PRIMARY KEY) WITHOUT ROWID; INSERT INTO t VALUES ('$long')"
}
start_again() { # NAME [VARIABLE=VALUE]
	cluster_kill "$1" TERM || return
	shift
	env "$@" ddb-up -A "$cluster"
}

test_set_up 'a cluster of release 0.1.0, whose oracle is new now' '
	DDB_TEST_LEVEL=0 cluster_up -n 1 -m 1 && start_again oracle-1
'

test_expect_success 'UP1: what the old node would stop at is refused, and it is named' '
	refuses "run ddb-oracle upgrade" write_long_key &&
	refuses "node 1 at 127.0.0.1:$(cluster_port node-1) has not been started with this release yet" ddb-oracle upgrade &&
	ddb-oracle upgrade --check --tsv 2>note >levels && grep "^node 1	127.0.0.1:$(cluster_port node-1)	0\$" levels && grep "the cluster is at level 0" note
'

test_expect_success 'UP3: so is what an old gateway would pass over, as long as somebody can go back to one' '
	start_again node-1 && refuses "run ddb-oracle upgrade" ddb-route -c "CREATE ROLE ada" && refuses "run ddb-oracle upgrade" write_long_key &&
	refuses "run ddb-oracle upgrade" ddb-route -c "PRAGMA spread_tables = t"
'

# As a dump has them.
plain_schema='CREATE TABLE "shop.item" (a); CREATE VIEW "shop." /*ddb*//* kind: schema */ (schema_name) AS SELECT 1'
schema_beside_table='CREATE VIEW "log." /*ddb*//* kind: schema */ /*ddb*//* without: "log.2024" */ (schema_name) AS SELECT 1'
test_expect_success 'UP3: a schema needs no upgrade, unless an old gateway would put a table of public into it' '
	ddb-route -c "$plain_schema" && refuses "run ddb-oracle upgrade" ddb-route -c "$schema_beside_table"
'

test_expect_success 'once everybody is new, ddb-oracle upgrade lets the cluster use it at once' '
	test_within 30 ddb-oracle upgrade && write_long_key && ddb-route -c "CREATE ROLE ada" && ddb-oracle upgrade 2>note && grep already note &&
	ddb-route -c "PRAGMA spread_tables = t" && ddb-route -c "$schema_beside_table"
'

test_expect_success 'a gateway that looks at no levels gets no place' '
	lease=$(ddb-oracle grant 60s --tsv --no-header | cut -f 1) && refuses "too old for the schema" ddb-oracle put gateway/old 1 --lease "$lease" --yes
'

test_expect_success 'UP1: nor does an old node, or an old member of the oracle; their directories go on with this release' '
	refuses "too old for the cluster" start_again node-1 DDB_TEST_LEVEL=2 && cluster_up &&
	refuses "what this program does not know" start_again oracle-1 DDB_TEST_LEVEL=2 && cluster_up &&
	test "$(ddb-route --no-header -c "SELECT length(name) FROM t")" = 600 && cluster_down
'

test_expect_success 'a database of one process goes back until something new is in it' '
	ddb-route --data one -c "CREATE TABLE t (a); INSERT INTO t VALUES (1)" && DDB_TEST_LEVEL=0 ddb-route --data one -c "INSERT INTO t VALUES (2)" &&
	ddb-route --data one -c "CREATE ROLE ada" && refuses "what this program does not know" env DDB_TEST_LEVEL=0 ddb-route --data one -c "SELECT 1" &&
	test "$(ddb-route --data one --no-header -c "SELECT sum(a) FROM t")" = 3
'

test_done
