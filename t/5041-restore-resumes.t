#!/bin/sh
# A long restore shows its progress, splits ranges, and continues after a kill (J24, J25).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

source_sql() {
	ddb-route --data source --no-header --tsv -c "$1"
}
keys() { # PREFIX
	ddb-oracle get --prefix "$1" --no-header --tsv | cut -f 1
}
has_checkpoint() {
	keys restore/ | grep -a draft
}
# Ends the leases of a restore, as time would.
expire() {
	for prefix in backup/lock/ gateway/; do
		ddb-oracle get --prefix "$prefix" --json | jq -r 'select(.key | test("^backup|^gateway/[0-9]*$")) | .lease'
	done | xargs -n 1 ddb-oracle revoke
	test -z "$(keys backup/lock/)"
}
# begin NAME: starts a slow restore of item as NAME, and pauses it after a checkpoint.
begin() {
	test_start slow ddb-backup restore --rate 1 saved -t item --as "$1" && test_within 60 has_checkpoint && kill -STOP "$(cat slow.pid)"
}
summary() {
	echo "SELECT count(*), sum(id * n), sum(length(filler)) FROM $1"
}
holds() { # TABLE FILE
	ddb-route --no-header --tsv -c "$(summary "$1")" | test_cmp "$2" - && test "$(ddb-route --no-header -c "PRAGMA integrity_check($1)")" = ok &&
		test -z "$(keys draft/)$(keys restore/)"
}
shows_progress() {
	ddb-status events | grep "restore from saved.* keys"
}

test_set_up 'a backup of 20 MB, and a cluster with small ranges' '
	source_sql "CREATE TABLE item (id INTEGER PRIMARY KEY, n INT UNIQUE, filler); CREATE TABLE tiny (a);
		INSERT INTO item SELECT value, value, zeroblob(10000) FROM generate_series(1, 2000)" &&
	ddb-backup full --rate 0 --data source saved && source_sql "$(summary item)" >first && moment=$(ddb-backup list --no-header saved | cut -f 6) &&
	cluster_up -n 1 -m 1 && ddb-oracle put config/split_bytes 4000000
'

test_expect_success 'a restore shows its progress, and its rows outlast it and a sweep' '
	test_start slow ddb-backup restore --rate 1 saved -t item && test_within 60 has_checkpoint && test_within 60 shows_progress &&
	test_expect_code 137 test_stop slow KILL && expire && ddb-backup restore saved -t tiny &&
	keys draft/ | grep -a draft && ! ddb-route -c "SELECT 1 FROM item"
'

test_expect_success 'J24: the next run continues, with the changes that were saved meanwhile' '
	source_sql "DELETE FROM item WHERE id % 50 = 1; UPDATE item SET n = -n WHERE id % 70 = 2" && source_sql "$(summary item)" >second &&
	ddb-backup incr --rate 0 --data source saved && ddb-backup restore saved -t item 2>err &&
	grep "continuing an earlier restore after [1-9][0-9][0-9]* of 4[0-9]* keys" err && holds item second
'

test_expect_success 'J25: it has split ranges' 'test "$(ddb-split list --no-header | wc -l)" -ge 3'

test_expect_success 'J24: an earlier moment starts over' '
	begin early && test_expect_code 137 test_stop slow KILL && expire &&
	ddb-backup restore saved -t item --as early --to "$moment" 2>err && ! grep continuing err && holds early first
'

test_expect_success 'J24: a paused run writes nothing into the table of its successor' '
	begin late && test_within 60 eval "test -z \"\$(keys backup/lock/)\"" &&
	ddb-backup restore saved -t item --as late 2>err && grep continuing err && holds late second &&
	ddb-route -c "DELETE FROM late WHERE id + 0 > 0" && ! test_stop slow CONT &&
	test "$(ddb-route --no-header -c "SELECT count(filler) FROM late")" = 0
'

test_expect_success 'J24: a restore of several databases continues too' '
	psql -Xq "$DDB_PG" -c "DROP TABLE early, late" -c "CREATE DATABASE other" && ddb-route --database other -c "CREATE TABLE t AS SELECT 7 AS a" &&
	ddb-backup full --rate 0 all && psql -Xq "$DDB_PG" -c "DROP TABLE item, tiny" && ddb-route --database other -c "DROP TABLE t" &&
	test_start slow ddb-backup restore --rate 1 all && test_within 60 has_checkpoint && test_expect_code 137 test_stop slow KILL &&
	ddb-backup restore all 2>err && grep continuing err && holds item second &&
	test "$(ddb-route --database other --no-header -c "SELECT a FROM t")" = 7 && ! keys database/ | grep -a draft/
'

test_done
