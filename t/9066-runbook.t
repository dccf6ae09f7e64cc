#!/bin/sh
# ddb-oncall(7), word by word, on the cluster that ddb-deploy(7) builds: every command exits with 0, and each job ends with status OK.
# As t/9061-setup.t, it can start from the archive and under systemd.
test_seconds=1200
[ -f "${DDB_TEST_ARCHIVE-}" ] && [ -e "${DDB_TEST_ROOT-}/lib/systemd/systemd" ] && [ -n "${DDB_TEST_ROOT-}" ] || unset DDB_TEST_ARCHIVE DDB_TEST_ROOT
. t/lib/machines.sh
. "$top/t/lib/bucket.sh"

[ "$(stat --file-system --format=%T .)" != tmpfs ] || test_skip_all 'ddb-setup wants a disk: set TMPDIR'
bucket_host=10.0.0.254
manual_blocks ddb-deploy.7 DESCRIPTION
awk '
	/^[.]\\" (setup )?job: / { name = $NF }
	/^[.]Bd/ { inside = name != ""; next }
	/^[.]Ed/ { inside = 0; name = "" }
	inside { sub(/^\\&/, ""); gsub(/\\e/, "\\"); print >("job-" name) }' "$top/man/ddb-oncall.7"

# job NAME [VARIABLE=VALUE...]: at the desk; what it prints is in "said".
job() {
	job_name=$1 job_began=$(date +%s)
	shift
	: >"ran-$job_name"
	cat job-desk "job-$job_name" >script && env "$@" sh -e script >said 2>&1 </dev/null
	job_status=$?
	cat said
	echo "$job_name: $(($(date +%s) - job_began)) s" >>durations
	. ./cluster/env
	return $job_status
}
# job_at ADDRESS NAME
job_at() {
	: >"ran-$2" && ssh "$1" sh -e <"job-$2"
}
# The disk of this machine may be as full as it likes.
is_well() {
	test_within 120 eval 'sleep 1; ddb-status check --disk 100 --gateways 3'
}
sql() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG&dbname=${2-ddb}" -c "$1"
}
now() {
	ddb-oracle time --no-header | cut -f 2 | tr T ' ' | tr -d Z
}
# mistake SQL [DATABASE]: sets $time to just before it, and waits until the backups have it.
mistake() {
	time=$(now) && sleep 0.1 && sql "$@" && since=$(date +%s%3N) && sql 'UPDATE tick SET n = n + 1' && test_within 90 is_saved
}
is_saved() {
	last=$(ddb-backup list --no-header "$DDB_BACKUPS" | tail -n 1 | cut -f 6) && test $((last / 65536)) -gt "$since" || { sleep 1 && false; }
}
has_items() {
	test "$(sql 'SELECT * FROM item ORDER BY id' "${1-ddb}" | xargs)" = '1|10 2|20 3|30'
}
blocker() {
	ddb-route sessions --tsv >listed &&
		session=$(awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) at[$i] = i } $at["blocked_by"] ~ /^[1-9]/ { print $at["blocked_by"] }' listed) &&
		test -n "$session" && grep "^$session	.*ddb-route" listed
}

test_set_up 'three machines, and a bucket' '
	machines boot 1 2 3 && bucket_mock s3 && export AWS_ENDPOINT_URL="http://$bucket_address" &&
	if [ -n "${DDB_TEST_ARCHIVE-}" ]; then ln -s "$DDB_TEST_ARCHIVE" . && . ./part-1; fi &&
	sed "/^export AWS/d" part-2 >script && sh -e script && . ./cluster/env && PGPASSWORD=$(cat cluster/password) && export PGPASSWORD &&
	tables="CREATE TABLE item (id int PRIMARY KEY, price int); INSERT INTO item VALUES (1, 10), (2, 20), (3, 30);
		CREATE TABLE sale (item int PRIMARY KEY REFERENCES item ON DELETE CASCADE); INSERT INTO sale VALUES (2)" &&
	sql "$tables; CREATE TABLE tick AS SELECT 0 AS n" && sql "CREATE DATABASE shop" && sql "$tables" shop && is_well
'

test_expect_success 'looking' '
	for name in look report events add slow upgrade; do test_within 30 job $name || return; done && grep -i "</html>" night.html &&
	test_within 30 job_at 10.0.0.2 events
'

test_expect_success 'a machine is down, and comes back' '
	for service in oracle node route; do ssh 10.0.0.2 systemctl stop ddb-$service@1 || return; done && job_at 10.0.0.2 back && is_well
'

