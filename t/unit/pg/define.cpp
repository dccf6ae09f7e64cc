// Definitions as the migrations of Django, alembic and Rails have them.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

constexpr std::string_view constraints = "SELECT conname, contype FROM pg_constraint ORDER BY conname";

}  // namespace

TEST_CASE("a transaction's statements know what it has defined") {
  Talk talk;
  CHECK(does(talk, "BEGIN"));
  CHECK(does(talk, "CREATE TABLE t (a int, b numeric(6,2), c varchar(5) CONSTRAINT short CHECK (length(c) < 4))"));
  CHECK(does(talk, "INSERT INTO t VALUES (7, 1.5, 'x')"));
  CHECK(rows(talk, "SELECT a / 2, b FROM t") == "3|1.50");
  CHECK(rows(talk, "SELECT relname FROM pg_class WHERE relkind = 'r' AND oid >= 16384") == "t");
  CHECK(rows(talk, "SELECT conname FROM pg_constraint") == "short");
  CHECK(
      does(talk, "ALTER TABLE t DROP CONSTRAINT IF EXISTS short, DROP COLUMN IF EXISTS nothing, ADD COLUMN IF NOT EXISTS a int"));
  CHECK(does(talk, "INSERT INTO t VALUES (8, 1, 'long')"));
  CHECK(does(talk, "ROLLBACK"));
  CHECK(rows(talk, "SELECT count(*) FROM pg_class WHERE oid >= 16384") == "0");
}

TEST_CASE("a constraint that a transaction has added may be renamed with its column, or be followed by others") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, b int)");
  talk.sql("INSERT INTO t VALUES (1, 2)");
  CHECK(does(talk,
             "BEGIN; ALTER TABLE t ALTER a SET NOT NULL; ALTER TABLE t ADD CONSTRAINT low CHECK (b < 9); ALTER TABLE t RENAME a "
             "TO c; ALTER TABLE t RENAME b TO d; "
             "ALTER TABLE t RENAME TO u; ALTER TABLE u ALTER d SET DEFAULT 4; INSERT INTO u (c) VALUES (5); COMMIT"));
  CHECK(rows(talk, "SELECT c, d FROM u ORDER BY c") == "1|2 5|4");
  CHECK(rows(talk, "INSERT INTO u VALUES (NULL, 1)").starts_with("E 23502"));
  CHECK(rows(talk, "INSERT INTO u VALUES (1, 9)").starts_with("E 23514"));
  CHECK(does(talk, "BEGIN; ALTER TABLE u ALTER d SET NOT NULL; ALTER TABLE u DROP COLUMN d; COMMIT"));
}

TEST_CASE("ALTER COLUMN TYPE converts what is stored") {
  Talk talk;
  talk.sql("CREATE TABLE p (id int PRIMARY KEY)");
  talk.sql("INSERT INTO p VALUES (1), (2)");
  talk.sql(
      "CREATE TABLE t (id serial PRIMARY KEY, n int NOT NULL DEFAULT 3 REFERENCES p, w text, m numeric(8,3), at timestamp, k "
      "int)");
  talk.sql("CREATE TABLE u (t int REFERENCES t)");
  talk.sql("CREATE INDEX by_w ON t (w)");
  talk.sql("CREATE VIEW v AS SELECT w FROM t");
  talk.sql("INSERT INTO t (n, w, m, at) VALUES (1, '10', 1.239, '2024-02-29 23:30'), (2, '9', -2, NULL), (2, '8', 0, NULL)");
  talk.sql("INSERT INTO u VALUES (1), (2)");
  talk.sql("DELETE FROM t WHERE id = 3");
  SUBCASE("alone") {}
  SUBCASE("in a transaction") { talk.sql("BEGIN"); }
  CHECK(rows(talk, "ALTER TABLE t ALTER w TYPE int") == "E 42804 column \"w\" cannot be cast automatically to type integer");
  talk.sql("ROLLBACK; BEGIN");
  CHECK(does(talk, "ALTER TABLE t ALTER COLUMN w TYPE integer USING w::integer"));
  CHECK(rows(talk, "SELECT w + 1 FROM t ORDER BY w") == "10 11");
  CHECK(does(talk, "ALTER TABLE t ALTER m TYPE numeric(5,1), ALTER at TYPE date, ALTER k SET DATA TYPE varchar(3)"));
  CHECK(rows(talk, "SELECT m, at FROM t ORDER BY id") == "1.2|2024-02-29 -2.0|NULL");
  CHECK(does(talk, "COMMIT"));
  CHECK(rows(talk, "SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 't'::regclass ORDER BY attnum") ==
        "integer integer integer numeric(5,1) date character varying(3)");
  CHECK(rows(talk, "SELECT w FROM v ORDER BY w DESC") == "10 9");
  CHECK(rows(talk, "SELECT indexname FROM pg_indexes WHERE tablename = 't'") == "t_pkey by_w");
  CHECK(rows(talk, "INSERT INTO t (n, w) VALUES (1, 5) RETURNING id, k") == "4|NULL");  // numbers of deleted rows do not return
  CHECK(rows(talk, "DELETE FROM t WHERE id = 1").starts_with("E 23503"));
  CHECK(rows(talk, "INSERT INTO t (n) VALUES (7)").starts_with("E 23503"));
  CHECK(rows(talk, "ALTER TABLE t ALTER n TYPE varchar(10) USING 'none'").starts_with("E 23503"));
  talk.sql("UPDATE t SET k = 'abc'");
  CHECK(rows(talk, "ALTER TABLE t ALTER k TYPE varchar(2)").starts_with("E 22001"));
  CHECK(rows(talk, "ALTER TABLE t ALTER k TYPE int USING k::int").starts_with("E 22P02"));
  CHECK(rows(talk, "SELECT DISTINCT k FROM t") == "abc");
}

