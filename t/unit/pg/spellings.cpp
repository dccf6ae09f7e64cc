// Commands in words that PostgreSQL's grammar refuses, and releases have taken.
#include <doctest/doctest.h>

#include "pg/translate/routine.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;
using namespace ddb::test;

TEST_CASE("commands take SQLite's spellings, and its dialect in their queries and conditions") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a text); INSERT INTO t VALUES ('ab'), ('cd')"));
  CHECK(talk.sql("BEGIN IMMEDIATE TRANSACTION") == "C BEGIN\nZ T\n");
  CHECK(does(talk, "LOCK TABLE `t`; DECLARE c CURSOR FOR SELECT a FROM t WHERE a GLOB 'c*'"));
  CHECK(rows(talk, "FETCH [c]") == "cd");
  CHECK(talk.sql("END TRANSACTION") == "C COMMIT\nZ I\n");
  CHECK(does(talk, "PREPARE p AS SELECT a FROM t WHERE a GLOB $1 LIMIT 0, 1"));
  CHECK(rows(talk, "EXECUTE p('a*')") == "ab");
  CHECK(talk.sql("COPY (SELECT a FROM t WHERE a GLOB 'a*') TO STDOUT").contains("C COPY 1\n"));
  CHECK(does(talk, "SET statement_timeout = 5s; SET timezone TO Europe/Berlin"));
  CHECK(rows(talk, "SELECT current_setting('statement_timeout'), current_setting('timezone')") == "5s|Europe/Berlin");
  CHECK(does(talk, "CREATE FUNCTION up() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a := ''X''; RETURN NEW; END'"));
  CHECK(does(talk, "CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.a GLOB 'x*') EXECUTE FUNCTION up()"));
  CHECK(does(talk, "INSERT INTO t VALUES ('xy'), ('yz'); DROP TRIGGER up ON t"));
  CHECK(rows(talk, "SELECT a FROM t ORDER BY a") == "X ab cd yz");
}

TEST_CASE("commands take names that are keywords to PostgreSQL alone") {
  Talk talk;
  CHECK(does(talk, "CREATE FUNCTION both(offset int) RETURNS int LANGUAGE sql AS 'SELECT $1 + 1'"));
  CHECK(rows(talk, "SELECT both(1)") == "2");
  CHECK(does(talk, "DROP FUNCTION both(int); CREATE TYPE user AS ENUM ('a'); DROP TYPE user"));
  CHECK(does(talk, "BEGIN; DECLARE leading CURSOR FOR SELECT 7"));
  CHECK(rows(talk, "FETCH leading") == "7");
}

TEST_CASE("what PostgreSQL's grammar takes in another sense than SQLite's keeps the meaning that releases gave it") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int, a int[], p DECIMAL(+5,2)); INSERT INTO t VALUES (1, '{1,2}', 1.5), (3, NULL, 2)"));
  CHECK(rows(talk, "SELECT p FROM t WHERE id = 1") == "1.50");
  CHECK(rows(talk, "SELECT id 'one', t.id 'two' FROM t WHERE id = 1") == "1|1");
  CHECK(rows(talk, "SELECT CAST(id AS datetime) FROM t WHERE id = 3") == "3");
  CHECK(rows(talk, "SELECT id FROM t WHERE id = ANY ((SELECT a FROM t WHERE id = 1))") == "1");
  CHECK(does(talk, "REINDEX t; REINDEX"));
  CHECK(talk.sql("SELECT colour 'red'").starts_with("E 42704"));
}

