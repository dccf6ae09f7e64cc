#!/bin/sh
# PostgreSQL's own clients against ddb-route --pg.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

test_set_up 'a cluster, and a gateway with --pg' 'cluster_up -n 1 -m 1 && pg_up'

test_expect_success 'psql: tables, rows, errors with their place' '
	sql >out <<-\EOF &&
	CREATE TABLE demo (id integer PRIMARY KEY, v varchar(9) NOT NULL DEFAULT $$x$$, n numeric(10,2));
	CREATE INDEX demo_n ON demo (n);
	CREATE VIEW demo_view AS SELECT v FROM demo;
	INSERT INTO demo VALUES (1, E'\''a\tb'\'', 1.5), (2, '\''two'\'', NULL);
	EOF
	test "$(answer "SELECT n, v FROM demo WHERE id = 1")" = "1.50|a	b" &&
	test "$(answer "SELECT count(*) FROM demo WHERE v ~ '\''^t.o$'\''")" = 1 &&
	test_expect_code 1 sql --command="SELECT nonsense FROM demo" 2>err && grep "column .nonsense. does not exist" err && grep "^ *^$" err &&
	test_expect_code 1 sql --set=VERBOSITY=verbose --command="INSERT INTO demo VALUES (1, 2, 3, 4)" --command="" 2>err && grep "42601" err
'

test_expect_success 'psql: what PostgreSQL refuses changes nothing here' '
	sql --command="CREATE TABLE ticket (id int, status text)" --command="INSERT INTO ticket VALUES (1, '\''open'\''), (2, '\''open'\'')" &&
	test_expect_code 1 sql --command="DELETE FROM ticket WHERE \"archived\" <> '\''yes'\''" 2>err && grep archived err &&
	test "$(answer "/* a /* b */ DROP TABLE ticket; */ SELECT count(*) FROM ticket")" = 2 &&
	test_expect_code 1 env PGOPTIONS="-c default_transaction_read_only=on" psql --no-psqlrc --command="DELETE FROM ticket" 2>err && grep read-only err &&
	test "$(answer "SELECT count(*) FROM ticket")" = 2 && sql --command="DROP TABLE ticket"
'

has_no_transaction() {
	test "$(answer "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'")" = 0
}

test_expect_success 'psql: a statement that takes longer than it may, and a transaction that waits' '
	test_expect_code 1 sql --command="SET statement_timeout = 200" --command="SELECT count(*) FROM generate_series(1, 2000000000)" 2>err && grep "statement timeout" err &&
	{
		: >out && echo "SET idle_in_transaction_session_timeout = 200; BEGIN \; SELECT 1;" &&
		test_within 30 grep -q 1 out && test_within 30 has_no_transaction && echo "SELECT 2;"
	} | test_expect_code 2 sql --tuples-only >out 2>err && grep "idle-in-transaction" err && ! grep 2 out
'

test_expect_success 'psql: queries that may be recent find their own session'\''s writes, and those of another one that tells what it has seen' '
	seen=$(sql --no-align --tuples-only --command="UPDATE demo SET n = 7 WHERE id = 1" --command="SHOW ddb.seen") && test "$seen" -gt 0 &&
	test "$(PGOPTIONS="-c ddb.as_of_system_time=recent -c ddb.seen=$seen" answer "SELECT n FROM demo WHERE id = 1")" = 7.00 &&
	sql --no-align --tuples-only --command="SET ddb.as_of_system_time = '\''recent 5s'\''" --command="UPDATE demo SET n = 1.5 WHERE id = 1" \
		--command="BEGIN READ ONLY" --command="SELECT n FROM demo WHERE id = 1" --command="COMMIT" --command="SHOW ddb.as_of_system_time" >out &&
	printf "1.50\nrecent 5s\n" >expected && test_cmp expected out &&
	test_expect_code 1 sql --command="SET ddb.as_of_system_time = soon" 2>err && grep "takes an age" err &&
	test_expect_code 1 env PGOPTIONS="-c ddb.as_of_system_time=2200-01-01" psql --no-psqlrc --command="SELECT 1" 2>err && grep "has yet to come" err