TEST_CASE("the key that numbers rows may become larger, with its sequence as Django makes it") {
  Talk talk;
  talk.sql("CREATE TABLE t (id serial NOT NULL PRIMARY KEY, a int)");
  talk.sql("INSERT INTO t (a) VALUES (1), (2)");
  CHECK(does(talk,
             "BEGIN; ALTER TABLE t ALTER COLUMN id TYPE bigint USING id::bigint; DROP SEQUENCE IF EXISTS t_id_seq CASCADE; "
             "CREATE SEQUENCE t_id_seq; "
             "ALTER TABLE t ALTER COLUMN id SET DEFAULT nextval('\"t_id_seq\"'); SELECT setval('\"t_id_seq\"', MAX(id)) FROM t; "
             "ALTER SEQUENCE t_id_seq OWNED BY t.id; COMMIT"));
  CHECK(rows(talk, "SELECT format_type(atttypid, -1) FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'id'") ==
        "bigint");
  CHECK(rows(talk, "INSERT INTO t (a) VALUES (3) RETURNING id") == "3");
  CHECK(rows(talk, "SELECT relname FROM pg_class WHERE relkind = 'S'") == "t_id_seq");
  CHECK(rows(talk, "CREATE SEQUENCE t_id_seq").starts_with("E 42P07"));
  CHECK(rows(talk, "DROP SEQUENCE t_id_seq").starts_with("E 2BP01"));
  CHECK(does(talk, "ALTER TABLE t ALTER id TYPE integer"));
  CHECK(rows(talk, "SELECT format_type(atttypid, -1) FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'id'") ==
        "integer");
}

TEST_CASE("UNIQUE is a constraint, by the name that it was given or PostgreSQL would give it, and can be dropped") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE IF NOT EXISTS t (a int UNIQUE, b int CONSTRAINT one_b UNIQUE, c int, UNIQUE (a, b), CONSTRAINT two "
             "UNIQUE (b, c))"));
  CHECK(does(talk, "CREATE TABLE IF NOT EXISTS t (x int UNIQUE)"));
  CHECK(does(talk, "ALTER TABLE t ADD CONSTRAINT three UNIQUE (a, b, c), ADD COLUMN d int NULL UNIQUE"));
  CHECK(does(talk, "CREATE UNIQUE INDEX four ON t (c)"));
  CHECK(rows(talk, constraints) == "one_b|u t_a_b_key|u t_a_key|u t_d_key|u three|u two|u");
  CHECK(does(talk, "INSERT INTO t VALUES (1, 1, 1, 1)"));
  CHECK(rows(talk, "INSERT INTO t VALUES (1, 2, 2, 2)").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO t VALUES (2, 1, 2, 2)").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO t VALUES (2, 2, 2, 1)").starts_with("E 23505"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, 5, 5, 5) ON CONFLICT (a) DO UPDATE SET c = 7"));
  for (const std::string name : {"one_b", "t_a_key", "t_a_b_key", "t_d_key", "three", "two"})
    CHECK(does(talk, "ALTER TABLE t DROP CONSTRAINT " + name));
  CHECK(rows(talk, constraints).empty());
  CHECK(does(talk, "INSERT INTO t VALUES (1, 1, 1, 1)"));
  CHECK(does(talk,
             "ALTER TABLE t RENAME TO old; CREATE TABLE t (a int, UNIQUE (a)); ALTER TABLE t RENAME TO older; CREATE TABLE t "
             "(UNIQUE (a), UNIQUE (a, b), a int, b int)"));
  CHECK(rows(talk, constraints) == "t_a_b_key|u t_a_key|u t_a_key1|u");
}

TEST_CASE("indexes without a name get numbers where theirs would be the same") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int, b int); CREATE INDEX ON t ((a + b)); CREATE INDEX ON t ((a - b))"));
  CHECK(rows(talk, "SELECT indexname FROM pg_indexes WHERE tablename = 't' ORDER BY 1") == "t_expr_idx t_expr_idx1");
}

