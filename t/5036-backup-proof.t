#!/bin/sh
# Backups prove themselves (J21), and those that cannot are named (J22).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

sql() {
	ddb-route --no-header --tsv -c "$@"
}

now() {
	ddb-oracle time --no-header --tsv | cut -f 1
}

# rehearses ROWS ARGUMENT...: it finds so many rows, says nothing else, and leaves nothing behind.
rehearses() {
	rehearses_rows=$1
	shift
	ddb-backup rehearse --scratch scratch --no-header "$@" >out 2>err
	cat out err && test "$(cut -f 4 out)" = "$rehearses_rows" && test ! -s err && is_tidy
}

is_tidy() {
	test -z "$(ls scratch)"
}

has_saved() {
	test "$(ddb-backup list --no-header "$1" | tail -n 1 | cut -f 6)" -gt "$2"
}

edit_counts() {
	python3 "$top/t/lib/edit_counts.py" "$@"
}

# suspect_chain DIR: as release 0.3.0 leaves it.
suspect_chain() {
	ddb-backup full "$1" && edit_counts remove "$1"/*.full && ddb-oracle put --yes backup/last "$(date +%s) full 1000"
}

status_suspects() {
	ddb-status check >status
	grep "last backup is suspect" status
}

test_expect_success 'an earlier release without groups is not suspect' '
	mkdir scratch && cluster_up -m 1 -n 1 &&
	sql "CREATE TABLE firm (id INTEGER PRIMARY KEY); CREATE TABLE sale (firm INT, id INT, price INT, PRIMARY KEY (firm, id));
		CREATE TABLE note (firm INT, body); CREATE TABLE log (id INTEGER PRIMARY KEY, what); CREATE INDEX by_what ON log (what);
		INSERT INTO firm VALUES (1), (2); INSERT INTO sale SELECT id, value, 5 FROM firm, generate_series(1, 10);
		INSERT INTO note VALUES (1, 1); INSERT INTO log SELECT value, 0 FROM generate_series(1, 30)" &&
	suspect_chain plain && ! status_suspects && ddb-backup verify plain && ddb-backup incr plain && ls plain/*.incr && rehearses 53 plain
'

test_expect_success 'GR7: whatever was dropped in a group or a spread table, the other rows are saved' '
	sql "PRAGMA group_tables = '\''shop(firm.id, sale.firm, note.firm)'\''; PRAGMA spread_tables = log" &&
	sql "DROP INDEX by_what; DELETE FROM note; DROP TABLE note" && ddb-backup full chain && rehearses 52 chain
'

test_expect_success 'J21: increments account for the rows of each moment, also across a full backup' '
	sql "UPDATE sale SET price = 6; DELETE FROM log WHERE id > 20; INSERT INTO firm VALUES (3); DELETE FROM firm WHERE id = 3" && middle=$(now) &&
	ddb-backup full later && sql "INSERT INTO firm VALUES (3), (4); DELETE FROM sale; INSERT INTO sale VALUES (4, 1, 1)" &&
	ddb-backup incr chain 2>err && test ! -s err && rehearses 25 chain && rehearses 42 chain --to "$middle" &&
	cat later/*.full chain/*.incr | rehearses 25 - &&
	test_start follow ddb-backup follow --every 200ms chain && sql "REPLACE INTO log VALUES (20, 1), (21, 1)" &&
	test_within 60 has_saved chain "$(now)" && { test_stop follow; true; } && rehearses 26 chain &&
	ddb-backup incr chain 2>err && test ! -s err
'

test_expect_success 'J21: a count that differs is named, and no increment follows it' '
	edit_counts raise later/*.full && test_expect_code 65 env -u DDB_ORACLE ddb-backup rehearse --scratch scratch later 2>err &&
	grep "has 20 rows of table log, and the nodes counted 21" err && is_tidy &&
	ddb-backup incr later 2>err && grep "rows of table log.*taking a full backup" err && rehearses 26 later
'

test_expect_success 'a rehearsal that is killed leaves nothing, and one without room says so' '
	has_begun() { ls scratch/*/data; } && mkfifo slow && exec 3<>slow &&
	test_start killed ddb-backup rehearse --scratch scratch slow && test_within 30 has_begun &&
	kill -KILL "$(cat killed.pid)" && rm killed.pid && test_within 30 is_tidy && exec 3>&- &&
	test_expect_code 73 ddb-backup rehearse --scratch nowhere chain
'

test_expect_success 'J22: a suspect chain is named, and can be restored' '
	suspect_chain old && status_suspects &&
	test_expect_code 65 ddb-backup verify old 2>err && grep "is suspect.*(firm, sale, log)" err &&
	cat old/*.full | test_expect_code 65 ddb-backup verify - && test_expect_code 65 ddb-backup rehearse --scratch scratch old &&
	ddb-backup history old 2>err && grep "is suspect" err && ddb-backup restore old --data copy 2>err && grep "is suspect" err
'

test_expect_success 'J22: prune removes nothing for it, and incr begins a new chain' '
	cp plain/*.full old && ls old >before && ddb-backup prune --keep 0 old 2>err && grep "is suspect" err && ls old | test_cmp before - &&
	ddb-backup incr old 2>err && grep "is suspect.*taking a full backup" err && ! status_suspects &&
	ddb-backup verify old 2>err && grep "is suspect" err && rehearses 26 old &&
	ddb-backup prune --keep 0 old && test "$(ls old | wc -l)" = 1
'

test_expect_success 'J22: so do follow and a stream' '
	suspect_chain followed && test_start again ddb-backup follow followed && test_within 60 has_saved followed "$(now)" &&
	{ test_stop again; true; } && test "$(ls followed/*.full | wc -l)" = 2 &&
	ddb-oracle put --yes backup/stream "$(now) 0" && ddb-backup incr - >first && ddb-backup incr - >second &&
	test "$(cat first second | ddb-backup verify --no-header - | cut -f 1 | xargs)" = "full incr"
'

test_done
