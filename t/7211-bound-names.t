#!/bin/sh
# Views keep their meaning whoever renames what they read, and whichever release has stored them.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# These run their standard input, in SQLite's dialect at another gateway and in PostgreSQL's. The second compares the words of the answers.
in_sqlite() {
	ddb-route >/dev/null
}
gives() {
	echo "$1" >wanted && sql --no-align --tuples-only --set=ON_ERROR_STOP=0 --set=VERBOSITY=sqlstate 2>&1 | xargs >got && test_cmp wanted got
}

renamed_by_sqlite() {
	gives '' <<-'END' &&
		CREATE TABLE sale (shop int, price numeric(10,2), cost numeric(10,2)); INSERT INTO sale VALUES (1, 30, 1), (2, 250, 2);
		CREATE TABLE shop (shop int); INSERT INTO shop VALUES (1), (2);
		CREATE VIEW turnover AS SELECT shop, sum(price) AS total FROM sale JOIN shop USING (shop) GROUP BY shop;
		CREATE VIEW offer AS SELECT shop, price, cost FROM sale;
	END
		in_sqlite <<-'END' &&
			CREATE VIEW plain AS SELECT price FROM sale;
			ALTER TABLE sale RENAME TO sales; ALTER TABLE sales RENAME shop TO at; ALTER TABLE shop ADD price;
			ALTER TABLE sales RENAME price TO x; ALTER TABLE sales RENAME cost TO price; ALTER TABLE sales RENAME x TO cost;
			SELECT cost FROM plain;
		END
		gives '2 7.00|1.00 SELECT at AS shop, cost AS price, price AS cost FROM sales AS sale;' <<-'END'
			SELECT shop FROM turnover WHERE total > 100;
			UPDATE offer SET price = 7; SELECT cost, price FROM sales WHERE at = 1;
			SELECT pg_get_viewdef('offer'::regclass);
		END
}

# As 0.3.0 has stored them. The table of `lost` was renamed since, and so was the label in the CHECK.
stored_earlier() {
	in_sqlite <<-'END' &&
		PRAGMA unsealed_marks = ON;
		CREATE TABLE old (a int, b text); INSERT INTO old VALUES (1, 'X');
		CREATE VIEW kept AS /* query: SELECT a, lower(b) FROM old */ SELECT old.a, pg_lower(old.b) AS lower FROM old;
		CREATE VIEW lost AS /* query: SELECT lower(b) FROM older */ SELECT pg_lower("old".b) AS lower FROM "old";
		CREATE VIEW today AS /* query: SELECT CURRENT_DATE AS d */ SELECT CURRENT_DATE AS d;
		CREATE VIEW "mood" (enum_label) AS VALUES ('glad'); CREATE TABLE day (m enum_text "mood" CHECK (m <> 'happy'));
	END
		gives '1|x day|damaged lost|damaged today|view 2' <<-'END'
			ALTER TABLE old RENAME a TO c; ALTER TABLE old RENAME TO young; SELECT a, lower FROM kept;
			SELECT relation, kind FROM ddb_outdated_expressions ORDER BY 1;
			SELECT DISTINCT remedy FROM ddb_outdated_expressions \gexec
			SELECT count(*) FROM ddb_outdated_expressions;
		END
}

# Texts of 0.3.0 again. A function that comes later, or a caller's path, must not change what they call.
bound_by_upkeep() {
	gives '' <<-'END' &&
		CREATE SCHEMA app; CREATE SCHEMA sly; CREATE TABLE fee (n numeric(10,2)); INSERT INTO fee VALUES (3), (30);
		CREATE FUNCTION app.small(n numeric) RETURNS bool LANGUAGE sql AS 'SELECT n < 5';
		CREATE FUNCTION app.twice(n int) RETURNS bool LANGUAGE sql AS 'SELECT true';
		CREATE FUNCTION sly.twice(n int) RETURNS bool LANGUAGE sql AS 'SELECT false';
		CREATE FUNCTION stay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE DOMAIN few AS numeric CHECK (app.small(VALUE)); CREATE DOMAIN vague AS int CHECK (app.twice(VALUE));
		CREATE TRIGGER stays BEFORE DELETE ON fee FOR EACH ROW WHEN (app.small(OLD.n)) EXECUTE FUNCTION stay();
		CREATE VIEW fees AS SELECT n + 1 AS more FROM fee;
	END
		sql --no-align --tuples-only >today.sql <<-'END' &&
			SELECT 'DROP ' || type || ' "' || name || '"; ' || sql || ';' FROM sqlite_master
			WHERE name IN ('few', 'vague', 'fees') OR name LIKE 'stays%';
		END
		sed 's/app[.]//; s|/[*] bound: [^*]*[*]/ ||' today.sql | in_sqlite &&
		ddb-split auto --once 2>first && grep "bound 3 definitions of earlier releases" first &&
		ddb-split auto --once 2>second && ! grep "earlier releases" second &&
		echo 'ALTER TABLE fee RENAME TO charge;' | in_sqlite &&
		gives '31.00 ERROR: 23514 3.00 vague|damaged' <<-'END'
			SELECT more FROM fees WHERE more > 10;
			CREATE FUNCTION sly.small(n numeric) RETURNS bool LANGUAGE sql AS 'SELECT n > 5'; SET search_path = sly, public;
			SELECT 7::few; DELETE FROM charge; SELECT n FROM charge;
			SELECT relation, kind FROM ddb_outdated_expressions WHERE relation NOT IN ('day', 'lost');
		END
}

