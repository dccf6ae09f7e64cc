#!/bin/sh
# Users, what they may do, and how they come in (SE6 to SE12).
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

command -v psql >/dev/null || test_skip_all 'there is no psql: install postgresql-client'
unset PGPASSWORD PGHOST PGPORT PGUSER PGDATABASE PGPASSFILE
HOME=$PWD
export HOME

# sql NAME PASSWORD [option...]: by psql. remote: by the gateway's own protocol.
sql() {
	sql_user=$1 sql_password=$2
	shift 2
	PGPASSWORD=$sql_password psql -X -q -t -A -h 127.0.0.1 -p "$pg" -U "$sql_user" ddb "$@"
}
remote() {
	remote_user=$1 remote_password=$2
	shift 2
	PGPASSWORD=$remote_password ddb-route -r "127.0.0.1:$rpc" -U "$remote_user" --no-header "$@"
}
serves() {
	test_start gate ddb-route --listen "127.0.0.1:$rpc" --pg "127.0.0.1:$pg" --audit audit.log "$@" && test_within 10 grep "serves PostgreSQL" gate.err
}

test_set_up 'a cluster, roles, and a gateway that asks for passwords' '
	cluster_up -m 1 && rpc=$((cluster_base + 50)) pg=$((cluster_base + 51)) && ddb-keys -d keys authority && ddb-keys -d keys gateway gate 127.0.0.1 && ddb-keys -d keys user ada &&
	ddb-route -c "CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT); INSERT INTO t VALUES (1, '\''one'\''), (2, '\''two'\''); CREATE ROLE ada LOGIN PASSWORD '\''love '\'''\''lace'\''; CREATE USER boss SUPERUSER PASSWORD '\''boss'\''" &&
	export DDB_CERTS="$PWD/keys/gate" && serves --auth password && unset DDB_CERTS
'

test_expect_success 'SE6: by password, bound to the connection, by certificate; and not otherwise' '
	test "$(sql ada "love '\''lace" -c "SELECT current_user")" = ada &&
	test "$(PGCHANNELBINDING=require sql ada "love '\''lace" -c "SELECT 1")" = 1 && test "$(PGSSLMODE=disable sql ada "love '\''lace" -c "SELECT 2")" = 2 &&
	test "$(PGSSLMODE=verify-full PGSSLROOTCERT=keys/ca.crt sql ada "love '\''lace" -c "SELECT 3")" = 3 &&
	test "$(PGSSLCERT=keys/ada.crt PGSSLKEY=keys/ada.key sql ada "" -w -c "SELECT 4")" = 4 &&
	test_expect_code 2 sql ada wrong -c "SELECT 1" 2>wrong && test_expect_code 2 sql eve wrong -c "SELECT 1" 2>unknown && sed s/eve/ada/g unknown | test_cmp wrong - &&
	grep "event=log_in_refused role=ada" gate.err && test "$(ddb-route status --tsv "127.0.0.1:$rpc" | wc -l)" = 2
'

test_expect_success 'SE6: a hash of PostgreSQL lets in who knows the password, and not who knows the hash; and a letter is one however it is typed' '
	hash="md5$(printf oldoneold | md5sum | cut -d " " -f 1)" && sql boss boss -c "CREATE ROLE old LOGIN PASSWORD '\''$hash'\''" 2>err && grep "MD5-encrypted" err &&
	test "$(sql old oldone -c "SELECT current_user")" = old && test_expect_code 2 sql old "$hash" -c "SELECT 1" && test_expect_code 77 remote old oldone -c "SELECT 1" 2>err && grep "set it again" err &&
	sql boss boss -c "ALTER ROLE old PASSWORD '\''caf$(printf "\303\251")'\''" && composed=$(printf "caf\303\251") && apart=$(printf "cafe\314\201") &&
	test "$(sql old "$composed" -c "SELECT 1")$(sql old "$apart" -c "SELECT 2")$(remote old "$apart" -c "SELECT 3")" = 123 && sql boss boss -c "DROP ROLE old"
