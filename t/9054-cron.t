#!/bin/sh
# ddb-cron(7), word by word, with no variable but the crontab's: each job does its work in silence, and fails loudly.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/page_files.sh"

command -v openssl >/dev/null || test_skip_all 'no openssl'
page_files ddb-cron.7

# cron WORDS: runs the one job that has them. What cron would mail is in "mail".
cron() {
	grep -hF -e "$1" backup rehearsal health expiry migration >line && test "$(wc -l <line)" = 1 && ! grep % line || return 99
	cat line >>ran
	# The disk of this machine may be as full as it likes.
	env -i sh -c "set -a && . ./variables && $(sed -E 's/^([0-9*/]+ +){5}//; s/ check / check --disk 100 /' line)" >mail 2>&1
}
is_quiet() {
	cron "$1"
	cron_status=$?
	test_cmp /dev/null mail && test $cron_status = 0
}
# is_loud WORDS STATUS PATTERN
is_loud() {
	test_expect_code "$2" cron "$1" && cat mail && grep -q "$3" mail
}
sql() {
	ddb-route --no-header -c "$1"
}

test_set_up 'a cluster with keys and three gateways' '
	ddb-keys -d keys authority && ddb-keys -d keys member all 127.0.0.1 && ddb-keys -d keys operator admin &&
	export DDB_CERTS="$PWD/keys/all" && cluster_up -a -n 1 -m 1 -g 3 &&
	sed -i "s|/opt/ddb/bin|$(dirname "$(command -v ddb-backup)")|; s|=10[.].*|=$DDB_ORACLE|; s|/srv/cluster|$trash|; s|/var/backups/ddb|$trash/saved|" variables &&
	sql "CREATE TABLE visit (id INTEGER PRIMARY KEY, at TEXT); INSERT INTO visit VALUES (1, date()), (2, date())"
'

test_expect_success 'the health check warns until the first increment, which says that it is a full backup' '
	test_within 30 is_loud check 1 "no backup is recorded" && is_loud incr 0 "taking a full backup" && test_within 30 is_quiet check
'

test_expect_success 'backups are taken, verified, pruned and rehearsed' '
	is_quiet full && sql "INSERT INTO visit VALUES (3, date())" && is_quiet incr && is_quiet verify && is_quiet prune && is_quiet rehearse &&
	ddb-backup restore --data restored saved && test "$(ddb-route --data restored --no-header -c "SELECT count(*) FROM visit")" = 3
'

test_expect_success 'rows expire, and one that cannot is reported' '
	ddb-oracle put config/expire_interval 0 && sql "ALTER TABLE visit ALTER COLUMN at EXPIRE AFTER '\''30 days'\''" &&
	sql "UPDATE visit SET at = date(0, '\''unixepoch'\'') WHERE id = 3" && is_quiet expire && test "$(sql "SELECT count(*) FROM visit")" = 2 &&
	sql "CREATE TABLE note (visit INT REFERENCES visit); INSERT INTO note VALUES (2); UPDATE visit SET at = date(0, '\''unixepoch'\'') WHERE id = 2" &&
	is_loud expire 1 "FOREIGN KEY"
'

test_expect_success 'a migration is continued, and rows that do not fit it are reported' '
	is_quiet migrate && sql "CREATE TABLE item (id INTEGER PRIMARY KEY, n INT); INSERT INTO item VALUES (1, 7), (2, 7)" &&
	mkdir migrations && echo "CREATE UNIQUE INDEX item_n ON item (n);" >migrations/1-unique.sql &&
	test_expect_code 75 ddb-migrate start --while "! ddb-migrate status | grep -q backfill" && is_loud migrate 1 item &&
	sql "DELETE FROM item WHERE id = 2" && is_quiet migrate && ddb-migrate status | grep "read new"
'

test_expect_success 'damaged backups are reported' '
	for file in saved/*.full; do printf damage | dd of="$file" bs=1 seek=200 conv=notrunc || return; done &&
	is_loud verify 65 "[.]full" && is_loud rehearse 65 "[.]full" && rm -r saved && is_loud prune 1 saved
'

test_expect_success 'so is a cluster that is down' '
	cluster_down &&
	is_loud check 2 oracle && is_loud incr 69 oracle && is_loud full 69 oracle
'

test_expect_success 'no job of the page is left out' '
	grep -E "^[0-9*]\\S* +[0-9*] [*]" "$top/man/ddb-cron.7" | sort >all && sort -u ran | test_cmp all -
'

test_done