'

test_expect_success 'psql: by a local socket, which it looks for in a directory' '
	test_start local ddb-route --pg "unix:$PWD/.s.PGSQL.5432" --log local.log &&
	test_within 30 grep -q "serves PostgreSQL clients on" local.log &&
	test "$(PGHOST=$PWD PGPORT=5432 answer "SELECT count(*) FROM demo")" = 2 && test_stop local
'

test_expect_success 'memory that a statement took goes back while its client stays and asks nothing' '
	kilobytes() { awk "/^$1/ { print \$2 }" "/proc/$pg_pid/status"; } &&
	shrunk() { test "$(kilobytes VmRSS)" -lt $((peak / 2)); } &&
	forget_peak() { echo 5 >"/proc/$pg_pid/clear_refs"; } && forget_peak &&
	rm -f out && mkfifo ask && { sql --no-align --tuples-only <ask >out & } && exec 9>ask &&
	echo "CREATE TABLE big (v text); BEGIN; INSERT INTO big SELECT hex(randomblob(2000)) FROM generate_series(10, 25000) AS i ON CONFLICT DO NOTHING; ROLLBACK; DROP TABLE big; SELECT 1;" >&9 &&
	test_within 30 test -s out && peak=$(kilobytes VmHWM) && echo "$peak KB" && test "$peak" -gt 40000 && test_within 30 shrunk && exec 9>&-
'

test_expect_success 'psql: workers share a queue, each job going to one of them' '
	sql --command="CREATE TABLE job (id int PRIMARY KEY, state text)" --command="INSERT INTO job SELECT i, '\''new'\'' FROM generate_series(1, 60) i" &&
	yes "UPDATE job SET state = '\''run'\'' WHERE id = (SELECT id FROM job WHERE state = '\''new'\'' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id;" | head -n 10 >take.sql &&
	printf "%s\n" 1 2 3 4 | xargs -P 4 -I NR psql --no-psqlrc --quiet --no-align --tuples-only --file=take.sql --output=got.NR &&
	test "$(cat got.? | sort -u | wc -l)" = 40 && test "$(answer "SELECT count(*) FROM job WHERE state = '\''run'\''")" = 40
'

test_expect_success 'psql: a row that another client has locked' '
	mkfifo lock && { sql --no-align --tuples-only <lock >locked & } && exec 9>lock &&
	echo "BEGIN; SELECT id FROM job WHERE id = 50 FOR UPDATE;" >&9 && test_within 30 test -s locked &&
	test_expect_code 1 sql --set=VERBOSITY=sqlstate --command="SELECT id FROM job WHERE id = 50 FOR UPDATE NOWAIT" 2>err && grep 55P03 err &&
	exec 9>&- && unlocked() { sql --command="SELECT id FROM job WHERE id = 50 FOR UPDATE NOWAIT"; } && test_within 30 unlocked && sql --command="DROP TABLE job"
'

test_expect_success 'psql: LISTEN and NOTIFY' '
	has_heard() { echo "SELECT 1;" && grep -q Asynchronous out; } &&
	{ echo "LISTEN news; NOTIFY news, '\''hello'\'';" && test_within 30 has_heard; } | sql >out &&
	grep "Asynchronous notification .news. with payload .hello. received" out
'

test_expect_success 'psql: a transaction that failed, and one of several statements' '
	test_expect_code 3 sql <<-\EOF 2>err &&
	BEGIN;
	INSERT INTO demo VALUES (3, '\''three'\'', 3);
	SELECT 1 FROM nowhere;
	EOF
	grep "relation .nowhere. does not exist" err &&
	test_expect_code 1 sql --command="INSERT INTO demo VALUES (3, '\''x'\'', 3); INSERT INTO demo VALUES (1, '\''x'\'', 1)" 2>err &&
	test "$(answer "SELECT count(*) FROM demo")" = 2
'