TEST_CASE("constraints without a name are found by the one that catalogs show") {
  Talk talk;
  talk.sql("CREATE TABLE p (a int PRIMARY KEY)");
  talk.sql(
      "CREATE TABLE t (a int REFERENCES p, b int CHECK (b > 0) CHECK (b < 9), c int, CHECK (c > 0), FOREIGN KEY (b) REFERENCES p "
      "(a), PRIMARY KEY (a, c))");
  CHECK(rows(talk, "SELECT conname FROM pg_constraint WHERE conrelid = 't'::regclass ORDER BY 1") ==
        "t_a_fkey t_b_check t_b_check1 t_b_fkey t_c_check t_pkey");
  for (const std::string name : {"t_a_fkey", "t_b_fkey", "t_b_check1", "t_c_check", "t_pkey"})
    CHECK(does(talk, "ALTER TABLE t DROP CONSTRAINT " + name));
  CHECK(rows(talk, "INSERT INTO t VALUES (1, 0, 0)").starts_with("E 23514"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, 10, 0), (1, 10, 0)"));
}

TEST_CASE("DROP COLUMN takes its indexes and constraints along") {
  Talk talk;
  talk.sql("CREATE TABLE p (a int PRIMARY KEY)");
  talk.sql("CREATE TABLE t (a int, b int UNIQUE REFERENCES p, c int, CONSTRAINT low CHECK (b < c), UNIQUE (a, b))");
  talk.sql("CREATE INDEX both ON t (a, b)");
  talk.sql("CREATE INDEX part ON t (a) WHERE b > 0");
  talk.sql("CREATE INDEX other ON t (a)");
  talk.sql("INSERT INTO t VALUES (1, NULL, 3)");
  CHECK(does(talk, "ALTER TABLE t DROP COLUMN b CASCADE"));
  CHECK(rows(talk, "SELECT * FROM t") == "1|3");
  CHECK(rows(talk, "SELECT indexname FROM pg_indexes WHERE tablename = 't'") == "other");
  CHECK(rows(talk, "SELECT count(*) FROM pg_constraint WHERE conrelid = 't'::regclass") == "0");
}

TEST_CASE("DROP and TRUNCATE reach what refers to a table only with CASCADE") {
  Talk talk;
  talk.sql("CREATE TABLE p (a int PRIMARY KEY)");
  talk.sql("CREATE TABLE t (a int PRIMARY KEY REFERENCES p ON DELETE CASCADE)");
  talk.sql("CREATE TABLE u (a int REFERENCES t)");
  talk.sql("CREATE VIEW v AS SELECT a FROM p");
  talk.sql("CREATE VIEW w AS SELECT a FROM t");
  const std::string fill = "INSERT INTO p VALUES (1); INSERT INTO t VALUES (1); INSERT INTO u VALUES (1)";
  CHECK(does(talk, fill));
  CHECK(rows(talk, "TRUNCATE p").starts_with("E 0A000 cannot truncate a table referenced"));
  CHECK(rows(talk, "TRUNCATE p, t").starts_with("E 0A000"));
  CHECK(does(talk, "TRUNCATE p, t, u"));
  CHECK(does(talk, fill));
  CHECK(does(talk, "TRUNCATE p CASCADE"));
  CHECK(rows(talk, "SELECT (SELECT count(*) FROM p), (SELECT count(*) FROM t), (SELECT count(*) FROM u)") == "0|0|0");
  CHECK(does(talk, fill));
  CHECK(rows(talk, "DROP TABLE p").starts_with("E 2BP01 cannot drop table p because"));
  CHECK(does(talk, "DROP TABLE IF EXISTS p CASCADE"));
  CHECK(rows(talk, "SELECT relname FROM pg_class WHERE relkind IN ('r', 'v') AND oid >= 16384 ORDER BY 1") == "t u w");
  CHECK(does(talk, "INSERT INTO t VALUES (2)"));
  CHECK(rows(talk, "DROP TABLE t, u").starts_with("E 2BP01 cannot drop table t because"));  // w reads it
  CHECK(rows(talk, "SELECT count(*) FROM w") == "2");
  CHECK(does(talk, "DROP TABLE t, u CASCADE"));
  CHECK(rows(talk, "DROP TABLE t") == "E 42P01 table \"t\" does not exist");
}

TEST_CASE("intervals in the form that Rails asks for") {
  Talk talk;
  talk.sql("SET IntervalStyle = iso_8601");
  CHECK(rows(talk,
             "SELECT interval '1 year 2 mons 3 days 04:05:06.7', interval '0 days', interval '-1 day -00:03', "
             "'P1Y2MT3M'::interval") == "P1Y2M3DT4H5M6.7S|PT0S|P-1DT-3M|P1Y2MT3M");
  talk.sql("RESET IntervalStyle");
  CHECK(rows(talk, "SELECT 'P1Y2M3DT4H5M6.7S'::interval, 'P1.5D'::interval, 'P1W'::interval") ==
        "1 year 2 mons 3 days 04:05:06.7|1 day 12:00:00|7 days");
  CHECK(rows(talk, "SELECT 'P'::interval").starts_with("E 22007"));
}

TEST_CASE("advisory locks, which migrations begin with") {
  Talk talk;
  CHECK(talk.sql("SELECT pg_try_advisory_lock(644090127250625685)") == "T pg_try_advisory_lock:16\nD t\nC SELECT 1\nZ I\n");
  CHECK(rows(talk, "SELECT pg_advisory_unlock(644090127250625685), pg_advisory_unlock(644090127250625685)") == "t|f");
  CHECK(does(talk,
             "SELECT pg_advisory_lock(1, 2); SELECT pg_advisory_unlock_all(); BEGIN; SELECT pg_advisory_xact_lock(3); COMMIT"));
  CHECK(rows(talk, "SELECT pg_advisory_unlock(1, 2)") == "f");
}

TEST_CASE("what mappers ask catalogs of indexes and CHECKs") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, b int, c inet, CHECK (b > a))");
  talk.sql("CREATE INDEX i ON t (b DESC, a)");
  talk.sql("CREATE INDEX low ON t (abs(a))");
  CHECK(rows(talk, "SELECT indkey, indoption, indexprs FROM pg_index ORDER BY indexrelid") == "2 1|3 0|NULL 0|0|abs(a)");
  CHECK(rows(talk, "SELECT pg_get_indexdef(indexrelid) FROM pg_index ORDER BY indexrelid DESC LIMIT 1") ==
        "CREATE INDEX low ON public.t USING btree (abs(a))");
  CHECK(rows(talk, "SELECT conkey FROM pg_constraint") == "{2,1}");
  talk.sql("CREATE TABLE u (a timestamp(6), b time(0) with time zone, c interval(3))");
  CHECK(rows(talk, "SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'u'::regclass ORDER BY attnum") ==
        "timestamp(6) without time zone time(0) with time zone interval(3)");
  CHECK(talk.sql("SELECT c FROM t") == "T c:869\nC SELECT 0\nZ I\n");
  CHECK(rows(talk, "BEGIN; CREATE INDEX late ON t (a); SELECT count(*) FROM pg_index") == "3");
}