TEST_CASE("types that PostgreSQL does not mix still mix where releases gave a useful answer") {
  Talk talk;
  CHECK(does(talk, R"(CREATE TYPE mood AS ENUM ('ok');
    CREATE TABLE t (id int, d date, b jsonb, j json, seven jsonb, a int[], tags text[], ip inet, m mood, n numeric(5,2));
    INSERT INTO t VALUES (1, '2020-01-01', '{"n": 7}', '{"n":7}', '7', '{1,2}', '{1,2}', '10.0.0.1', NULL, 2.5))"));
  const auto answer = [&](const std::string& list) { return rows(talk, "SELECT " + list + " FROM t"); };
  CHECK(answer("seven = 7, b = j, b <> '', a = tags, 1 = ANY (tags), tags @> ARRAY[id], NOT d") == "t|t|t|t|t|t|f");
  CHECK(answer("sum(b->'n'), max((j->'n') + 1), bool_and(id), string_agg(ip, ','), string_agg(id)") == "7|8|t|10.0.0.1|1");
  CHECK(answer("jsonb_typeof(j), json_typeof(b), j ? 'n', upper(j), b ~ '7'") == R"(object|object|t|{"N":7}|t)");
  CHECK(answer("coalesce(m, 'none'), coalesce(d, 0), coalesce(b, j), jsonb_set(b, '{n}', id)") ==
        R"(none|2020-01-01|{"n": 7}|{"n": 1})");
  CHECK(answer("ARRAY[1, 'a'], 'x' || tags, tags || 3, id::jsonb, id::interval, repeat('x', n)") ==
        "{1,a}|{x,1,2}|{1,2,3}|1|00:00:01|xx");
  CHECK(answer("to_char('2020-01-02', 'DD'), (SELECT x FROM unnest(a) x ORDER BY x DESC)") == "02|2");
  CHECK(answer("ntile(2.0) OVER (), concat()") == "1|");
  CHECK(rows(talk, "SELECT id FROM t WHERE (SELECT id, 2) = (1, 2)") == "1");
  CHECK(talk.sql("SELECT (SELECT 1, 2)").starts_with("E 42601 subquery has too many columns"));
  CHECK(does(talk, "UPDATE t SET (id) = (2)"));
  // These were false, or true, whatever the row had.
  for (const char* const wrong : {"b->>'n' = 7", "b->'n' > 9", "d = 20200101", "d > 2030"})
    CHECK(talk.sql(std::string{"SELECT 1 FROM t WHERE "} + wrong).starts_with("E 42883"));
  CHECK(talk.sql("UPDATE t SET b = coalesce(NULL::jsonb, 'none')").contains("E 22P02"));
}

TEST_CASE("a query in parentheses may be sorted and cut again") {
  Talk talk;
  CHECK(rows(talk, "(SELECT generate_series(1, 5) AS n ORDER BY 1 LIMIT 3) ORDER BY n DESC LIMIT 2") == "3 2");
  CHECK(rows(talk, "SELECT * FROM ((VALUES (1), (2), (3) LIMIT 2) LIMIT (1 + 2) OFFSET -1) v") == "1 2");
}

TEST_CASE("a view may come before its tables") {
  Talk talk;
  CHECK(does(talk, "CREATE VIEW v AS SELECT *, a + 1 AS b, s LIKE 'X%' AS c FROM later ORDER BY a"));
  CHECK(does(talk, "CREATE VIEW w AS SELECT l.a / 2 AS half, k::text FROM later l JOIN other ON k = a"));
  CHECK(does(talk, "CREATE TABLE later (a int, s text); INSERT INTO later VALUES (NULL, 'X'), (5, 'x')"));
  CHECK(does(talk, "CREATE TABLE other (k int); INSERT INTO other VALUES (5)"));
  CHECK(rows(talk, "SELECT s, coalesce(b, 0), c FROM v") == "x|6|f X|0|t");
  CHECK(rows(talk, "SELECT * FROM w") == "2|5");
}

TEST_CASE("a command that no grammar takes does not reach the SQL session") {
  Talk talk;
  for (const char* text : {"BEGIN TRANSACTION named", "SET ROLE a b", "CREATE FUNCTION f("}) {
    CAPTURE(text);
    CHECK(talk.sql(text).starts_with("E 42601 syntax error at "));
  }
  CHECK(talk.sql("COMMIT").contains("25P01"));
}

TEST_CASE("stored functions whose names are keywords are read as releases have read them") {
  const auto routine = Routine::read("CREATE FUNCTION both(offset int, time date, OUT end text) LANGUAGE sql AS 'SELECT 1'");
  REQUIRE(routine);
  CHECK(routine->stored_name() == "both(int, date)");
  CHECK(routine->shown == R"("offset" integer, "time" date, OUT "end" text)");
  CHECK(!Routine::read("CREATE FUNCTION f(a int LANGUAGE sql"));
}

TEST_CASE("a view before its tables may have USING, and * anywhere") {
  const std::pair<std::string, std::string> views[] = {
      {"SELECT a / 2 FROM l JOIN r USING (a)", "2"},
      {"SELECT * FROM l LEFT JOIN r USING (a) WHERE s LIKE 'X%' OR a > 0 ORDER BY a", "5|x|z 6|y|NULL NULL|X|NULL"},
      {"SELECT a, z FROM l NATURAL JOIN r ORDER BY a", "5|z"},
      {"SELECT p / 4 FROM l JOIN here USING (a)", "2.5000000000000000"},
      {"SELECT x.a / 2, twice FROM (SELECT *, a * 2 AS twice FROM l) x WHERE s LIKE 'x'", "2|10"},
      {"SELECT s FROM l WHERE EXISTS (SELECT * FROM r WHERE r.a = l.a) ORDER BY a", "x"},
      {"SELECT s FROM l WHERE a IN (SELECT * FROM one) ORDER BY a", "y"},
      {"WITH c AS (SELECT * FROM l) SELECT s FROM c ORDER BY c.a", "x y X"},
      {"WITH c (n, t) AS (SELECT * FROM l) SELECT t FROM c ORDER BY n DESC", "X y x"},
      {"SELECT * FROM r UNION SELECT 1, 'w' ORDER BY 2", "1|w 5|z"},
      {"SELECT v2.a / 2 FROM v2", "2"},
      {"SELECT * FROM l ORDER BY 1 DESC LIMIT 2", "NULL|X 6|y"}};
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE here (a int, p numeric); INSERT INTO here VALUES (5, 10)"));
  for (size_t i = 0; i < std::size(views); ++i) CHECK(does(talk, "CREATE VIEW v" + std::to_string(i) + " AS " + views[i].first));
  REQUIRE(does(talk, "CREATE TABLE l (a int, s text); INSERT INTO l VALUES (NULL, 'X'), (5, 'x'), (6, 'y')"));
  REQUIRE(does(talk, "CREATE TABLE r (a int, z text); INSERT INTO r VALUES (5, 'z'); CREATE TABLE one AS SELECT 6 AS a"));
  for (size_t i = 0; i < std::size(views); ++i) CHECK(rows(talk, "SELECT * FROM v" + std::to_string(i)) == views[i].second);
}

TEST_CASE("lists may make a statement longer than one tree") {
  std::string numbers = "0", pairs = "(0, 'a')";
  for (int i = 1; i <= 510'007; ++i) numbers += "," + std::to_string(i);
  for (int i = 1; i <= 170'003; ++i) pairs += ",(" + std::to_string(i) + ",'a')";
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (a int); INSERT INTO t VALUES (-1), (0), (20001), (500001), (510007)"));
  const size_t cut = numbers.find(",200001,");
  CHECK(rows(talk, "SELECT count(*), 1 FROM t WHERE a + 0 IN (" + numbers.substr(0, cut) + ") OR a + 0 = ANY (ARRAY[" +
                       numbers.substr(cut + 1) + "])") == "4|1");
  CHECK(rows(talk, "SELECT count(*), sum(n) FROM (VALUES " + pairs + ") v (n, s)") == "170004|14450595006");
}

TEST_CASE("an option of a table that promises behaviour gets a warning") {
  Talk talk;
  const auto warnings = [&](const std::string& sql) {
    const std::string said = talk.sql(sql);
    CHECK(said.contains("C "));
    return said.substr(0, said.find("C "));
  };
  CHECK(warnings("CREATE TABLE a (n int) WITH (fillfactor = 70, toast.autovacuum_enabled = off, oids = false)").empty());
  for (const char* sql : {"CREATE TABLE b (n int) WITH (ttl_expire_after = '1 day')", "ALTER TABLE a SET (ttl = 'on')",
                          "CREATE TABLE c WITH (ttl_expiration_expression = 'n') AS SELECT 1 AS n",
                          "CREATE TABLE `d` (n int) WITH (ttl_expire_after = '1 day')",
                          "CREATE TABLE e (n int) PARTITION BY RANGE (n) WITH (ttl_expire_after = '1 day')"})
    CHECK(warnings(sql).contains("has no effect in ddb: rows do not expire"));
  CHECK(warnings("ALTER TABLE a SET (timescaledb.compress)").contains("option timescaledb.compress has no effect"));
  CHECK(warnings("CREATE TABLE f (n int) WITH (oids = true)").contains("option oids has no effect"));
}

TEST_CASE("what PostgreSQL refuses and a release has answered rightly is answered") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (j json, m money, f bit); SET NAMES utf8"));
  REQUIRE(does(talk, "INSERT INTO t VALUES ('{\"n\": 7}', 1.5::float8, 1), (NULL, 4, false)"));
  CHECK(rows(talk, "SELECT (j->'n')::int FROM t WHERE f") == "7");
  CHECK(rows(talk, "SELECT m + 1, round(m) FROM t WHERE m < 2 AND f = 1 AND f = true") == "2.50|2");
  CHECK(rows(talk, "SELECT avg(m) = 2.75 FROM t") == "t");
  CHECK(rows(talk, "INSERT INTO t (f) VALUES (2)").starts_with("E 22"));
  CHECK(rows(talk, "SELECT '2024-01-15' + interval '1 day', '1 hour' - interval '1 min'") == "2024-01-16 00:00:00|00:59:00");
  CHECK(rows(talk, "SELECT array_agg('a'), array_agg(NULL), array_agg(ARRAY[1])") == "{a}|{NULL}|{{1}}");
  CHECK(rows(talk, "SELECT CAST('7' AS SIGNED)") == "7");
  CHECK(rows(talk, "SELECT 'a_c'::bytea LIKE 'a$__'::bytea ESCAPE '$'::bytea") == "t");
  CHECK(does(talk, "CREATE FUNCTION either(int, int) RETURNS int LANGUAGE sql AS 'SELECT coalesce($1, $2)'"));
  CHECK(rows(talk, "SELECT either(NULL, 2)") == "2");
  CHECK(does(talk,
             "CREATE FUNCTION pairs(anyarray) RETURNS SETOF record LANGUAGE sql AS 'SELECT i, $1[i] FROM generate_subscripts($1, "
             "1) i'"));
  CHECK(rows(talk, "SELECT pairs(ARRAY['a', 'b'])") == "(1,a) (2,b)");
  REQUIRE(does(talk, "CREATE TABLE s (a INTEGER PRIMARY KEY AUTOINCREMENT, b); DELETE FROM sqlite_sequence"));
  CHECK(does(talk, "INSERT INTO sqlite_sequence VALUES ('s', 41); UPDATE sqlite_sequence SET seq = seq + 1"));
  CHECK(rows(talk, "INSERT INTO s (b) VALUES (0) RETURNING a") == "43");
}