test_expect_success 'psql: what backslash commands list' '
	sql --command="\d" >out && grep "public | demo_view *| view" out &&
	sql --command="\dt" >out && grep "public | demo | table" out && ! grep demo_view out &&
	sql --command="\di" >out && grep "public | demo_n    | index | tester | demo" out && grep demo_pkey out &&
	sql --command="\d demo" >out && grep "v      | character varying(9) |           | not null | '\''x'\''" out && grep "demo_pkey. PRIMARY KEY, btree (id)" out &&
	grep "demo_n. btree (n)" out &&
	sql --command="\d+ demo" >out && grep "n      | numeric(10,2)" out &&
	sql --command="\d demo_view" >out && grep "v      | character varying(9)" out &&
	sql --command="ALTER TABLE demo ADD UNIQUE (v, n)" --command="\d demo" >out && grep "demo_v_n_key. UNIQUE CONSTRAINT" out &&
	sql --command="ALTER TABLE demo DROP CONSTRAINT demo_v_n_key" --command="CREATE UNIQUE INDEX api_key ON demo (v, n)" --command="\d demo" >out &&
	! grep demo_v_n_key out && grep "api_key. UNIQUE, btree" out && sql --command="DROP INDEX api_key" &&
	sql --command="\l" >out && grep "ddb  | tester" out &&
	sql --command="CREATE TABLE part (id int CHECK (id > 0), demo integer REFERENCES demo ON DELETE CASCADE, n int[], at time)" &&
	sql --command="\d part" >out && grep "n      | integer\[\]" out && grep "at     | time without time zone" out &&
	grep "\"part_id_check\" CHECK (id > 0)" out && grep "\"part_demo_fkey\" FOREIGN KEY (demo) REFERENCES demo(id) ON DELETE CASCADE" out &&
	sql --command="\d demo" >out && grep "TABLE \"part\" CONSTRAINT \"part_demo_fkey\" FOREIGN KEY (demo)" out &&
	printf "SELECT n, 1 AS one FROM part \\\\gdesc\n" | sql >out && grep "n      | integer\[\]" out &&
	sql --command="\dn" --command="\dv" --command="\du" --command="\df" --command="\dp" >out && grep "public | pg_database_owner" out
'

test_expect_success 'psql: COPY, in text and CSV' '
	sql --command="CREATE TABLE c (a int PRIMARY KEY, b text, c boolean)" &&
	printf "1\tx\\\\ty\tt\n2\t\\\\N\t\\\\N\n" >in.tsv &&
	sql --command="\copy c FROM in.tsv" && sql --command="\copy c TO out.tsv" && test_cmp in.tsv out.tsv &&
	printf "a,b,c\n3,\"x,y\",f\n4,,t\n" >in.csv &&
	sql --command="\copy c FROM in.csv CSV HEADER" && sql --command="\copy (SELECT * FROM c WHERE a > 2) TO out.csv CSV HEADER" && test_cmp in.csv out.csv &&
	printf "5\tx\n" | test_expect_code 3 sql --command="COPY c FROM STDIN" --file=/dev/stdin 2>err || test_expect_code 1 sql --command="\copy c FROM out.csv" 2>err &&
	grep "COPY c, line 1: missing data" err && test "$(answer "SELECT count(*) FROM c")" = 4
'

test_expect_success 'psql: rows by cursor' '
	test "$(sql --no-align --tuples-only --set=FETCH_COUNT=7 --command="SELECT * FROM generate_series(1, 100)" | tail -n 1)" = 100
'

if pgbench --version >/dev/null 2>&1; then
	test_expect_success 'pgbench: initialize, and run TPC-B in every mode' '
		{ pgbench --initialize --quiet 2>err || { cat err; false; }; } && test "$(answer "SELECT count(*) FROM pgbench_accounts")" = 100000 &&
		for mode in simple extended prepared; do
			pgbench --protocol=$mode --client=2 --transactions=20 --max-tries=1000 >out 2>err && grep "actually processed: 40/40" out || { cat out err; return 1; }
		done &&
		pgbench --protocol=prepared --select-only --client=2 --transactions=20 --no-vacuum >out 2>err && grep "actually processed: 40/40" out &&
		test "$(answer "SELECT count(*) FROM pgbench_history")" -ge 40 &&
		test "$(answer "SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(bbalance) FROM pgbench_branches)")" = t
	'