TEST_CASE("a constraint of any kind gets another name") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, a int CHECK (a > 0), b int REFERENCES p, c int "
      "CONSTRAINT one UNIQUE)"));
  CHECK(does(talk,
             "ALTER TABLE t RENAME CONSTRAINT t_a_check TO positive; ALTER TABLE t RENAME CONSTRAINT t_b_fkey TO \"to P\"; ALTER "
             "TABLE t RENAME CONSTRAINT one TO single; ALTER TABLE t RENAME CONSTRAINT t_pkey TO main"));
  CHECK(rows(talk, constraints) == "main|p p_pkey|p positive|c single|u to P|f");
  CHECK(does(talk, "ALTER TABLE t RENAME CONSTRAINT positive TO above"));
  CHECK(rows(talk, "INSERT INTO t (id, a) VALUES (1, 0)").contains("above"));
  CHECK(rows(talk, "ALTER TABLE t RENAME CONSTRAINT positive TO x").starts_with("E 42704 "));
  CHECK(rows(talk, "ALTER TABLE t RENAME CONSTRAINT above TO \"to P\"").starts_with("E 42710 "));
  CHECK(does(talk, "ALTER TABLE t DROP CONSTRAINT above; INSERT INTO t (id, a) VALUES (1, 0)"));
}

TEST_CASE("what is said of tables and columns is kept, whatever becomes of them") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id serial PRIMARY KEY, a int, \"B c\" text)"));
  CHECK(does(talk,
             "COMMENT ON TABLE public.t IS 'who owes what */ or \\'; COMMENT ON COLUMN t.a IS 'in cents'; COMMENT ON COLUMN "
             "public.t.\"B c\" IS E'it''s\\nlong'; COMMENT ON INDEX t_pkey IS 'not kept'"));
  const std::string said =
      "SELECT obj_description('t'::regclass, 'pg_class'), col_description('t'::regclass, 2), col_description('t'::regclass, 1)";
  CHECK(rows(talk, said) == "who owes what */ or \\|in cents|NULL");
  CHECK(rows(talk,
             "SELECT objsubid, replace(description, chr(10), '_') FROM pg_description WHERE classoid = 1259 ORDER BY objsubid") ==
        "0|who owes what */ or \\ 2|in cents 3|it's_long");
  CHECK(does(talk,
             "ALTER TABLE t RENAME a TO amount; ALTER TABLE t ADD COLUMN d int; ALTER TABLE t RENAME TO u; ALTER TABLE u "
             "ALTER amount TYPE bigint; COMMENT ON COLUMN u.\"B c\" IS NULL; COMMENT ON COLUMN u.d IS 'new'"));
  CHECK(rows(talk, "SELECT objsubid, description FROM pg_description WHERE classoid = 1259 ORDER BY objsubid") ==
        "0|who owes what */ or \\ 2|in cents 4|new");
  CHECK(does(talk, "ALTER TABLE u DROP COLUMN d; COMMENT ON TABLE u IS ''"));
  CHECK(rows(talk, "SELECT objsubid, description FROM pg_description WHERE classoid = 1259 ORDER BY objsubid") == "2|in cents");
  CHECK(rows(talk, "COMMENT ON TABLE nothing IS 'x'").starts_with("E 42P01 "));
  CHECK(rows(talk, "COMMENT ON COLUMN u.nothing IS 'x'").starts_with("E 42703 "));
}

TEST_CASE("a new column that numbers itself numbers the rows that are there") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (10, 'x'), (20, 'y'), (30, 'z')"));
  CHECK(does(talk, "ALTER TABLE t ADD COLUMN n serial; ALTER TABLE t ADD m bigint GENERATED BY DEFAULT AS IDENTITY (START 100)"));
  CHECK(rows(talk, "SELECT id, n, m FROM t ORDER BY id") == "10|1|100 20|2|101 30|3|102");
  CHECK(rows(talk, "INSERT INTO t (id) VALUES (40) RETURNING n, m") == "4|103");
  CHECK(rows(talk, "SELECT pg_get_serial_sequence('t', 'n')") == "public.t_n_seq");
  CHECK(rows(talk, "INSERT INTO t (id, n) VALUES (50, NULL)").starts_with("E 23502 "));
  CHECK(does(talk, "BEGIN; ALTER TABLE t ADD COLUMN k bigserial; COMMIT"));
  CHECK(rows(talk, "SELECT k FROM t ORDER BY id") == "1 2 3 4");
}

TEST_CASE("domains are their type and constraints, in each column that has them") {
  Talk talk;
  talk.sql(
      "CREATE DOMAIN posint AS int CHECK (VALUE > 0); CREATE DOMAIN email text NOT NULL DEFAULT 'a@b' CHECK (VALUE LIKE '%@%')");
  talk.sql("CREATE TABLE d (id int, n posint, e email)");
  CHECK(talk.sql("INSERT INTO d (id, n) VALUES (1, 5) RETURNING *").contains("D 1|5|a@b\n"));
  CHECK(talk.sql("INSERT INTO d VALUES (2, -5, 'x@y')").contains("E 23514 "));
  CHECK(talk.sql("INSERT INTO d VALUES (2, 5, 'xy')").contains("E 23514 "));
  talk.sql("ALTER TABLE d ADD COLUMN m posint");
  CHECK(talk.sql("UPDATE d SET m = 0").contains("E 23514 "));
  CHECK(talk.sql("DROP DOMAIN posint").contains("E 2BP01 "));
  CHECK(talk.sql("DROP TABLE d; DROP DOMAIN posint, email; SELECT count(*) FROM pg_class WHERE relkind = 'v' AND oid >= 16384")
            .contains("D 0\n"));
}

