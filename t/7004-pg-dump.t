#!/bin/sh
# pg_dump, and psql or pg_restore to bring it back.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# What differs from one dump of the same to the next.
same() {
	sed '/^.restrict/d; /^.unrestrict/d; /^-- Dumped/d' "$1"
}

cat >shop.sql <<\EOF
CREATE TYPE mood AS ENUM ('sad', 'it''s ok', 'happy');
CREATE TABLE kind (id serial PRIMARY KEY, name varchar(20) NOT NULL UNIQUE, rate numeric(10,2) DEFAULT 1.5);
CREATE TABLE item (id bigserial PRIMARY KEY, kind int NOT NULL REFERENCES kind(id) ON DELETE CASCADE, "Odd name" text, made timestamptz,
	size int CHECK (size > 0), tags text[], data jsonb, raw bytea, is_on boolean DEFAULT true, feels mood DEFAULT 'happy');
CREATE INDEX item_made ON item (made DESC, size);
CREATE UNIQUE INDEX item_odd ON item (lower("Odd name")) WHERE size > 3;
CREATE INDEX item_name ON item ("Odd name" text_pattern_ops DESC NULLS LAST) INCLUDE (size, kind);
CREATE INDEX item_data ON item USING gin (data jsonb_path_ops);
ALTER TABLE kind ADD CONSTRAINT kind_rate UNIQUE (rate, name) INCLUDE (id), ADD UNIQUE (id, name) DEFERRABLE;
CREATE VIEW big AS SELECT id, size FROM item WHERE size > 10;
CREATE VIEW a_few AS SELECT id FROM big LIMIT 3;
CREATE SEQUENCE ticket START 100 INCREMENT 5;
CREATE MATERIALIZED VIEW all_kinds AS SELECT k.name, count(i.id) AS items, max(k.rate) AS rate FROM kind k LEFT JOIN item i ON i.kind = k.id GROUP BY k.name;
CREATE UNIQUE INDEX ON all_kinds (name);
COMMENT ON TABLE item IS 'what is sold';
INSERT INTO kind (name, rate) VALUES ('lamp', 2.50), ('chair', NULL);
INSERT INTO item (kind, "Odd name", made, size, tags, data, raw, is_on) VALUES
	(1, E'a\tb', '2020-01-02 03:04:05+00', 7, '{x,"y z"}', '{"a": [1, null]}', '\x00ff', false), (2, E'line\nbreak \\ ', NULL, 20, NULL, NULL, NULL, NULL);
SELECT nextval('ticket'), nextval('ticket');
CREATE TABLE note (body text, words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', body), 'A') || to_tsvector('simple', body)) STORED,
	asked tsquery DEFAULT 'a&b', config regconfig);
