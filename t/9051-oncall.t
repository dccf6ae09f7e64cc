#!/bin/sh
# ddb-oncall(7), word by word: each job on a cluster of this machine, where ddb-up stands in for systemd and apt.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# The page's jobs, each in a file job-NAME.
awk '
	/^[.]\\" job: / { name = $3 }
	/^[.]Bd/ { inside = name != ""; next }
	/^[.]Ed/ { inside = 0; name = "" }
	inside { gsub(/\\e/, "\\"); print >("job-" name) }' "$top/man/ddb-oncall.7"

# job NAME: its commands must all succeed; what they print is in "said".
job() {
	: >"ran-$1"
	# Each line ends a command, unless it ends in a backslash; set -e has no effect within the && of a test.
	(eval "$(sed '/\\$/b; $!s/$/ \&\&/' "job-$1")") >said 2>&1
	job_status=$?
	cat said
	return $job_status
}
systemctl() {
	[ "$1" != try-restart ] || { cluster_kill "oracle-$machine" TERM && cluster_kill "node-$machine" TERM; } || return
	ddb-up "$cluster" >/dev/null
}
journalctl() {
	sort "$cluster"/*/log gateway.log
}
apt() {
	:
}
# The disk of this machine may be as full as it likes.
is_well() {
	ddb-status check --disk 100
}
sql() {
	ddb-route --no-header -c "$1"
}
: >gateway.log

test_set_up 'a cluster' 'cluster_up -a'

test_expect_success 'a look at it' '
	sql "CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO item VALUES (1, 1), (2, 2), (300, 3)" &&
	ddb-split at item 100 && test_within 30 is_well && test_within 30 job look
'

test_expect_success 'a machine is down, and comes back' '
	cluster_kill node-1 && cluster_kill oracle-1 && ! is_well && sql "UPDATE item SET name = 10 WHERE id = 1" && job back && test_within 30 is_well &&
	test_within 30 job events && grep "node 1	started	.*after a kill" said && grep "oracle 1	started	.*after a kill" said
'

test_expect_success 'upgrade' '
	for machine in 1 2 3; do
		address=127.0.0.1:$((cluster_base + machine)),127.0.0.1:$((cluster_base + 20 + machine)) &&
		job restart && sql "SELECT count(*) FROM item" || return
	done && job upgrade && test_within 30 is_well
'

backups=$trash/backups
test_expect_success 'a report shows the backups' '
	ddb-backup full --hold 25h "$backups" && ddb-backup incr "$backups" && job report && grep -i "</html>" night.html &&
	ddb-console --report --backups "$backups" >night.html && grep "any moment from" night.html
'

# A cascade, a trigger, a sequence and an owner: what a careless way back would set off or lose.
cat >shop.sql <<'EOF'
CREATE ROLE app LOGIN;
CREATE TABLE sale (item int REFERENCES item ON DELETE CASCADE, n serial);
ALTER TABLE sale OWNER TO app;
CREATE TABLE audit (what int);
CREATE FUNCTION audited() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (NEW.n); RETURN NEW; END $$;
CREATE TRIGGER audits AFTER INSERT ON sale FOR EACH ROW EXECUTE FUNCTION audited();
GRANT ALL ON audit TO app;
INSERT INTO sale (item) VALUES (1), (2);
EOF
shop() {
	sql "SELECT * FROM item; SELECT * FROM sale ORDER BY n; SELECT count(*) FROM audit" | xargs
}
# Deletes rows, and then changes another.
mistake() {
	sql "UPDATE item SET name = 20 WHERE id = 2" && time=$(ddb-oracle time --no-header | cut -f 2 | tr T " " | tr -d Z) && sql "SELECT 1" &&
		sql "DELETE FROM item WHERE id > 1; UPDATE item SET name = name + 1"
}

if command -v psql >/dev/null; then
	test_expect_success 'deleted rows come back; newer changes and other tables stay as they are' '
		psql -Xq -v ON_ERROR_STOP=1 "$DDB_PG" -f shop.sql && mistake && job changes && test "$(grep -c delete said)" = 2 &&
		ddb-backup incr "$backups" && job missing && test "$(shop)" = "1 11 2 20 300 3 1 1 2 2 2" &&
		job database && test "$(ddb-route --database ddb_then --no-header -c "SELECT name FROM item WHERE id = 1")" = 10
	'

	test_expect_success 'a dropped table comes back for its owner, with its sequence and trigger' '
		sql "DROP TABLE sale" && job save && job history && eval "$(grep "^drop table" said | cut -f 6)" && test "$(shop)" = "1 11 2 20 300 3 1 1 2 2 2" &&
		test "$(psql -XAtq -U app "$DDB_PG" -c "INSERT INTO sale (item) VALUES (1) RETURNING n > 2")" = t && test "$(sql "SELECT count(*) FROM audit")" = 3
	'

	test_expect_success 'rows are taken back by hand' '
		mistake && ddb-backup incr "$backups" && job restore && test "$(sql "SELECT * FROM item; SELECT count(*) FROM sale" | xargs)" = "1 12 2 20 300 3 2"
	'
else
	test_skip 'rows and tables come back' 'psql is missing'
	for name in changes missing database save history restore; do : >"ran-$name"; done
fi

# shellcheck disable=SC2120  # test_start passes some
pg() {
	psql -XAtq -h "$trash" ddb "$@"
}
blocker() {
	session=$(ddb-route sessions --tsv | awk -F '\t' 'NR == 1 { for (i = 1; i <= NF; i++) at[$i] = i; next } $at["blocked_by"] ~ /^[0-9]/ { print $at["blocked_by"] }') &&
		test -n "$session"
}
if command -v psql >/dev/null; then
	test_expect_success 'a session blocks others' '
		test_start gateway ddb-route --pg "unix:$trash/.s.PGSQL.5432" --slow 200ms --log gateway.log && test_within 30 grep -q "serves PostgreSQL" gateway.log &&
		mkfifo holder && { pg <holder >held 2>&1 & } && exec 3>holder && echo "BEGIN; SELECT id FROM item WHERE id = 1 FOR UPDATE;" >&3 && test_within 20 grep -x 1 held &&
		test_start waiter pg -c "UPDATE item SET name = 11 WHERE id = 1" && test_within 20 blocker && sleep 0.2 && job blocked &&
		wait "$(cat waiter.pid)" && rm waiter.pid && exec 3>&- && test "$(sql "SELECT name FROM item WHERE id = 1")" = 11
	'

	test_expect_success 'it is slow' '
		test_within 30 job slow && grep -i "UPDATE item SET" said && test_within 10 job slow-log && grep -i "event=slow_statement.*UPDATE item" said && test_stop gateway
	'
else
	test_skip 'a session blocks others; it is slow' 'psql is missing'
	: >ran-blocked && : >ran-slow && : >ran-slow-log
fi

test_expect_success 'a machine of three is lost: the new one comes first' '
	node=2 && member=$(ddb-oracle members --tsv | awk -F "\t" "/:$(cluster_port oracle-2)/ { print \$1 }") && ! ddb-split drain $node &&
	cluster_up -a -n 4 && job add && grep ":$(cluster_port node-4)" said && cluster_kill node-2 && cluster_kill oracle-2 && job lose &&
	address=127.0.0.1:$(cluster_port oracle-4) && test_start oracle-4 ddb-oracle serve --data oracle-4 --listen "$address" --join "$DDB_ORACLE" &&
	test_within 20 grep -q "waits to be added" oracle-4.err && job join && DDB_ORACLE=$(ddb-oracle get cluster/oracles --no-header | cut -f 2) &&
	test_within 30 is_well && test "$(sql "SELECT count(*) FROM item")" = 3
'

test_expect_success 'a disk is full: another machine takes its ranges' '
	test_start node-5 ddb-node serve --data node-5 --listen "127.0.0.1:$(cluster_port node-5)" && test_within 20 grep -q serves node-5.err &&
	node=3 && job disk && ddb-split list --no-header | cut -f 5 >nodes && ! grep 3 nodes && test_within 30 is_well
'

test_expect_success 'the logs tell of all that' '
	test_within 20 eval "job logs >/dev/null && grep event=replica_dropped said" &&
	for event in started stopped peer_silent peer_back elected replica_built split_off in_charge; do grep -q "event=$event" said || return; done
'

test_expect_success 'most machines are lost: nothing is done in haste' '
	cluster_kill node-1 && ! test_stop node-5 KILL && { job recover || :; } && grep -e "try again after that" -e --yes said && test_expect_code 2 is_well
'

test_expect_success 'then the last node goes on alone' '
	test_within 60 job recover && job recover-yes && job full && sql "INSERT INTO item VALUES (4, 4)" && test "$(sql "SELECT count(*) FROM item")" = 4 &&
	ddb-backup list --no-header "$backups" | tail -n 1 | grep ^full
'

test_expect_success 'no job of the page is left out, and it has each event of a store' '
	for file in job-*; do test -e "ran-${file#job-}" || return; done &&
	grep -ohE "\"(event=[a-z_]+|(peer|disk)_[a-z_]+)" "$top/libshared/server/event_log.cpp" | sed "s/^\"//; s/^event=//" >events && test -s events &&
	for event in $(cat events); do grep -q "^[.]It Li.* $event\\b" "$top/man/ddb-oncall.7" || return; done
'

test_done