TEST_CASE("CREATE TABLE ... (LIKE ...) has the other's columns, and what it is to include") {
  Talk talk;
  talk.sql(
      "CREATE TABLE a (id int PRIMARY KEY, name text NOT NULL DEFAULT 'x', price numeric(8,2) CHECK (price > 0), UNIQUE (name))");
  talk.sql("CREATE TABLE plain (LIKE a); CREATE TABLE whole (LIKE a INCLUDING ALL, more int)");
  CHECK(talk.sql("INSERT INTO plain VALUES (1, 'n', -1), (1, 'n', 2) RETURNING price").contains("D -1.00\nD 2.00\n"));
  CHECK(talk.sql("INSERT INTO plain (id) VALUES (3)").contains("E 23502 "));
  CHECK(talk.sql("INSERT INTO whole (id, price, more) VALUES (1, 2, 3) RETURNING *").contains("D 1|x|2.00|3\n"));
  CHECK(talk.sql("INSERT INTO whole (id, name) VALUES (2, 'x')").contains("E 23505 "));
  CHECK(talk.sql("INSERT INTO whole (id, name, price) VALUES (2, 'y', -1)").contains("E 23514 "));
  CHECK(talk.sql("CREATE TABLE b (LIKE nothing)").contains("E 42P01 "));
}

TEST_CASE("CHECKs and partial indexes match patterns as queries do") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (a text CHECK (a LIKE 'A\\_%'), b text, CONSTRAINT low CHECK (b ILIKE '%x!%' ESCAPE '!'), "
             "CONSTRAINT shape CHECK (b NOT LIKE 'y[*%'))"));
  CHECK(does(talk, "INSERT INTO t VALUES ('A_b', 'aX%'), ('A_', NULL)"));
  for (const char* wrong : {"('a_b', NULL)", "('Ab', NULL)"}) {
    CAPTURE(wrong);
    CHECK(rows(talk, "INSERT INTO t VALUES " + std::string{wrong})
              .starts_with("E 23514 new row for relation \"t\" violates check constraint \"t_a_check\""));
  }
  CHECK(rows(talk, "INSERT INTO t (b) VALUES ('xy')").contains("\"low\""));
  CHECK(rows(talk, "INSERT INTO t (b) VALUES ('y[*x%')").contains("\"shape\""));
  CHECK(rows(talk, "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname <> 'low' ORDER BY 1") ==
        "CHECK ((a ~~ 'A\\_%'::text)) CHECK ((b !~~ 'y[*%'::text))");

  CHECK(does(
      talk,
      "CREATE UNIQUE INDEX one ON t (b) WHERE a LIKE 'A%c'; INSERT INTO t VALUES ('A_C', 'x%'), ('A_C', 'x%'), ('A_c', 'x%')"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('A_dc', 'x%')").starts_with("E 23505"));
  CHECK(rows(talk, "SELECT indexdef FROM pg_indexes WHERE indexname = 'one'").ends_with("WHERE (a ~~ 'A%c'::text)"));
}

TEST_CASE("UNIQUE may say that it is DEFERRABLE") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (a int UNIQUE DEFERRABLE INITIALLY DEFERRED, b int, CONSTRAINT other UNIQUE (b) NOT DEFERRABLE)"));
  CHECK(rows(talk, constraints) == "other|u t_a_key|u");
  CHECK(rows(talk, "INSERT INTO t VALUES (1, 1), (1, 2)").starts_with("E 23505"));
}

TEST_CASE("SET CONSTRAINTS ALL IMMEDIATE looks at deferred foreign keys, now and after each statement") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE t (p int REFERENCES parent DEFERRABLE INITIALLY DEFERRED)"));
  CHECK(does(talk, "BEGIN; INSERT INTO t VALUES (5)"));
  CHECK(rows(talk, "SET CONSTRAINTS ALL IMMEDIATE").starts_with("E 23503"));
  CHECK(does(talk, "ROLLBACK; BEGIN; INSERT INTO t VALUES (5); INSERT INTO parent VALUES (5); SET CONSTRAINTS ALL IMMEDIATE"));
  CHECK(rows(talk, "INSERT INTO t VALUES (6)").starts_with("E 23503"));
  CHECK(does(talk,
             "ROLLBACK; BEGIN; SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED; INSERT INTO t VALUES (6); INSERT "
             "INTO parent VALUES (6); COMMIT"));
  CHECK(does(talk, "BEGIN; INSERT INTO t VALUES (7); INSERT INTO parent VALUES (7); COMMIT"));
  CHECK(rows(talk, "SELECT p FROM t ORDER BY p") == "6 7");
}

TEST_CASE("what catalogs say of generated columns, and of an identity's first number") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (id int GENERATED BY DEFAULT AS IDENTITY (START WITH 42 MINVALUE 10) PRIMARY KEY, a int, "
             "b int GENERATED ALWAYS AS (a * 2) STORED)"));
  CHECK(rows(talk, "INSERT INTO t (a) VALUES (1), (2) RETURNING id, b") == "42|2 43|4");
  CHECK(rows(talk, "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adnum = 3") == "(a * 2)");
  CHECK(
      rows(
          talk,
          "SELECT is_generated, generation_expression, column_default FROM information_schema.columns WHERE column_name = 'b'") ==
      "ALWAYS|(a * 2)|NULL");
}

TEST_CASE("catalogs show a session its temporary tables") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int); CREATE TEMP TABLE mine (id int PRIMARY KEY, b text)"));
  CHECK(rows(talk,
             "SELECT relname, relpersistence, nspname, pg_table_is_visible(c.oid) FROM pg_class c JOIN pg_namespace n ON n.oid = "
             "relnamespace "
             "WHERE relkind = 'r' AND nspname <> 'pg_catalog' ORDER BY 1") == "mine|t|pg_temp_1|t t|p|public|t");
  CHECK(rows(talk, "SELECT attname FROM pg_attribute WHERE attrelid = 'mine'::regclass AND attnum > 0 ORDER BY attnum") ==
        "id b");
  CHECK(rows(talk,
             "SELECT table_name, table_type FROM information_schema.tables WHERE table_schema NOT IN ('pg_catalog', "
             "'information_schema') ORDER BY 1") == "mine|LOCAL TEMPORARY t|BASE TABLE");
  CHECK(does(talk, "DROP TABLE IF EXISTS mine; BEGIN; CREATE TEMP TABLE gone (a int) ON COMMIT DROP; COMMIT"));
  CHECK(rows(talk, "SELECT relname FROM pg_class WHERE relkind = 'r' AND oid >= 16384") == "t");
}