else
	test_skip 'pgbench' 'no pgbench: it comes with the package postgresql-15, the server'
fi

if /usr/bin/python3 -c 'import psycopg2' 2>/dev/null; then
	cat >client.py <<-'EOF'
	import io, psycopg2
	connection = psycopg2.connect("")
	cursor = connection.cursor()
	cursor.execute("CREATE TABLE py (a int PRIMARY KEY, b text, c bytea, e boolean)")
	cursor.execute("INSERT INTO py VALUES (%s, %s, %s, %s)", (1, "x\\y'z", psycopg2.Binary(b"\x00\xff"), True))
	connection.commit()
	cursor.execute("SELECT * FROM py")
	row = cursor.fetchone()
	assert row[:2] == (1, "x\\y'z") and bytes(row[2]) == b"\x00\xff" and row[3] is True, row
	try:
	    cursor.execute("INSERT INTO py VALUES (1)")
	    assert False
	except psycopg2.Error:
	    connection.rollback()
	try:
	    cursor.execute("INSERT INTO py (a) VALUES (1)")
	    assert False
	except psycopg2.errors.UniqueViolation:
	    connection.rollback()
	cursor.copy_from(io.StringIO("2\ttwo\n3\t\\N\n"), "py", columns=("a", "b"))
	connection.commit()
	named = connection.cursor("named")
	named.itersize = 2
	named.execute("SELECT a FROM py ORDER BY a")
	assert [a for (a,) in named] == [1, 2, 3]
	cursor.execute("SELECT b FROM py WHERE a = ANY(%s)", ([2, 3],))
	assert cursor.fetchall() == [("two",), (None,)]
	EOF
	test_expect_success 'psycopg2: values, errors, COPY, named cursors' '/usr/bin/python3 client.py'
else
	test_skip 'psycopg2' 'no psycopg2: install python3-psycopg2'
fi

if /usr/bin/python3 -c 'import django, psycopg2' 2>/dev/null; then
	cat >models.py <<-'EOF'
	import datetime, os, sys, django
	from django.conf import settings
	settings.configure(
	    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": os.environ["PGHOST"], "PORT": os.environ["PGPORT"],
	                           "USER": "tester", "NAME": "ddb"}},
	    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"], USE_TZ=True, TIME_ZONE="Europe/Berlin")
	django.setup()
	from django.contrib.auth.models import User
	from django.core.management import call_command
	from django.db.models.functions import TruncDate
	call_command("migrate", verbosity=0)
	User.objects.create(username="late", date_joined=datetime.datetime(2024, 7, 1, 23, 30, tzinfo=datetime.timezone.utc))
	assert User.objects.annotate(day=TruncDate("date_joined")).get().day == datetime.date(2024, 7, 2)
	call_command("inspectdb", "auth_permission", "auth_user")
	call_command("flush", interactive=False, verbosity=0)
	assert User.objects.create(username="first").id == 1
	EOF
	test_expect_success 'Django: migrate, days in a time zone, inspectdb, flush' '
		/usr/bin/python3 models.py >out && grep "content_type = models.ForeignKey" out && grep "unique_together = ((.content_type., .codename.),)" out &&
		grep "username = models.CharField(unique=True, max_length=150)" out
	'
else
	test_skip 'Django' 'no Django: install python3-django'
fi

test_expect_success '--pg is for servers, and refuses the network without --insecure' '
	test_expect_code 64 ddb-route --pg 127.0.0.1:0 -c "SELECT 1" 2>err && grep -e "--listen, --pg and --http serve programs" err &&
	test_expect_code 77 ddb-route --pg 0.0.0.0:0 2>err && grep "without TLS" err
'

test_expect_success 'SIGTERM ends it cleanly' '
	kill "$pg_pid" && test_within 30 test_gone "$pg_pid" && grep stopping pg.log
'

test_done