'

test_expect_success 'SE8: ddb-route -r is the whole shell, with nothing but what the user may do' '
	test_expect_code 77 remote ada "love '\''lace" -c "SELECT a FROM t" 2>err && grep "permission denied for table t: its owner can GRANT SELECT ON t" err &&
	remote boss boss -c "GRANT SELECT ON t TO ada" && test "$(remote ada "love '\''lace" -c "SELECT a FROM t ORDER BY id LIMIT 1")" = one &&
	test_expect_code 77 remote ada wrong -c "SELECT 1" &&
	echo "127.0.0.1:$rpc:*:ada:love '\''lace" >.pgpass && chmod 600 .pgpass && test "$(ddb-route -r "127.0.0.1:$rpc" -U ada --no-header -c "SELECT 5")" = 5 &&
	seq 1 3000 | sed "s/\$/,x/" >rows.csv && PGPASSWORD=boss ddb-route import -r "127.0.0.1:$rpc" -U boss --create --csv rows.csv many >imported && cat imported &&
	remote boss boss -c .dump >by_gateway && ddb-route -c .dump >by_cluster && test_cmp by_cluster by_gateway && PGPASSWORD=boss ddb-dump -r "127.0.0.1:$rpc" -U boss | test_cmp by_cluster - &&
	printf "BEGIN;\nINSERT INTO t VALUES (3, 4);\nROLLBACK;\nSELECT count(*) FROM t;\n" | remote boss boss >count && test "$(cat count)" = 2 &&
	remote boss boss -c "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300000) SELECT i, printf('\''%0300d'\'', i) FROM n" | tail -n 1 | cut -f 1 >last && test "$(cat last)" = 300000
'

test_expect_success 'psql shows roles and rights, and a dump takes them along' '
	sql boss boss -c "CREATE ROLE readers; GRANT readers TO ada; GRANT SELECT (a), UPDATE (a) ON t TO readers; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers" &&
	sql boss boss -c "\\du" >"du" && cat du && grep "^ada|\(|{readers}\)\?$" du && grep "^readers|Cannot login\(|{}\)\?$" du &&
	sql boss boss -c "\\dp t" >dp && cat dp && grep "ada=r/" dp && grep "readers=rw/" dp && sql boss boss -c "\\ddp" >ddp && cat ddp && grep "readers=r/" ddp &&
	sql ada "love '\''lace" -c "SELECT has_table_privilege('\''t'\'', '\''SELECT'\''), has_table_privilege('\''t'\'', '\''DELETE'\'')" >has && grep "^t|f$" has
'

test_expect_success 'SE9: the catalogs show what one may see' '
	sql boss boss -c "CREATE TABLE vault (id int PRIMARY KEY, t int REFERENCES t); CREATE VIEW secret AS SELECT id FROM vault; CREATE TYPE mood AS ENUM ('\''fine'\''); CREATE TABLE felt (m mood); REVOKE ALL ON vault, secret FROM readers" &&
	sql ada "love '\''lace" -c "\\d" >d && cat d && grep "|felt|" d && grep "|t|" d && ! grep -e vault -e secret d && test "$(sql ada "love '\''lace" -c "SELECT count(*) FROM pg_class WHERE relname LIKE '\''vault%'\''")" = 0 &&
	sql ada "love '\''lace" -c "SELECT conname FROM pg_constraint; SELECT table_name FROM information_schema.columns; SELECT indexname FROM pg_indexes" >names && ! grep vault names && grep felt names &&
	test_expect_code 1 sql ada "love '\''lace" -c "SELECT '\''vault'\''::regclass" 2>err && grep "does not exist" err && test "$(sql ada "love '\''lace" -c "SELECT m FROM felt")" = "" &&
	sql ada "love '\''lace" -c "SELECT has_table_privilege('\''vault'\'', '\''SELECT'\'')" >has && grep f has &&
	remote ada "love '\''lace" -c .tables >tables && cat tables && grep felt tables && ! grep -e vault -e secret tables && remote boss boss -c .tables | grep vault &&
	sql ada "love '\''lace" -c "CREATE TEMP TABLE own (a int)" -c "\\d" >d && grep "|own|" d && sql boss boss -c "DROP VIEW secret; DROP TABLE vault; DROP TABLE felt"
