#!/bin/sh
# Rows expire by the rules of their tables: by command or by upkeep, in each database, and seen by triggers and feeds.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

lite() {
	ddb-route --no-header -c "$@"
}

# old COUNT: as many more rows that have expired.
old() {
	lite "INSERT INTO visit (at) SELECT datetime('now', '-40 days') FROM generate_series(1, $1)"
}

has_rows() {
	test "$(lite "SELECT count(*) FROM visit")" = "$1"
}

cat >lite.sql <<'EOF'
CREATE TABLE visit (id INTEGER PRIMARY KEY, at TEXT);
ALTER TABLE visit ALTER COLUMN at EXPIRE AFTER '30 days';
INSERT INTO visit (at) VALUES (datetime('now', '-29 days')), (NULL), ('yesterday'), ('12:30');
EOF
cat >pg.sql <<'EOF'
CREATE TABLE login (id int PRIMARY KEY, ends timestamptz);
CREATE TABLE token (login int REFERENCES login ON DELETE CASCADE);
CREATE TABLE ended (login int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO ended VALUES (OLD.id); RETURN OLD; END $$;
CREATE TRIGGER note AFTER DELETE ON login FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE login ALTER COLUMN ends EXPIRE AFTER '1 hour';
INSERT INTO login VALUES (1, now() - interval '61 minutes'), (2, now() - interval '59 minutes'), (3, 'infinity');
INSERT INTO token VALUES (1), (2);
CREATE TABLE twin (LIKE login INCLUDING ALL);
EOF

test_expect_success 'rules in two databases, set in both dialects' '
	cluster_up -m 1 && pg_up && ddb-route lite.sql && old 30 && answer "CREATE DATABASE other" && sql --dbname=other --file=pg.sql
'

test_expect_success 'a dry run counts what has expired and what is no time' '
	printf "%s\t%s\t%s\t%s\t%s\t%s\n" database table column after expired "no time" "" visit at "30 days" 30 2 other login ends "1 hour" 1 1 >expected &&
	ddb-route expire --dry-run >out && test_cmp expected out && has_rows 34 &&
	test_expect_code 1 ddb-route expire login 2>err && grep "no table login with a rule" err &&
	test_expect_code 1 ddb-route expire --database none 2>err && grep "no database none" err
'

test_expect_success 'it deletes in small transactions, which a feed sees' '
	ddb-changes --cursor cursor --once && ddb-route expire --batch 10 --no-header visit | grep "	visit	at	30 days	30	0" && has_rows 4 &&
	ddb-changes --cursor cursor --once >changes && test "$(grep -c "\"delete\"" changes)" = 30 &&
	test "$(grep "\"delete\"" changes | sed "s/.*\"ts\":\([^,]*\),.*/\1/" | sort -u | wc -l)" = 3
'

test_expect_success 'foreign keys and the triggers of PostgreSQL see it' '
	ddb-route expire -q >out && test_cmp /dev/null out &&
	test "$(lite "SELECT (SELECT group_concat(id) FROM login), token.login, ended.login FROM token, ended" --database other)" = "2,3	2	1"
'

test_expect_success 'it keeps to its rate, and a signal stops it' '
	old 1000 && test_start slow ddb-route expire --rate 1 && has_begun() { ! has_rows 1004; } && test_within 30 has_begun &&
	test_expect_code 143 test_stop slow && test "$(lite "SELECT count(*) FROM visit")" -gt 900
'

test_expect_success 'a row that a foreign key keeps is reported, and the others go' '
	lite "CREATE TABLE bill (visit REFERENCES visit); INSERT INTO bill SELECT max(id) - 5 FROM visit" &&
	test_expect_code 1 ddb-route expire -q --rate 0 2>err && grep "visit: 1 expired rows stay: FOREIGN KEY" err && has_rows 5 && lite "DROP TABLE bill"
'

test_expect_success 'a dump has the rule' '
	ddb-dump | ddb-route --data copy && ddb-route expire --data copy --no-header | grep "	visit	at	30 days	1	0"
'

test_expect_success 'upkeep deletes as well, unless it is told not to' '
	ddb-oracle put config/expire_interval 0 && old 10 && sql --dbname=other --command="UPDATE login SET ends = now() - interval '\''1 day'\''" &&
	test_start auto ddb-split auto --every 100ms && test_within 30 grep -q event=in_charge auto.err && has_rows 15 &&
	ddb-oracle put config/expire_interval 1 && test_within 30 grep "event=expired.*2 rows of other:login" auto.err && test_within 30 has_rows 4 &&
	test "$(lite "SELECT count(*) FROM ended" --database other)" = 3 &&
	ddb-oracle put config/expire_rate 1 && old 1000 && test_within 60 has_begun && test_stop auto && ! grep event=trouble auto.err &&
	test "$(lite "SELECT count(*) FROM visit")" -gt 900