TEST_CASE("what a transaction puts off until it has committed is about the tables that are left") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int NOT NULL, b int); INSERT INTO t VALUES (1, 2)"));
  CHECK(does(talk,
             "BEGIN; ALTER TABLE t ADD PRIMARY KEY (a); CREATE TABLE scrap (id int PRIMARY KEY, a int); "
             "COMMENT ON TABLE scrap IS 'short'; DROP TABLE scrap; COMMENT ON COLUMN t.b IS 'kept'; COMMIT"));
  CHECK(rows(talk, "SELECT conname, contype FROM pg_constraint") == "t_pkey|p");
  CHECK(rows(talk, "SELECT col_description('t'::regclass, 2)") == "kept");
  CHECK(does(talk,
             "CREATE TABLE u (a int NOT NULL); INSERT INTO u VALUES (1); BEGIN; ALTER TABLE u ADD PRIMARY KEY (a); DROP TABLE u; "
             "COMMIT"));
}

namespace {

/// Two tables with a row each and no key.
struct PostponedKeys {
  PostponedKeys() {
    REQUIRE(does(talk, "CREATE TABLE p (id int, a int); CREATE TABLE c (r int, n int)"));
    REQUIRE(does(talk, "INSERT INTO p VALUES (1, 2); INSERT INTO c VALUES (1, 3)"));
  }

  /// Commits the statements without a warning, and returns all constraints.
  std::string after(const std::string& statements) {
    const std::string said = talk.sql("BEGIN; " + statements + "; COMMIT");
    CHECK_MESSAGE(said.ends_with("C COMMIT\nZ I\n"), said);
    CHECK_MESSAGE(!said.contains("not completely"), said);
    return rows(talk, "SELECT conrelid::regclass::text, conname, pg_get_constraintdef(oid) FROM pg_constraint ORDER BY 1, 2");
  }

  Talk talk;
  const std::string key = "ALTER TABLE p ADD CONSTRAINT k PRIMARY KEY (id); ";
  const std::string keys = key + "ALTER TABLE c ADD FOREIGN KEY (r) REFERENCES p (id); ";
  const std::string key_made = "p|k|PRIMARY KEY (id)";
  const std::string keys_made = "c|c_r_fkey|FOREIGN KEY (r) REFERENCES p(id) " + key_made;
};

}  // namespace

TEST_CASE_FIXTURE(PostponedKeys, "a postponed key is rolled back to a savepoint") {
  CHECK(after("SAVEPOINT s; " + keys + "ROLLBACK TO s") == "");
  CHECK(after("DO $$ BEGIN " + keys + "RAISE 'no'; EXCEPTION WHEN raise_exception THEN NULL; END $$") == "");
  CHECK(after("SAVEPOINT b; SAVEPOINT a; " + key + "SAVEPOINT b; RELEASE a; ROLLBACK TO b") == "");
  CHECK(after(key + "SAVEPOINT s; ALTER TABLE c ADD PRIMARY KEY (r); ALTER TABLE p RENAME id TO x; ALTER TABLE p RENAME TO q;"
                    "DROP TABLE q; ROLLBACK TO s") == key_made);
}

TEST_CASE_FIXTURE(PostponedKeys, "a postponed key follows the names of its tables and columns") {
  SUBCASE("tables") {
    CHECK(after(keys + "ALTER TABLE p RENAME TO q; CREATE TABLE p (id int); ALTER TABLE c RENAME TO d") ==
          "d|c_r_fkey|FOREIGN KEY (r) REFERENCES q(id) q|k|PRIMARY KEY (id)");
  }
  SUBCASE("columns") {
    CHECK(after(keys + "ALTER TABLE p RENAME id TO x; ALTER TABLE p RENAME a TO id; ALTER TABLE c RENAME r TO y") ==
          "c|c_r_fkey|FOREIGN KEY (y) REFERENCES p(x) p|k|PRIMARY KEY (x)");
  }
  SUBCASE("constraints") {
    CHECK(after(keys + "ALTER TABLE p RENAME CONSTRAINT k TO l; ALTER TABLE c RENAME CONSTRAINT c_r_fkey TO f") ==
          "c|f|FOREIGN KEY (r) REFERENCES p(id) p|l|PRIMARY KEY (id)");
  }
  SUBCASE("after a rewrite") {
    CHECK(after(key + "ALTER TABLE p ALTER a TYPE text USING a || 'x'; ALTER TABLE p RENAME TO q") == "q|k|PRIMARY KEY (id)");
  }
  SUBCASE("a temporary table of the same name") { CHECK(after(key + "CREATE TEMP TABLE p (id int)").ends_with(key_made)); }
}

TEST_CASE_FIXTURE(PostponedKeys, "a postponed key compares as the new type of its column does") {
  CHECK(does(talk, "CREATE SCHEMA s; CREATE TABLE s.t (a interval); CREATE TABLE s.u (a text)"));
  CHECK(after("ALTER TABLE s.t ADD PRIMARY KEY (a); ALTER TABLE s.t ALTER a TYPE text;"
              "ALTER TABLE s.u ADD CONSTRAINT k PRIMARY KEY (a); ALTER TABLE s.u RENAME CONSTRAINT k TO l;"
              "ALTER TABLE s.u ALTER a TYPE interval USING a::interval") == "s.t|t_pkey|PRIMARY KEY (a) s.u|l|PRIMARY KEY (a)");
  CHECK(does(talk, "INSERT INTO s.t VALUES ('1 day'), ('24 hours')"));
  CHECK(rows(talk, "INSERT INTO s.u VALUES ('1 day'), ('24 hours')").starts_with("E 23505"));
}