'

test_expect_success 'SE10: a REVOKE holds at every gateway once it is answered, also while a statement runs' '
	test_start long env PGPASSWORD="love '\''lace" ddb-route -r "127.0.0.1:$rpc" -U ada -c "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000000) SELECT count(*) FROM n, t" && sleep 0.3 &&
	ddb-route -c "REVOKE SELECT ON t FROM ada; REVOKE readers FROM ada" && test_expect_code 77 remote ada "love '\''lace" -c "SELECT a FROM t" 2>err && grep "permission denied" err && { kill "$(cat long.pid)" 2>/dev/null || true; }
'

test_expect_success 'SE11: who guesses has to wait, others do not' '
	since=$(date +%s%N) && for i in 1 2 3 4 5; do test_expect_code 77 remote ada guess -c "SELECT 1" 2>/dev/null || return; done &&
	took=$((($(date +%s%N) - since) / 1000000)) && echo "$took ms" && test "$took" -gt 1000 && since=$(date +%s%N) && remote boss boss -c "SELECT 1" &&
	test_grant 800 && test "$((($(date +%s%N) - since) / 1000000))" -lt "$test_granted"
'

test_expect_success 'SE12: the audit says who did what, and no password' '
	remote boss boss -c "ALTER TABLE t SET (audit = true); CREATE VIEW v AS SELECT a FROM t; GRANT SELECT ON v TO ada; ALTER ROLE ada PASSWORD '\''hidden'\''" && remote ada hidden -c "SELECT count(*) FROM v" && ! remote ada hidden -c "CREATE TABLE x (a)" &&
	cat audit.log && grep "log-in role=\"ada\" address=127.0.0.1 outcome=refused" audit.log && grep "role=\"boss\" address=127.0.0.1 kind=\"CREATE VIEW\" object=\"v\" outcome=ok" audit.log &&
	test_expect_code 2 sql "eve\" address=10.9.9.9 outcome=ok x=\"" guess -c "SELECT 1" && ! grep "role=[^ ]*[^\"]\" address=10.9.9.9" audit.log && grep "role=\"eve\"\" address" audit.log && ! grep "role=eve address=10" gate.err &&
	grep "role=\"ada\" .*kind=\"SELECT\" object=\"t\" outcome=ok" audit.log && grep "role=\"ada\" .*kind=\"CREATE TABLE\" object=\"x\" outcome=refused" audit.log && ! grep hidden audit.log gate.err
'

test_expect_success 'tools that work in another database use the roles of the cluster' '
	sql boss boss -c "CREATE DATABASE shop" -c "CREATE DATABASE copy" &&
	ddb-route --database shop -c "CREATE TABLE pay (n INT); INSERT INTO pay VALUES (5); CREATE USER clerk PASSWORD '\''c'\''; GRANT SELECT ON pay TO clerk" &&
	test "$(remote clerk c --database shop -c "SELECT n FROM pay")" = 5 && test_expect_code 77 remote ada hidden --database shop -c "SELECT n FROM pay"
'

test_expect_success 'a dump keeps owners and grants, and opens no function whose owner is missing' '
	sql boss boss -c "\\c shop" -c "CREATE FUNCTION paid() RETURNS int LANGUAGE sql SECURITY DEFINER RETURN (SELECT n FROM pay)" -c "ALTER FUNCTION paid OWNER TO clerk" &&
	ddb-dump --database shop >shop.sql && ddb-route --database copy shop.sql && ddb-dump --database copy | test_cmp shop.sql - &&
	test "$(sql ada hidden -c "\\c copy" -c "SELECT paid()")" = 5 && ddb-route --database copy -c "REVOKE ALL ON pay FROM clerk" &&
	test_expect_code 1 sql ada hidden -c "\\c copy" -c "SELECT paid()" 2>err && grep "denied for table pay" err &&
	sed s/clerk/gone/g shop.sql | ddb-route 2>err && test "$(grep -c "not restored: role .gone." err)" = 1 &&
	test_expect_code 1 sql ada hidden -c "SELECT paid()" 2>err && grep "denied for function" err