CREATE INDEX note_words ON note USING gin (words);
CREATE INDEX note_body ON note USING gin (body gin_trgm_ops);
INSERT INTO note (body, config) VALUES ('It''s raining cats', 'simple');
CREATE SCHEMA shop;
CREATE TABLE shop.sale (id serial PRIMARY KEY, item bigint REFERENCES item (id), feels mood);
CREATE VIEW shop.sold AS SELECT s.id, i.size FROM shop.sale s JOIN item i ON i.id = s.item;
INSERT INTO shop.sale (item) VALUES (2);
REFRESH MATERIALIZED VIEW all_kinds;
CREATE TABLE visit (year int, id serial, size int CHECK (size > 0), PRIMARY KEY (year, id)) PARTITION BY RANGE (year);
CREATE TABLE old_visit PARTITION OF visit FOR VALUES FROM (MINVALUE) TO (2024);
CREATE TABLE visit_rest PARTITION OF visit DEFAULT;
CREATE UNIQUE INDEX old_size ON old_visit (size);
INSERT INTO visit (year, size) VALUES (2023, 1), (2024, 1);
CREATE TABLE seat (id serial PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE front_seat PARTITION OF seat FOR VALUES FROM (1) TO (10);
INSERT INTO seat DEFAULT VALUES;
ALTER TABLE visit ENABLE ROW LEVEL SECURITY;
CREATE POLICY recent ON visit FOR SELECT USING (year > 2020);
EOF

test_set_up 'a cluster, and tables of all sorts' '
	cluster_up -n 1 -m 1 && pg_up &&
	sql --file=shop.sql
'

test_expect_success 'pg_dump writes all of it, and psql brings it back to another database' '
	pg_dump >first.sql && grep "COPY public.item " first.sql &&
	grep "item_name ON public.item USING btree (\"Odd name\" text_pattern_ops DESC NULLS LAST) INCLUDE (size, kind);" first.sql &&
	grep "USING gin (data jsonb_path_ops);" first.sql && grep "kind_rate UNIQUE (rate, name) INCLUDE (id);" first.sql &&
	grep "kind_id_name_key UNIQUE (id, name) DEFERRABLE;" first.sql && sql --command="CREATE DATABASE copy" &&
	sql --dbname=copy --file=first.sql >out 2>err && cat err && ! grep ERROR err &&
	test "$(grep -n "^CREATE .*item (\|^CREATE VIEW public" first.sql | sed "s/.*public.//; s/ .*//" | tr "\n" " ")" = "item big a_few " &&
	pg_dump --dbname=copy >second.sql && same first.sql >a && same second.sql >b && test_cmp a b &&
	test "$(sql --dbname=copy -At --command="INSERT INTO kind (name) VALUES ('\''desk'\'') RETURNING id; SELECT nextval('\''ticket'\''); SELECT * FROM all_kinds ORDER BY name; SELECT size FROM shop.sold; INSERT INTO shop.sale (item) VALUES (1) RETURNING id")" = "3
110
chair|1|
lamp|1|2.50
20
2"
'

test_expect_success 'a sequence comes before the partitions that draw from it' '
	grep "^CREATE SEQUENCE public.seat_id_seq\|^CREATE TABLE public.front_seat" first.sql | head -n 1 | grep SEQUENCE
'

test_expect_success 'text search goes on in the copy, by its index' '
	grep "note_words ON public.note USING gin (words);" first.sql && grep "^CREATE EXTENSION IF NOT EXISTS pg_trgm" first.sql &&
	search="SELECT body FROM note WHERE words @@ to_tsquery(\$\$rains <-> cat:A\$\$)" &&
	sql --dbname=copy -At --command="$search" | grep "raining cats" &&
	sql --dbname=copy -At --command="EXPLAIN $search" | grep note_words
'

test_expect_success 'also by parts: the schema, the rows as INSERTs, one table, a custom archive' '
	pg_dump --schema-only >schema.sql && ! grep "^COPY" schema.sql && pg_dump --data-only --inserts --table=kind >kind.sql && grep "INSERT INTO public.kind" kind.sql &&
	pg_dump --format=custom --file=all.dump && sql --command="CREATE DATABASE third" && pg_restore --dbname=third all.dump &&
	test "$(sql --dbname=third -At --command="SELECT count(*) FROM item JOIN kind ON kind.id = kind")" = 2
'

test_expect_success 'several workers dump the same as one, from an exported snapshot' '
	pg_dump --format=directory --jobs=2 --file=parts && pg_restore --file=parts.sql parts && pg_restore --file=all.sql all.dump &&
	grep "^COPY public.item " parts.sql && same parts.sql >a && same all.sql >b && test_cmp a b
'

# Runs $2 while a transaction that has run $1 is still open.
beside() {
	rm -f begun &&
	{ sql --command=BEGIN --command="$1" --command='\! touch begun' --command='SELECT pg_sleep(1)' --command=COMMIT & } &&
	test_within 30 test -e begun && sql --command="$2" && wait $!
}

test_expect_success 'rows of open transactions follow a partition that is detached, attached or dropped' '
	sql --command="DROP TABLE visit_rest; DROP INDEX old_size; DELETE FROM visit" &&
	beside "INSERT INTO visit (year, size) VALUES (2022, 2)" "ALTER TABLE visit DETACH PARTITION old_visit" &&
	test "$(sql -At --command="SELECT count(*), (SELECT count(*) FROM visit) FROM old_visit")" = "1|0" &&
	beside "INSERT INTO old_visit (year, size) VALUES (2021, 3)" "ALTER TABLE visit ATTACH PARTITION old_visit FOR VALUES FROM (0) TO (2024)" &&
	test "$(sql -At --command="SELECT count(*) FROM visit")" = 2 && sql --command="DELETE FROM visit" &&
	beside "INSERT INTO visit (year, size) VALUES (2020, 4)" "DROP TABLE old_visit" &&
	test "$(sql -At --command="SELECT count(*) FROM visit")" = 0
'

test_expect_success 'a role dumps what was made before there were roles' '
	sql --command="CREATE ROLE boss SUPERUSER LOGIN" && pg_dump --username=boss >owned.sql &&
	grep "^ALTER TABLE public.item OWNER TO pg_database_owner" owned.sql
'

# round_trip ROLE FROM TO: under ddb.strict, the dump loads, and the copy has the same one.
round_trip() (
	export PGUSER="$1" PGOPTIONS='-c ddb.strict=on' && pg_dump --dbname="$2" >first.sql && sql --dbname="$3" --file=first.sql >out &&
		pg_dump --dbname="$3" >second.sql && same first.sql | grep -v ' OWNER TO \|Owner: ' >a && same second.sql | grep -v ' OWNER TO \|Owner: ' >b &&
		test_cmp a b && grep "setval('public.kind_id_seq', [23], true)" a && grep "setval('shop.sale_id_seq', [12], true)" a
)

test_expect_success 'under ddb.strict, an ordinary owner dumps and loads all of it, and a superuser what has no owner' '
	sql --username=boss -c "CREATE ROLE owner LOGIN" -c "CREATE DATABASE own OWNER owner" -c "CREATE DATABASE own_copy OWNER owner" \
		-c "CREATE DATABASE heir OWNER owner" &&
	PGOPTIONS="-c ddb.strict=on" sql --username=owner --dbname=own --file=shop.sql && round_trip owner own own_copy &&
	round_trip boss copy heir && grep "^ALTER TABLE public.item OWNER TO owner" second.sql
'

test_expect_success 'a load by a superuser leaves all to its owner, also in one transaction' '
	sql --username=boss -c "CREATE DATABASE lent OWNER owner" -c "CREATE DATABASE lent_copy OWNER owner" &&
	sql --username=owner --dbname=lent -c "CREATE TABLE lot (id int GENERATED ALWAYS AS IDENTITY, code text PRIMARY KEY);
		GRANT SELECT ON lot TO PUBLIC; CREATE VIEW ids AS SELECT id FROM lot; CREATE MATERIALIZED VIEW lots AS TABLE lot" &&
	pg_dump --username=owner --dbname=lent >first.sql && grep "AS IDENTITY" first.sql &&
	sql --username=boss --dbname=lent_copy --single-transaction --file=first.sql >out &&
	pg_dump --username=owner --dbname=lent_copy >second.sql && same first.sql >a && same second.sql >b && test_cmp a b
'

test_expect_success 'a sequence is read by its schema, whatever the path has' '
	test "$(answer "CREATE SEQUENCE twin START 3; CREATE SEQUENCE shop.twin START 7; SET search_path = shop; SELECT last_value FROM public.twin")" = 3
'

dump_as() { # ROLE DATABASE
	ddb-dump -r "$DDB_RPC" -U "$1" --database "$2" >mine.sql 2>err || ! cat err
}

test_expect_success 'ddb-dump -r gives an ordinary role what it may read, with the types and schemas of that' '
	sql --username=boss -c "CREATE ROLE reader LOGIN" -c "CREATE DATABASE small OWNER owner" -c "CREATE DATABASE read" &&
	sql --username=owner --dbname=small -c "CREATE TABLE plain (a int); INSERT INTO plain VALUES (1)" && dump_as owner small && grep "INTO plain" mine.sql &&
	dump_as owner own && ddb-dump --database own | test_cmp - mine.sql &&
	sql --username=owner --dbname=own -c "GRANT SELECT ON kind, item, shop.sale TO reader; GRANT INSERT ON note TO reader; GRANT USAGE ON ticket TO reader" &&
	dump_as reader own && grep "left out.*table note" err && ddb-route --database read mine.sql &&
	test "$(sql --dbname=read -At -c "SELECT s.item, pg_typeof(i.feels) FROM shop.sale s JOIN item i ON i.id = s.item")" = "2|mood" &&
	sql --username=owner --dbname=own -c "GRANT SELECT ON visit TO reader" && ! dump_as reader own && grep "row-level security" err
'

# What pg_dump 17 and 18 write, and 15 does not.
cat >newer.sql <<\EOF
SET transaction_timeout = 0;
CREATE TABLE public.loan (
    day date CONSTRAINT lent_day_not_null NOT NULL,
    name text,
    due date GENERATED ALWAYS AS ((day + 3)) NOT NULL,
    label text GENERATED ALWAYS AS (upper(name))
);
COPY public.loan (day, name) FROM stdin;
2020-01-30	ä
\.
SELECT * FROM pg_catalog.pg_restore_relation_stats('version', '180006'::integer, 'relname', 'loan', 'reltuples', '1'::real);
SELECT * FROM pg_catalog.pg_restore_attribute_stats('relname', 'loan', 'inherited', 'f'::boolean, 'most_common_freqs', '{1}'::real[]);
GRANT SELECT,MAINTAIN,UPDATE ON TABLE public.loan TO clerk;
GRANT MAINTAIN ON TABLE public.loan TO clerk;
EOF

test_expect_success 'dumps of PostgreSQL 17 and 18 load, and their virtual columns compute the same' '
	export PGUSER=boss && answer "CREATE ROLE clerk LOGIN" && sql --file=newer.sql &&
	answer "ALTER TABLE loan ADD eve date GENERATED ALWAYS AS (day - 1) VIRTUAL" && PGUSER=clerk &&
	test "$(answer "SELECT due, label, eve FROM loan")" = "2020-02-02|Ä|2020-01-29" &&
	test "$(ddb-route --no-header -c "SELECT label FROM loan")" = Ä &&
	! answer "DELETE FROM loan" 2>err && grep "permission denied" err &&
	! answer "SET transaction_timeout = 5" 2>err && grep "transaction_timeout is not supported" err
'

test_expect_success 'the cluster ends' 'kill "$pg_pid" && { wait "$pg_pid" || :; } && cluster_down'

cat >keys.sql <<\EOF
CREATE TYPE grade AS ENUM ('a', 'b', 'c');
CREATE TABLE ranked (g grade, p numeric, q numeric, j jsonb, s text, n int, m int, CHECK (g < 'c' OR n IS DISTINCT FROM m));
CREATE UNIQUE INDEX by_number ON ranked ((CASE WHEN g >= 'b' THEN p ELSE q END));
CREATE UNIQUE INDEX by_json ON ranked ((CASE WHEN g >= 'b' THEN j -> 'k' END));
CREATE UNIQUE INDEX by_name ON ranked ((CASE WHEN g >= 'b' THEN btrim(s, chr(32)) END) COLLATE nocase);
CREATE UNIQUE INDEX by_count ON ranked (coalesce(n, m));
CREATE TABLE lone (g grade, p numeric);
CREATE UNIQUE INDEX by_null ON lone ((CASE WHEN g >= 'b' THEN p + 1 END)) NULLS NOT DISTINCT;
ALTER TYPE grade RENAME VALUE 'b' TO 'good';
INSERT INTO ranked VALUES ('good', 1.0, NULL, '{"k": 1.0}', 'x', 1);
INSERT INTO lone VALUES ('a', 1);
EOF
# violates INDEX STATEMENT
violates() {
	! answer "$2" 2>err && grep "unique constraint \"$1\"" err
}

test_expect_success 'a list of labels alone gives a condition no source' '
	pg_up keys --data keys && PGUSER=tester && sql --file=keys.sql &&
	answer "SELECT sql FROM sqlite_master WHERE name = \$\$ranked\$\$" >text && grep "in order" text && ! grep "pg: " text
'

test_expect_success 'keys keep their orders when a label is renamed, and get those of a new type' '
	violates by_number "INSERT INTO ranked (g, p, n) VALUES (\$\$c\$\$, 1.00, 2)" &&
	violates by_json "INSERT INTO ranked (g, j, n) VALUES (\$\$c\$\$, \$\${\"k\": 1.00}\$\$, 2)" &&
	violates by_name "INSERT INTO ranked (g, s, n) VALUES (\$\$c\$\$, \$\$X\$\$, 2)" &&
	violates by_null "INSERT INTO lone (p) VALUES (2)" &&
	answer "ALTER TABLE ranked ALTER n TYPE numeric" && violates by_count "INSERT INTO ranked (n) VALUES (1.0)" &&
	answer "SELECT indexprs FROM pg_index" >shown && grep "THEN p ELSE q END)$" shown && ! grep "decimal\|pg_json" shown
'

cat >named.sql <<\EOF
CREATE SCHEMA far;
CREATE TABLE far.ban (id int);
CREATE TABLE zone (id int);
CREATE TABLE area (near zone, away far.ban);
INSERT INTO area VALUES (ROW(1), ROW(2));
CREATE FUNCTION twice(z zone) RETURNS zone LANGUAGE sql AS 'SELECT z';
INSERT INTO far.ban VALUES (1);
SET search_path = far, public;
CREATE POLICY listed ON zone USING (id IN (TABLE ban) AND id IN (SELECT ban.id FROM ONLY (ban)) AND id IN (SELECT ban.id FROM ban *));
RESET search_path;
SET TimeZone = 'Asia/Tokyo';
SET DateStyle = 'ISO, DMY';
CREATE TABLE visit (at timestamptz, day date, CONSTRAINT a CHECK (at <@ '[2031-01-31,)'::tstzrange),
	CONSTRAINT b CHECK (at <@ '{[2031-01-31,)}'::tstzmultirange), CONSTRAINT c CHECK (ARRAY[at] <> '{2032-01-31}'),
	CONSTRAINT d CHECK (day <@ '[2031-01-01,01-02-2031)'::daterange)) PARTITION BY LIST ((at >= '2031-02-28'));
CREATE TABLE late PARTITION OF visit FOR VALUES IN (true);
CREATE TABLE early PARTITION OF visit FOR VALUES IN (false);
EOF

test_expect_success 'row types, functions of them, and policies on tables of other schemas come back' '
	pg_up named --data named && sql --file=named.sql && pg_dump >named.dump &&
	grep "near public.zone" named.dump && grep "away far.ban" named.dump &&
	pg_up loaded --data loaded && sql --file=named.dump && test "$(answer "TABLE area")" = "(1)|(2)" &&
	test "$(answer "SELECT to_regprocedure(\$\$twice(zone)\$\$)")" = "twice(zone)" &&
	answer "CREATE OR REPLACE FUNCTION twice(z zone) RETURNS zone LANGUAGE sql AS \$\$SELECT \$1\$\$" &&
	answer "DROP FUNCTION twice(\"public\".\"zone\")" && test -z "$(answer "SELECT to_regproc(\$\$twice\$\$)")"
'

test_expect_success 'ranges, arrays and partition keys keep the moments that their session read' '
	answer "INSERT INTO visit VALUES (\$\$2031-01-30 15:00Z\$\$, \$\$2031-01-31\$\$), (\$\$2031-02-27 15:00Z\$\$, NULL)" &&
	test "$(answer "SELECT count(*) FROM late")" -eq 1 &&
	! answer "INSERT INTO visit VALUES (\$\$2032-01-30 15:00Z\$\$)" 2>err && grep "check constraint \"c\"" err
'

cat >coded.sql <<\EOF
CREATE DOMAIN code AS text CHECK (VALUE ~* '^[a-z]+$');
CREATE TABLE coded (codes code[]);
INSERT INTO coded VALUES ('{Ab}');
CREATE TABLE tick (id serial PRIMARY KEY);
SELECT setval('tick_id_seq', 7, false);
EOF

test_expect_success 'ddb-dump brings back domains with patterns, and the next number of an empty table' '
	pg_up coded --data coded && sql --file=coded.sql && kill "$pg_pid" && { wait "$pg_pid" || :; } &&
	ddb-dump --data coded | ddb-route --data copied &&
	! ddb-route --data copied -c "INSERT INTO coded VALUES ('\''{a1}'\'')" 2>err && grep code_check err &&
	pg_up copied --data copied && test "$(answer "TABLE coded")" = "{Ab}" &&
	test "$(answer "SELECT last_value, is_called FROM tick_id_seq")" = "7|f"
'

cat >ordered.sql <<\EOF
CREATE SCHEMA app;
CREATE TYPE app.state AS ENUM ('new', 'paid');
CREATE TABLE app.sale (id int PRIMARY KEY, state app.state);
INSERT INTO app.sale VALUES (1, 'paid');
CREATE FUNCTION paid() RETURNS bigint LANGUAGE sql RETURN (SELECT count(*) FROM app.sale WHERE state = 'paid'::app.state);
CREATE VIEW counted AS SELECT id, state, count(*) FROM app.sale GROUP BY id;
CREATE MATERIALIZED VIEW z AS SELECT state FROM app.sale GROUP BY id;
CREATE VIEW between_them AS TABLE z;
CREATE MATERIALIZED VIEW a AS TABLE between_them;
CREATE TABLE app.item AS SELECT 1 AS id;
CREATE DOMAIN filled AS int NOT NULL;
CREATE TABLE form (n filled);
CREATE TABLE part (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE part_1 PARTITION OF part DEFAULT;
CREATE TABLE org (id int PRIMARY KEY);
CREATE TABLE doc (id int PRIMARY KEY, org int);
INSERT INTO org VALUES (1);
INSERT INTO doc VALUES (1, 1), (2, 2);
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
CREATE POLICY known ON doc USING (EXISTS (SELECT FROM org AS other WHERE other.id = doc.org));
CREATE POLICY hidden ON doc AS RESTRICTIVE USING (EXISTS (SELECT FROM (SELECT 0 AS org) AS taken WHERE doc.org > 0));
CREATE ROLE boss SUPERUSER LOGIN;
CREATE ROLE clerk;
GRANT SELECT ON doc, org TO clerk;
EOF

test_expect_success 'a dump has each object behind those that it needs, and loads under ddb.strict' '
	pg_up ordered --data ordered && sql --file=ordered.sql &&
	pg_dump --username=boss --use-set-session-authorization >ordered.dump && grep "AUTHORIZATION .pg_database_owner" ordered.dump &&
	sql --command="CREATE DATABASE copy" && (
		export PGUSER=boss PGDATABASE=copy PGOPTIONS="-c ddb.strict=on" && sql --file=ordered.dump >out &&
			test "$(answer "SELECT paid(), a.*, counted.* FROM a, counted")" = "1|paid|1|paid|1" &&
			answer "ALTER DOMAIN filled DROP NOT NULL" && answer "INSERT INTO form VALUES (NULL)"
	)
'

test_expect_success 'another role cannot hide behind pg_database_owner' '
	sql --username=boss --command="CREATE ROLE visitor LOGIN" &&
	! sql --username=visitor --command="SET SESSION AUTHORIZATION pg_database_owner" 2>err && grep "permission denied" err
'

test_expect_success 'a parallel restore attaches the key of a partition once both keys are there' '
	pg_dump --format=custom >ordered.pgd && pg_restore --list --verbose ordered.pgd >list &&
	grep -A1 "INDEX ATTACH public part_1_pkey" list | tail -n 1 >needs &&
	grep -w "$(sed -n "s/;.* CONSTRAINT public part part_pkey .*//p" list)" needs &&
	grep -w "$(sed -n "s/;.* CONSTRAINT public part_1 part_1_pkey .*//p" list)" needs
'

test_expect_success 'ddb-dump brings the schema of a single table, if that is missing' '
	kill "$pg_pid" && { wait "$pg_pid" || :; } &&
	ddb-dump --data ordered --table app.item >single.sql && ddb-route --data single <single.sql &&
	ddb-route --data single -c "DROP TABLE \"app.item\"" && ddb-route --data single <single.sql &&
	pg_up single --data single && test "$(answer "SELECT id FROM app.item")" = 1
'

test_expect_success 'the policies of a table that is restored under another name follow it' '
	ddb-backup full saved --data ordered && ddb-backup restore saved --data ordered --table doc --as doc_old &&
	! ddb-backup restore saved --data ordered --table doc --as taken 2>err && grep "policy hidden would mean" err &&
	ddb-backup restore saved --data ordered --table doc --as other && pg_up renamed --data ordered &&
	test "$(answer "SET ROLE clerk; SELECT doc_old.id, other.id FROM doc_old, other")" = "1|1"
'

test_expect_success 'psql loads what ddb-dump writes, with rows that violate NOT VALID constraints' '
	pg_up lenient --data lenient && sql -c "
		CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int GENERATED ALWAYS AS IDENTITY, a int);
		INSERT INTO child (a) VALUES (-1)" -c "ALTER TABLE child ADD CHECK (a > 0) NOT VALID" \
		-c "ALTER TABLE child ADD FOREIGN KEY (a) REFERENCES parent NOT VALID" &&
	kill "$pg_pid" && { wait "$pg_pid" || :; } && ddb-dump --data lenient >lenient.sql &&
	pg_up lenient_copy --data lenient_copy && sql -f lenient.sql &&
	kill "$pg_pid" && { wait "$pg_pid" || :; } && ddb-dump --data lenient_copy | test_cmp lenient.sql -
'

test_expect_success 'psql loads both kinds of dump if a comment seems to nest' '
	ddb-route --data images -c "
		CREATE TABLE t (b int CHECK (b /* img/*.png */ > 0), d int DEFAULT (1 /* img/*.png */ + 2), g int AS (b /* img/*.png */ + 1) STORED);
		CREATE INDEX i ON t (b /* img/*.png */ + 1); CREATE VIEW v AS SELECT d, g FROM /* img/*.png */ t; INSERT INTO t (b) VALUES (4)" &&
	ddb-dump --data images >by_ddb_dump.sql && pg_up images --data images && pg_dump >by_pg_dump.sql &&
	for name in by_ddb_dump by_pg_dump; do
		pg_up "$name" --data "$name" && sql -f "$name.sql" && test "$(answer "SELECT * FROM v")" = "3|5" || return
	done
'

test_done