TEST_CASE_FIXTURE(PostponedKeys, "a postponed key is dropped with its table or column, or by its name") {
  SUBCASE("table") { CHECK(after(keys + "DROP TABLE p CASCADE; CREATE TABLE p (id int)") == ""); }
  SUBCASE("column") { CHECK(after(keys + "ALTER TABLE p DROP id CASCADE; ALTER TABLE p ADD id int") == ""); }
  SUBCASE("column of the child") { CHECK(after(keys + "ALTER TABLE c DROP r") == key_made); }
  SUBCASE("another column") { CHECK(after(keys + "ALTER TABLE p DROP a") == keys_made); }
  SUBCASE("name") {
    CHECK(after("ALTER TABLE p ADD PRIMARY KEY (a); ALTER TABLE p DROP CONSTRAINT p_pkey; INSERT INTO p VALUES (2, 2); " + key) ==
          key_made);
  }
}

TEST_CASE_FIXTURE(PostponedKeys, "a postponed key lets other changes of its table act at once") {
  const auto refusal = [&](const std::string& statements) {
    const std::string said = talk.sql("BEGIN; " + key + statements);
    CHECK(does(talk, "ROLLBACK"));
    return said;
  };
  CHECK(refusal("ALTER TABLE p ADD CHECK (a > 0); INSERT INTO p VALUES (2, 0)").contains("E 23514"));
  CHECK(refusal("ALTER TABLE p ADD PRIMARY KEY (a)").contains("E 42P16"));
  CHECK(refusal("ALTER TABLE p SET DEFINITION 'CREATE TABLE p (id, a)'; ALTER TABLE p RENAME TO q").contains("E 0A000"));
  CHECK(refusal("ALTER TABLE p ALTER a TYPE text USING a || 'x'; INSERT INTO p VALUES (1); COMMIT").contains("E 23505"));
  CHECK(after(key + "ALTER TABLE p ALTER id ADD GENERATED ALWAYS AS IDENTITY (START 5); ALTER TABLE p ALTER a SET DEFAULT 7;"
                    "INSERT INTO p DEFAULT VALUES") == key_made);
  CHECK(rows(talk, "SELECT * FROM p ORDER BY id") == "1|2 5|7");
}

TEST_CASE_FIXTURE(PostponedKeys, "a postponed move into a group follows renames and drops") {
  after(
      "PRAGMA group_tables = 'g(c.r, p.id)'; DROP TABLE c; ALTER TABLE p RENAME id TO x; ALTER TABLE p RENAME TO q;"
      "CREATE TABLE p (id int)");
  const std::string groups = rows(talk, "PRAGMA table_groups");
  CHECK_MESSAGE(groups.contains("|q|x|"), groups);
  CHECK_FALSE(groups.contains("|p|"));
}

TEST_CASE("REBUILD ADD PRIMARY KEY refuses NULL in the key") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a integer, b text, c text); INSERT INTO t VALUES (1, 'x', NULL), (2, NULL, NULL)"));
  const std::string rebuild = "ALTER TABLE t REBUILD ADD PRIMARY KEY (a, b)";
  CHECK(rows(talk, rebuild).starts_with("E 23502"));
  CHECK(does(talk, "DELETE FROM t WHERE a = 2"));
  CHECK(does(talk, rebuild));
  CHECK(rows(talk, "INSERT INTO t VALUES (NULL, 'y')").starts_with("E 23502"));
  CHECK(rows(talk, "SELECT attnotnull FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum") ==
        "t t f");
}

TEST_CASE("REBUILD ADD PRIMARY KEY compares as the column's type does, and at once") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a interval)"));
  CHECK(does(talk, "BEGIN; ALTER TABLE t REBUILD ADD CONSTRAINT k PRIMARY KEY (a)"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('1 day'), ('24 hours')").starts_with("E 23505"));
}

TEST_CASE("SET CONSTRAINTS lets foreign keys wait that are DEFERRABLE") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (r int CONSTRAINT k REFERENCES p DEFERRABLE, q int REFERENCES p)"));
  CHECK(talk.sql("INSERT INTO c VALUES (1)").contains("E 23503"));
  CHECK(does(talk, "BEGIN; SET CONSTRAINTS k DEFERRED; INSERT INTO c VALUES (1); INSERT INTO p VALUES (1); COMMIT"));
  CHECK(talk.sql("BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO c VALUES (5); COMMIT").contains("E 23503"));
  CHECK(talk.sql("BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO c VALUES (1, 5)").contains("E 23503"));
  CHECK(does(talk, "ROLLBACK"));
  CHECK(talk.sql("INSERT INTO c VALUES (5)").contains("E 23503"));
  CHECK(rows(talk, "SELECT condeferrable, condeferred FROM pg_constraint WHERE contype = 'f' ORDER BY conname") == "f|f t|f");
}

TEST_CASE("texts sort as their languages have it, where a column or a query says so") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n varchar(20) COLLATE \"sv-x-icu\", p text)"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, 'Zebra', 'Zebra'), (2, 'Ärlig', 'Ärlig'), (3, 'apa', 'apa'), (4, 'Åsa', 'Åsa')"));
  CHECK(rows(talk, "SELECT n FROM t ORDER BY n") == "apa Zebra Åsa Ärlig");
  CHECK(rows(talk, "SELECT p FROM t ORDER BY p") == "Zebra apa Ärlig Åsa");
  CHECK(rows(talk, "SELECT p FROM t ORDER BY p COLLATE pg_catalog.\"de-x-icu\"") == "apa Ärlig Åsa Zebra");
  CHECK(rows(talk, "SELECT n FROM t ORDER BY n COLLATE \"C\" LIMIT 1") == "Zebra");
  CHECK(rows(talk, "SELECT count(*), max(n) FROM t WHERE n > 'Zz'") == "2|Ärlig");
  CHECK(rows(talk, "SELECT id FROM t WHERE n = 'Åsa' AND p = 'Åsa'") == "4");
  CHECK(talk.sql("SELECT p FROM t ORDER BY p COLLATE \"xx-x-icu\"").contains("E 42704 collation \"xx-x-icu\""));
  CHECK(does(talk,
             "CREATE INDEX i ON t (p COLLATE \"sv-x-icu\"); ALTER TABLE t ALTER p TYPE varchar(30) COLLATE \"en-US-x-icu\"; "
             "ALTER TABLE t ALTER n TYPE text"));
  CHECK(rows(talk,
             "SELECT attname, collname FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation WHERE attnum > 0 AND "
             "attrelid = 't'::regclass "
             "ORDER BY attnum") == "n|default p|en-US-x-icu");
  CHECK(rows(talk, "SELECT collation_name, character_maximum_length FROM information_schema.columns WHERE column_name = 'p'") ==
        "en-US-x-icu|30");
}