'

test_expect_success 'SE22: what a load leaves without its owner does not act with the rights of the loader' '
	sql boss boss -c "CREATE DATABASE lent OWNER clerk" -c "CREATE DATABASE left_over" &&
	sql clerk c -c "\\c lent" -c "CREATE TABLE log (who text); CREATE VIEW v AS TABLE log" \
		-c "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS '\''BEGIN NEW.who = current_user; RETURN NEW; END'\''" \
		-c "CREATE TRIGGER note BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION note()" &&
	ddb-dump --database lent >lent.sql && sed s/clerk/gone/g lent.sql | ddb-route --database left_over 2>err &&
	test "$(grep -c "no owner to act as" err)" = 3 && ddb-route --database left_over -c "GRANT ALL ON log, v TO ada" &&
	for statement in "TABLE v" "INSERT INTO log VALUES (1)"; do
		test_expect_code 1 sql ada hidden -c "\\c left_over" -c "$statement" 2>err && grep "owned it does not exist" err || return 1
	done &&
	ddb-dump --database left_over >left.sql && ddb-route --data again left.sql 2>err && test "$(grep -c "no owner to act as" err)" = 3 &&
	sql boss boss -c "\\c left_over" -c "ALTER TABLE log OWNER TO ada" &&
	test_expect_code 1 sql ada hidden -c "\\c left_over" -c "INSERT INTO log VALUES (1)" 2>err && grep "note().*owned it does not exist" err &&
	sql boss boss -c "\\c left_over" -c "ALTER FUNCTION note OWNER TO ada" &&
	test "$(sql ada hidden -c "\\c left_over" -c "INSERT INTO log VALUES (1) RETURNING who")" = ada &&
	sql boss boss -c "DROP DATABASE lent" -c "DROP DATABASE left_over"
'

test_expect_success 'SE22: a dump without functions carries the owners of its views too' '
	ddb-route --data viewed -c "CREATE USER gone; CREATE TABLE t (n); CREATE VIEW v AS SELECT n FROM t; ALTER VIEW v OWNER TO gone" &&
	ddb-dump --data viewed >viewed.sql && ddb-route --data reviewed viewed.sql 2>err && grep "no owner to act as for view v" err
'

test_expect_success 'an option that would restrict a program is obeyed or refused' '
	ddb-route --auth password -c "SELECT 1" 2>err && grep "no effect" err &&
	for options in "-U clerk" "-U clerk --data again"; do
		eval "set -- $options" && test_expect_code 64 ddb-route "$@" -c "DELETE FROM t" || return 1
	done &&
	test_expect_code 64 ddb-route -r "127.0.0.1:$rpc" -U "" -c "DELETE FROM t" &&
	echo 9,nine >more.csv && test_expect_code 64 ddb-route import -U clerk --no-header more.csv t &&
	test_expect_code 64 ddb-dump -U clerk 2>err && grep -e "-U needs -r" err &&
	test_expect_code 64 ddb-route --readonly --pg 127.0.0.1:0 && test_expect_code 64 ddb-route -U clerk --pg 127.0.0.1:0
'

test_expect_success 'an owner loads a dump, and an adopted database keeps the PRAGMA of SQLite' '
	sql boss boss -c "CREATE DATABASE own OWNER ada" && remote ada hidden --database own shop.sql &&
	ddb-route --database own -c "CREATE TABLE tree (id INTEGER PRIMARY KEY, up REFERENCES tree); GRANT INSERT ON tree TO clerk" &&
	orphan="PRAGMA foreign_keys = OFF; INSERT INTO tree VALUES (1, 2)" && test_expect_code 77 remote clerk c --database own -c "$orphan" &&
	ddb-dump --database own -t tree --sqlite app.db && ddb-sqlite adopt app.db && ddb-route --database app -c "GRANT INSERT ON tree TO clerk" &&
	remote clerk c --database app -c "$orphan"
