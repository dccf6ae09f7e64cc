#!/bin/sh
# By each door, a role reads and changes what it can in a real PostgreSQL, and gets no row by any other name of a catalog (SE9, SE13, SE21).
test_seconds=1800
test_computes=25
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

port() { sed -n "s/.*serves $1.*://p" gate.err; }

# both_up SEED: servers that have nothing but the superuser boss.
both_up() {
	postgresql_up C && sql --dbname="$postgresql" -c 'CREATE USER boss SUPERUSER' &&
		ddb-route --data "db$1" -c 'CREATE USER boss SUPERUSER' &&
		test_start gate ddb-route --data "db$1" --pg 127.0.0.1:0 --listen 127.0.0.1:0 --http 127.0.0.1:0 --http-idle 30m &&
		test_within 30 grep -q event=started gate.err
}

# at_least WHO OUTCOME COUNT
at_least() { test "$(sed -n "s/^$1 $2 //p" counts)" -ge "$3"; }

seeds=$(test_size 1 '1 2 3 4')
for seed in $seeds; do
	test_set_up "seed $seed: both servers" 'both_up "$seed"'

	test_expect_success "seed $seed: no name gives more or less than in PostgreSQL" '
		/usr/bin/python3 -B "$top/t/rights/sweep.py" "$model_port" "$(port PostgreSQL)" "$(port on)" "$(port HTTP)" \
			"$seed" "$(test_size sample all)" >differences 2>counts
		cat counts && test_cmp /dev/null differences && grep -x "stages 12" counts
	'

	test_expect_success "seed $seed: each door was tried, and both allowed and refused" '
		at_least strict allowed 1500 && at_least strict refused 2000 && at_least strict strangers 1200 &&
		! at_least strict limited 13 && ! at_least strict lenient 40 &&
		for door in pg rpc http; do
			at_least $door allowed 200 && at_least $door refused 350 && at_least $door strangers 350 || return
		done &&
		at_least author allowed 120 && at_least boss allowed 250 && at_least dump allowed 4 && at_least dump refused 40
	'

	test_stop gate
	test_stop postgres
	find postgresql -mindepth 1 -delete
done

# Whoever gives one of them a role has to add it to the doors of the sweep.
test_expect_success 'the feed and programs written for SQLite take no role: they need the keys of the cluster' '
	test_expect_code 64 ddb-changes -U clerk 2>err && grep -e -U err &&
	test_expect_code 64 ddb-sqlite adopt -U clerk app.db 2>err && grep -e -U err
'

test_done