# Releases before 0.4.0 renamed the sequence with its table.
key_sequence() {
	gives '7 ticket_id_seq 1 8 public.ticket_id_seq|public.closed_id_seq' <<-'END'
		CREATE TABLE ticket (id serial PRIMARY KEY); ALTER TABLE ticket RENAME TO closed;
		SELECT setval('closed_id_seq', 7); SELECT 'closed_id_seq'::regclass;
		CREATE TABLE ticket (id serial PRIMARY KEY); SELECT nextval('ticket_id_seq'); SELECT nextval('closed_id_seq');
		SELECT pg_get_serial_sequence('ticket', 'id'), pg_get_serial_sequence('closed', 'id');
	END
}

# As 0.3.0 has stored them.
keys_by_text() {
	in_sqlite <<-'END' &&
		CREATE TABLE term (span interval NOT NULL PRIMARY KEY, doc jsonb); CREATE UNIQUE INDEX term_doc_key ON term (doc);
		INSERT INTO term VALUES ('1 day', '[1]'), ('24:00:00', '[2]');
	END
		gives 'index key ERROR: 23505 2 0 ERROR: 23505 ERROR: 23505 1.0' <<-'END'
			SELECT kind FROM ddb_outdated_expressions WHERE relation = 'term' ORDER BY 1;
			ALTER TABLE term UPDATE EXPRESSIONS; SELECT count(*) FROM term WHERE span = '1 day';
			DELETE FROM term WHERE doc = '[2]'; ALTER TABLE term UPDATE EXPRESSIONS;
			SELECT count(*) FROM ddb_outdated_expressions WHERE relation = 'term';
			INSERT INTO term VALUES ('24 hours', NULL); INSERT INTO term VALUES ('2 days', '[1.0]');
			ALTER TABLE term ALTER doc TYPE jsonb; UPDATE term SET doc = '1.0'; SELECT doc FROM term;
		END
}

lenient() {
	gives '10.5|t WARNING: 01000 b' <<-'END'
		CREATE TABLE n (a text); INSERT INTO n VALUES ('9'), ('10.5');
		CREATE VIEW most AS SELECT max(a) AS a FROM n; CREATE VIEW above AS SELECT a, a > '9' AS more FROM most;
		ALTER TABLE n ALTER a TYPE numeric USING a::numeric; SELECT * FROM above;
		CREATE TYPE e AS ENUM ('a'); CREATE FUNCTION same(x e) RETURNS e LANGUAGE sql AS 'SELECT x';
		DROP TYPE e; CREATE TYPE e AS ENUM ('b'); SELECT same('b');
	END
}

unbound() {
	gives 'ERROR: 0A000' <<-'END'
		CREATE TABLE r (x e); CREATE RULE skips AS ON INSERT TO r WHERE NEW.x = 'b' DO INSTEAD NOTHING;
		ALTER TYPE e RENAME VALUE 'b' TO 'c';
	END
}

of_others() {
	gives 'ERROR: 42501 1|new ERROR: 42501 keeper' <<-'END'
		CREATE ROLE maker; CREATE ROLE keeper; GRANT CREATE ON SCHEMA public TO maker, keeper;
		SET ROLE maker; CREATE TYPE tag AS ENUM ('old'); CREATE TABLE mine (a int); INSERT INTO mine VALUES (-1);
		GRANT SELECT ON mine TO keeper;
		SET ROLE keeper; CREATE TABLE theirs (t tag); INSERT INTO theirs VALUES ('old');
		CREATE VIEW shown AS SELECT abs(a), t FROM mine, theirs WHERE t = 'old'; GRANT SELECT ON shown TO maker;
		SET ROLE maker; ALTER VIEW shown RENAME TO taken;
		ALTER TABLE mine RENAME a TO b; ALTER TYPE tag RENAME VALUE 'old' TO 'new'; SELECT * FROM shown;
		BEGIN; CREATE VIEW sly AS SELECT * FROM theirs; ALTER VIEW sly RENAME TO slier; COMMIT; SELECT * FROM slier;
		RESET ROLE; ALTER TYPE tag OWNER TO keeper; SELECT pg_get_userbyid(typowner) FROM pg_type WHERE typname = 'tag';
	END
}

test_set_up 'a cluster' 'cluster_up && pg_up'
test_expect_success 'a view follows the renames of a client in the dialect of SQLite' renamed_by_sqlite
test_expect_success 'definitions of earlier releases are bound, or listed' stored_earlier
test_expect_success 'upkeep binds them once, and guesses no function' bound_by_upkeep
test_expect_success 'the sequence of a renamed key also has the name that releases gave it' key_sequence
test_expect_success 'keys that compare texts are listed, and rebuilt unless rows collide' keys_by_text
test_expect_success 'without ddb.strict, views follow a new type, and a function outlives its own' lenient
test_expect_success 'a change that a dependent cannot follow is refused' unbound
test_expect_success 'the dependents of other roles follow, and keep their owners and grants' of_others
test_done