TEST_CASE("a UNIQUE that is deferred lets rows change places") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, pos int, CONSTRAINT u UNIQUE (pos) DEFERRABLE INITIALLY DEFERRED)"));
  CHECK(does(talk,
             "INSERT INTO t VALUES (1, 1), (2, 2); BEGIN; UPDATE t SET pos = 2 WHERE id = 1; UPDATE t SET pos = 1 WHERE id = 2; "
             "COMMIT"));
  CHECK(rows(talk, "SELECT id, pos FROM t ORDER BY id") == "1|2 2|1");
  CHECK(talk.sql("BEGIN; INSERT INTO t VALUES (3, 1); COMMIT")
            .contains("E 23505 duplicate key value violates unique constraint \"u\""));
  CHECK(talk.sql("BEGIN; INSERT INTO t VALUES (3, 1); SET CONSTRAINTS ALL IMMEDIATE").contains("E 23505"));
  CHECK(talk.sql("ROLLBACK; BEGIN; INSERT INTO t VALUES (3, 1); SET CONSTRAINTS \"u\" IMMEDIATE").contains("E 23505"));
  CHECK(talk.sql("ROLLBACK; BEGIN; SET CONSTRAINTS public.u IMMEDIATE; INSERT INTO t VALUES (3, 1)").contains("E 23505"));
  // What a savepoint brings back is looked at when the transaction commits.
  CHECK(does(talk, "ROLLBACK; BEGIN; INSERT INTO t VALUES (3, 1); SAVEPOINT s; DELETE FROM t WHERE id = 2"));
  CHECK(talk.sql("SET CONSTRAINTS u IMMEDIATE; ROLLBACK TO s; COMMIT").contains("E 23505"));
  CHECK(does(
      talk, "ROLLBACK; BEGIN; SET CONSTRAINTS other IMMEDIATE; INSERT INTO t VALUES (3, 1); DELETE FROM t WHERE id = 3; COMMIT"));
  CHECK(rows(talk, "SELECT condeferred, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'u'") ==
        "t|UNIQUE (pos) DEFERRABLE INITIALLY DEFERRED");
  CHECK(does(talk,
             "ALTER TABLE t DROP CONSTRAINT u; ALTER TABLE t ADD CONSTRAINT v UNIQUE (pos, id) DEFERRABLE INITIALLY DEFERRED"));
  CHECK(rows(talk, "SELECT indisunique, indimmediate FROM pg_index WHERE NOT indisprimary") == "t|f");
}

TEST_CASE("a CHECK may ask what kind of JSON it has") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (j jsonb CONSTRAINT o CHECK (jsonb_typeof(j) = 'object'), k jsonb CHECK (jsonb_typeof(k) IN "
             "('number', 'boolean')))"));
  CHECK(does(talk, "INSERT INTO t VALUES ('{}', '1.5'), (NULL, 'true')"));
  CHECK(rows(talk, "INSERT INTO t (j) VALUES ('[]')").starts_with("E 23514"));
  CHECK(rows(talk, "INSERT INTO t (k) VALUES ('\"x\"')").starts_with("E 23514"));
  CHECK(rows(talk, "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'o'") ==
        "CHECK ((jsonb_typeof(j) = 'object'::text))");
}

TEST_CASE("a generated column that is stored comes to rows that are there") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 2), (2, NULL)"));
  CHECK(does(talk, "ALTER TABLE t ADD COLUMN d int GENERATED ALWAYS AS (n * 2) STORED"));
  CHECK(rows(talk, "SELECT * FROM t ORDER BY id") == "1|2|4 2|NULL|NULL");
  CHECK(rows(talk, "UPDATE t SET n = 5 WHERE id = 2 RETURNING d") == "10");
}

TEST_CASE("ON DELETE SET DEFAULT is no DEFAULT, and numbers are JSON among others") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE t (p int REFERENCES p ON DELETE SET DEFAULT, n int, PRIMARY KEY (n))"));
  CHECK(does(talk,
             "ALTER TABLE t ALTER p SET DEFAULT 1; INSERT INTO p VALUES (1), (2); INSERT INTO t VALUES (2, 1); DELETE FROM p "
             "WHERE id = 2"));
  CHECK(rows(talk, "SELECT p FROM t") == "1");
  CHECK(
      does(talk, "CREATE TABLE j (b jsonb); INSERT INTO j VALUES ('5'), ('\"x\"'), ('null'), ('[]'), ('{}'), ('true'), ('10')"));
  CHECK(rows(talk, "SELECT b FROM j ORDER BY b") == "[] null \"x\" 5 10 true {}");
  CHECK(rows(talk, "SELECT b FROM j WHERE b > '5' ORDER BY j.b DESC") == "{} true 10");
  CHECK(rows(talk, "SELECT count(*) FROM j WHERE b = '5'::jsonb OR b IN ('true', '10')") == "3");
}