'

test_expect_success 'a connection limit holds' '
	ddb-route -c "CREATE USER single PASSWORD '\''s'\'' CONNECTION LIMIT 1" &&
	sql single s -c "\\! ddb-route -r 127.0.0.1:$rpc -U single -c \"SELECT 1\"; psql -X -h 127.0.0.1 -p $pg -U single -l; true" 2>err &&
	grep "^psql.*too many connections" err && grep "^ddb-route.*too many connections" err
'

test_expect_success 'many roles get a key each; they log in with their settings, and come back from a backup' '
	ddb-backup full --rate 0 saved && seq 64 | sed "s/.*/CREATE USER u&;/" | sql boss boss && ddb-oracle get schema/access/common &&
	sql boss boss -c "ALTER ROLE u7 PASSWORD '\''u'\''" -c "GRANT ALL ON t TO u7" -c "ALTER ROLE u7 SET default_transaction_read_only = on" \
		-c "ALTER ROLE u7 RENAME TO seven" && test "$(sql seven u -c "SHOW transaction_read_only")" = on &&
	! remote seven u -c "DELETE FROM t" 2>err && grep "read.\?only" err &&
	ddb-backup incr --rate 0 saved && ddb-backup restore --data restored saved && ddb-route --data restored -c "SET ROLE seven; SELECT * FROM t"
'

test_expect_success 'a role that owns something stays, and says what' '
	sql boss boss -c "GRANT CREATE ON SCHEMA public TO ada" && sql ada hidden -c "CREATE TABLE hers (a int)" && test_expect_code 1 sql boss boss -c "DROP ROLE ada" 2>err && cat err && grep "owner of table hers" err &&
	sql boss boss -c "DROP TABLE hers" -c "DROP OWNED BY ada" && test_expect_code 1 sql boss boss -c "SET ddb.strict = on" -c "DROP ROLE ada" 2>err && grep "in database own" err &&
	sql ada hidden -c "\\c own" -c "CREATE VIEW peek AS TABLE tree; GRANT SELECT ON peek TO clerk" \
		-c "CREATE FUNCTION peeked() RETURNS bigint LANGUAGE sql SECURITY DEFINER RETURN (SELECT count(*) FROM tree)" &&
	sql boss boss -c "DROP ROLE ada" && test_expect_code 2 sql ada hidden -c "SELECT 1"
'

test_expect_success 'what a dropped role has left in another database gains no rights, also in a copy' '
	sql boss boss -c "CREATE DATABASE heir TEMPLATE own" -c "CREATE DATABASE loaded" && ddb-dump --database own >own.sql && ddb-route --database loaded own.sql &&
	for database in own heir loaded; do
		sql clerk c -c "\\c $database" -c "\\dt" &&
		test_expect_code 1 sql clerk c -c "\\c $database" -c "TABLE peek" 2>err && grep -e denied -e "any more" err &&
		test_expect_code 1 sql clerk c -c "\\c $database" -c "SELECT peeked()" 2>err && grep -e denied -e "any more" err || return
	done &&
	sql boss boss -c "\\c heir" -c "ALTER FUNCTION peeked OWNER TO boss" -c "SELECT peeked()" && test_stop gate
'

test_expect_success 'SE7: nobody is trusted from afar by mistake' '
	test_expect_code 77 ddb-route --listen "0.0.0.0:$rpc" 2>err && grep -e "--certs" err &&
	test_expect_code 77 env DDB_CERTS="$PWD/keys/gate" ddb-route --listen "0.0.0.0:$rpc" --auth trust 2>err && grep -e "--auth password" err
'

test_done