'

test_expect_success 'triggers run with the rights of the owner of the table' '
	answer "CREATE ROLE ada; CREATE TABLE own (at date); ALTER TABLE own OWNER TO ada; INSERT INTO own VALUES ('\''2020-01-01'\'')" &&
	lite "CREATE TRIGGER sweeps AFTER DELETE ON own BEGIN DELETE FROM visit; END; ALTER TABLE own ALTER at EXPIRE AFTER '\''1d'\''" &&
	test_expect_code 77 ddb-route expire own 2>err && grep "permission denied" err && ! has_rows 0
'

test_expect_success 'ddb-status shows a rule that fails, until it works' '
	test_expect_code 1 ddb-status check >out && grep "table own, expiry by at after 1 day.*permission denied" out &&
	lite "DROP TRIGGER sweeps" && ddb-route expire own && ! ddb-status check | grep "table own" &&
	lite "INSERT INTO own VALUES (unixepoch())" && test_expect_code 1 ddb-route expire own && ddb-status jobs | grep "own.*in another form"
'

cat >shop.sql <<'EOF'
CREATE TABLE cart (id int PRIMARY KEY, at timestamp DEFAULT now());
CREATE TABLE line (id int PRIMARY KEY, cart int REFERENCES cart ON DELETE CASCADE);
CREATE TABLE remark (line int REFERENCES line ON DELETE CASCADE);
CREATE TABLE audit (n serial, who text DEFAULT current_user, said text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
	IF OLD.id = 4 THEN RAISE 'not this one'; END IF;
	PERFORM pg_notify('gone', OLD.id::text), pg_advisory_xact_lock(1), txid_current(), pg_backend_pid(), inet_client_addr(), current_schema, version();
	PERFORM FROM pg_class, pg_roles, pg_database, pg_stat_activity; RAISE NOTICE 'gone';
	INSERT INTO audit (said) VALUES (concat_ws(' ', session_user, current_database(), current_setting('TimeZone'), now() > '2020-01-01'));
	RETURN NULL;
END $$;
CREATE TRIGGER note AFTER DELETE OR UPDATE ON cart FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE cart ALTER at EXPIRE AFTER '1 hour';
ALTER TABLE cart OWNER TO ada; ALTER TABLE audit OWNER TO ada;
INSERT INTO cart VALUES (1, now() - interval '3 hours'), (2, DEFAULT); INSERT INTO line VALUES (1, 1); INSERT INTO remark VALUES (1);
EOF

test_expect_success 'JB5: nothing expires until the last foreign key of a dump is there' '
	answer "CREATE DATABASE shop" && answer "CREATE DATABASE loaded" && answer "ALTER DATABASE shop SET timezone = '\''America/Los_Angeles'\''" &&
	sql --dbname=shop --file=shop.sql 2>err && grep "has no time zone" err && pg_dump shop | grep -v "restrict " >dump.sql &&
	last=$(grep -n "^ALTER TABLE ONLY public.remark" dump.sql | tail -n 1 | cut -d : -f 1) && head -n "$((last - 1))" dump.sql | sql --dbname=loaded &&
	ddb-route expire --database loaded && ddb-status jobs | grep "^loaded.*until the foreign keys" &&
	tail -n "+$last" dump.sql | sql --dbname=loaded && ddb-route expire --database loaded &&
	test "$(lite "SELECT count(*) FROM remark; DROP TABLE remark" --database loaded)" = 0 && ddb-route expire --database loaded 2>err && test_cmp /dev/null err
'

test_expect_success 'JB4: times are in the zone of the database, and triggers have a session of the owner' '
	lite "INSERT INTO cart VALUES (4, datetime(2451545))" --database shop &&
	is_notified() { echo "SELECT 1;" && grep -q notification out; } &&
	{ printf "%s\n" "LISTEN gone;" "\\! ddb-route expire --database shop" && test_within 60 is_notified && echo "SELECT pg_sleep(1);"; } |
		sql --dbname=shop >out 2>&1 && cat out &&
	grep "1 expired rows stay: not this one" out && test "$(grep -c "notification \"gone\"" out)" = 1 &&
	test "$(lite "SELECT group_concat(id), who, said FROM cart, audit" --database shop)" = "2,4	ada	ada shop America/Los_Angeles t"
'

test_expect_success 'JB5: nor does a row expire while a dump is loaded in batches' '
	answer "CREATE DATABASE batched" && ddb-dump --database shop -t cart >cart.sql &&
	is_held() { ddb-route expire --database batched 2>&1 | grep "until the load"; } &&
	{ cat cart.sql && test_within 60 is_held >held; } | ddb-route --database batched --batch 1 && test -s held && ! is_held
'

test_expect_success 'it ends' 'test_stop pg && cluster_down'

test_done