test_expect_success 'deleted rows come back, in both ways' '
	mistake "DELETE FROM item WHERE id > 1" && job changes time="$time" && grep delete said && job missing time="$time" && has_items &&
	job database time="$time" && has_items ddb_then && mistake "DELETE FROM item WHERE id = 3" && job restore time="$time" && has_items
'

test_expect_success 'so does a dropped table' '
	mistake "DROP TABLE sale" && job history && eval "$(grep "^drop table.*sale" said | cut -f 6)" && test "$(sql "TABLE sale")" = 2
'

test_expect_success 'the bad UPDATE of a tenant is undone, and its later rows stay' '
	mistake "UPDATE item SET price = 0" shop && sql "INSERT INTO item VALUES (4, 40)" shop && job update time="$time" &&
	test "$(sql "DELETE FROM item WHERE id = 4 RETURNING price" shop)" = 40 && has_items shop && is_well
'

test_expect_success 'a job of cron that hangs with a lock is found and ended' '
	test_start cron ssh 10.0.0.3 "{ echo \"BEGIN; UPDATE item SET price = 0 WHERE id = 1;\"; sleep 1000; } | ddb-route" &&
	test_within 60 eval "ddb-route sessions | grep \"UPDATE item\"" && test_start waiter sql "UPDATE item SET price = price WHERE id = 1" &&
	test_within 60 blocker && job blocked session="$session" && wait "$(cat waiter.pid)" && rm waiter.pid && has_items && is_well
'

test_expect_success 'the password of admin is lost' '
	rm cluster/password && job password && test_expect_code 2 sql "" && PGPASSWORD=$(cat cluster/password) && has_items
'

test_expect_success 'the audit log is written under the units' '
	ssh 10.0.0.1 "sed \"s,--auth,--audit /var/log/ddb/audit --auth,\" /etc/ddb/route >/etc/ddb/route-1 &&
		systemctl stop ddb-route@1 && systemctl start ddb-route@1" && is_well &&
	psql -X -h 10.0.0.1 -U admin shop -c "CREATE TABLE audited ()" && test_within 30 ssh 10.0.0.1 "grep CREATE.*database=.shop /var/log/ddb/audit"
'

if [ -n "${DDB_TEST_ROOT-}" ]; then
	test_expect_success 'the journal has the logs' 'job_at 10.0.0.1 logs >said && grep event=started said'
fi

test_expect_long 'two machines are lost' '
	machines kill 2 3 && machines boot 4 5 && job alone survivor=10.0.0.1 && job recover && job recover-yes && test_within 60 has_items &&
	job successors survivor=10.0.0.1 lost1=10.0.0.2 lost2=10.0.0.3 new1=10.0.0.4 new2=10.0.0.5 && is_well && has_items shop && job rehearse
'
# shellcheck disable=SC2034  # the cases use it
all='10.0.0.1 10.0.0.4 10.0.0.5'

test_expect_long 'the key of the backups is lost' '
	rm cluster/backup.key && job backup-key machines="$all" prefix=s3://shop/ddb-2 && test "$DDB_BACKUPS" = s3://shop/ddb-2 && is_well
'

test_expect_long 'all keys have expired' '
	mkdir past && ln -s -- -$((400 * 86400)) past/clock &&
	LD_PRELOAD=$test_build/lib/ddb-faults.so DDB_FAULTS=$PWD/past ddb-keys -d cluster/keys renew admin $all && for machine in $all; do
		ssh $machine "systemctl stop \"ddb-*\"" &&
		for file in $machine.crt $machine.key; do ssh $machine "cat >/etc/ddb/certs/$file" <cluster/keys/$file || return; done &&
		ssh $machine systemctl start --no-block ddb.target || return
	done && ! ddb-status check && job expired machines="$all" && is_well && has_items
'

test_expect_long 'the oracle is lost on all machines' '
	mistake "SELECT 1" && for machine in $all; do ssh $machine "systemctl stop ddb-oracle@1 && rm -r /var/lib/ddb/oracle-1" || return; done &&
	job no-oracle machines="$all" prefix=s3://shop/ddb-3 && . ./second/env && is_well && has_items && has_items shop
'

# These are for clusters that were set up by hand, or need packages, a journal or a fourth node. t/9051-oncall.t runs them.
test_expect_long 'no other job of the page is left out' '
	for name in desk lose join full save restart slow-log logs disk; do : >ran-$name; done &&
	for file in job-*; do ls "ran-${file#job-}" || return; done
'
[ -z "${DDB_TEST_LONG-}" ] || test_note "$(paste -s -d , durations | sed 's/,/, /g')"

test_done
