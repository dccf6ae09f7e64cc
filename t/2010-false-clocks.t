#!/bin/sh
# One false clock moves no time and deletes nothing; a cluster that was off starts by itself; one that has leapt has a way back.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/faults.sh"

sql() {
	ddb-route --no-header -c "$@"
}
# in_days DAYS command...: runs it with a clock that is so far ahead.
in_days() {
	mkdir -p "days$1" && ln -sfn -- $(($1 * 86400)) "days$1/clock" && days_faults=$PWD/days$1 && shift &&
		env "LD_PRELOAD=$test_build/lib/ddb-faults.so" "DDB_FAULTS=$days_faults" "$@"
}
# is_in_days DAYS DATE
is_in_days() {
	test -n "$2" && error=$(($(date -u -d "$2" +%s) - $(date +%s) - $1 * 86400)) && echo "$2: $error s off" && test "${error#-}" -lt 120
}
time_is_ahead() {
	is_in_days "$1" "$(ddb-oracle time --timeout 60s --no-header | cut -f 2)"
}
says() {
	ddb-status check --disk 100 | tee said && grep -q "$1" said
}
has_rows() {
	test "$(sql "SELECT count(*) FROM visit")" = "$1"
}
# add_rows COUNT AGE_IN_DAYS: prints the statement.
add_rows() {
	echo "INSERT INTO visit (at) SELECT datetime('now', '-$2 days') FROM generate_series(1, $1)"
}
# continues COUNT: the feed has so many new rows, and the backups need no new chain.
continues() {
	ddb-changes --cursor cursor --once >changes && test "$(grep -c '"insert"' changes)" = "$1" &&
		ddb-backup incr kept 2>err && test_cmp /dev/null err
}
# another_cluster NAME [ddb-up's options]
another_cluster() {
	cluster_down && cluster=$trash/$1 && unset cluster_base && shift && cluster_up "$@"
}
table="CREATE TABLE visit (id INTEGER PRIMARY KEY, at TEXT); ALTER TABLE visit ALTER COLUMN at EXPIRE AFTER '90 days'"

test_set_up 'one oracle and two nodes, with fresh rows, a feed and a backup' '
	cluster_up -F -n 2 -m 1 && sql "$table; $(add_rows 50 0)" && ddb-changes --cursor cursor --hold 24h --once && ddb-backup full kept
'

for days in $(test_size '30 200' '30 200 -200'); do
	test_expect_success "the oracle starts $days days ahead: time stays, and nothing expires until its clock is set" '
		sql "$(add_rows 1 100)" && cluster_kill oracle-1 && inject clock oracle-1 "$(printf %+dd "$days")" && cluster_up &&
		time_is_ahead 0 && test_within 30 says "clock of oracle 1 is " &&
		test_expect_code 75 in_days "$days" ddb-route expire 2>err && grep "while the clock of oracle 1 is ${days#-}d" err && has_rows 51 &&
		heal && test_within 30 in_days "$days" ddb-route expire && has_rows 50 && time_is_ahead 0 && continues 1
	'
done

test_expect_success 'a gateway whose clock is behind writes no rows that have expired' '
	in_days -200 ddb-route -c "$(add_rows 1 0)" && ddb-route expire && has_rows 51 && continues 1
'

test_expect_success 'after a month off, the cluster starts at the new date, with its holds and its past' '
	before=$(ddb-oracle time --no-header | cut -f 1) && sql "$(add_rows 1 70)" && cluster_down &&
	inject clock oracle-1,node-1,node-2 +30d && cluster_up && test_within 30 time_is_ahead 30 &&
	test_within 30 ddb-route expire && has_rows 51 && sql "$(add_rows 1 30)" &&
	test "$(sql "SELECT count(*) FROM visit AS OF SYSTEM TIME $before")" = 51 && continues 2
'

test_expect_success 'without a majority it takes the operator, and one server' '
	inject clock node-1 +100d && inject clock oracle-1 +200d && test_within 30 says "clock of .*node 1" &&
	in_days 200 ddb-oracle leap 2>err && grep "would advance" err &&
	! in_days 300 ddb-oracle leap --yes 2>err && grep "no server.s clock agrees" err && time_is_ahead 30 &&
	ddb-backup full kept && in_days 200 ddb-oracle leap --yes && time_is_ahead 200 &&
	test_expect_code 75 in_days 200 ddb-route expire && has_rows 52
'

test_expect_success 'a cluster that has leapt says so, and keeps its rows, feeds and backups' '
	heal && test_within 60 says "time is .* ahead" && ! ddb-oracle leap --yes 2>err && grep "never goes back" err &&
	test_within 30 in_days 200 ddb-route expire && has_rows 52 && continues 0 &&
	ls kept >files && ddb-backup prune --keep 7d kept && ls kept | test_cmp files -
'

test_expect_success 'the way back is a restore into a new cluster' '
	sql "SELECT * FROM visit" >rows && ddb-backup full move && another_cluster new -F -m 3 -n 1 && ddb-backup restore move &&
	time_is_ahead 0 && ddb-route expire && sql "SELECT * FROM visit" | test_cmp rows - &&
	rm -r cursor kept && ddb-changes --cursor cursor --once && ddb-backup full kept && sql "$(add_rows 1 0)" && continues 1
'

test_expect_success 'of three oracles, one moves no time; two do, but a third clock saves the rows' '
	leader=$(oracle_leader) && inject clock "$leader" +200d && test_within 30 says "clock of oracle . is .* ahead" && time_is_ahead 0 &&
	inject clock "oracle-$((${leader#oracle-} % 3 + 1))" +200d && test_within 30 time_is_ahead 200 &&
	test_expect_code 75 in_days 200 ddb-route expire && has_rows 53 && continues 0
'

test_expect_success 'automatic backups go on meanwhile, and remove none' '
	ls kept >files && test_start auto ddb-backup auto --every 500ms --full-every 2s --keep 0 kept &&
	test_within 90 grep "nothing is deleted by age" auto.err && test_expect_code 143 test_stop auto TERM &&
	ls kept | comm -23 files - | test_cmp /dev/null -
'

test_expect_success 'a database in one process believes its only clock' '
	cluster_down && sql "$table; $(add_rows 2 0); $(add_rows 1 70)" --data alone && in_days 30 ddb-route expire --data alone &&
	test "$(sql "SELECT count(*) FROM visit" --data alone)" = 2
'

test_done
