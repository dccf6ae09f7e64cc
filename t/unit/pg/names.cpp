// What names mean where PostgreSQL has no answer to record: in SQLite's dialect, and for other protocols. See also scripts/shadows.txt.
#include <doctest/doctest.h>

#include <string>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("no spelling of a temporary relation hides a stored one") {
  for (const std::string made :
       {"CREATE TEMP VIEW IF NOT EXISTS t AS SELECT 2 AS n", "CREATE TEMP TABLE 't' AS SELECT 2 AS n",
        "CREATE TABLE temp.t AS SELECT 2 AS n", "CREATE TEMP TABLE t (n); INSERT INTO t VALUES (2)",
        "EXPLAIN ANALYZE CREATE TEMP TABLE t AS SELECT 2 AS n", "SELECT 2 AS n INTO TEMP u; ALTER TABLE u RENAME TO 't'",
        "SELECT 2 AS n INTO TEMP u; EXPLAIN ANALYZE ALTER TABLE u RENAME TO t"}) {
    CAPTURE(made);
    Talk talk;
    REQUIRE(does(talk, "CREATE TABLE t AS SELECT 1 AS n"));
    REQUIRE(does(talk, made));
    CHECK(rows(talk, "SELECT a.n, t.n FROM public.t a, t") == "1|2");
    CHECK(rows(talk, "SELECT a.n, t.n FROM public.t a CROSS JOIN t ON 1") == "1|2");
    CHECK(talk.sql("COPY public.t TO STDOUT") == talk.sql("COPY (SELECT 1) TO STDOUT"));
  }
}

TEST_CASE("a prepared TRUNCATE follows temporary tables and search_path") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t AS SELECT 1 AS n"));
  talk.ask(parse("empty", "TRUNCATE t") + sync_point());
  const auto run = [&] { return talk.ask(bound("", "empty", {}) + execute("") + sync_point()); };
  REQUIRE(does(talk, "SET search_path = tenant"));
  CHECK(run().contains("E 42P01"));
  REQUIRE(does(talk, "RESET search_path; CREATE TEMP TABLE t (own int)"));
  CHECK(run().contains("C TRUNCATE"));
  CHECK(rows(talk, "SELECT n FROM public.t") == "1");
  CHECK(rows(talk, "PRAGMA table_info(t)").contains("own"));
}

TEST_CASE("a temporary view can be dropped after its table") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TEMP TABLE t (n int); CREATE INDEX i ON t (n); CREATE TEMP VIEW v AS SELECT n FROM t"));
  CHECK(rows(talk, "SELECT relkind FROM pg_class WHERE relname = 'i'") == "i");
  CHECK(does(talk, "DROP TABLE t; DROP VIEW v"));
}

TEST_CASE("a temporary table hides no built-in type") {
  Talk talk;
  CHECK(rows(talk, "CREATE TEMP TABLE date (n int); SELECT '2020-01-31'::date + 1") == "2020-02-01");
}

TEST_CASE("a trigger never takes another protocol's temporary table for one of public") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); CREATE TABLE log (n int); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS "
               "'BEGIN INSERT INTO public.log VALUES (1); RETURN NEW; END'; "
               "CREATE TRIGGER note AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note()"));
  const auto session = talk.memory.session();
  REQUIRE(session->execute("CREATE TEMP TABLE log (n)"));
  const auto hidden = session->execute("INSERT INTO t VALUES (1)");
  CHECK((!hidden && hidden.error().error.message.contains("hides the stored one")));
  REQUIRE(session->execute("DROP TABLE log"));
  CHECK(session->execute("INSERT INTO t VALUES (2)"));
  CHECK(rows(talk, "SELECT * FROM t, log") == "2|1");
}

TEST_CASE("capitals that SQLite's clients have written without quotes need none") {
  Talk talk;
  REQUIRE(talk.memory.session()->execute("CREATE TABLE Album (Id INT, [Title] TEXT)"));
  CHECK(does(talk, "ALTER TABLE Album DROP COLUMN Title; DROP TABLE Album"));
}

TEST_CASE("operators of missing extensions are refused") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE doc (e vector(2), g geometry, n int, s text); INSERT INTO doc VALUES ('[1,2]', '', 1, 'a')"));
  for (const std::string value :
       {"e <-> '[1,2]'", "coalesce(e, e) <-> e", "g <-> g", "n <-> 1", "e + e", "e || e", "avg(e)", "sum(e)"})
    CHECK_MESSAGE(talk.sql("SELECT " + value + " FROM doc").contains("E 0A000"), value);
  CHECK(rows(talk, "SELECT e, s <-> 'a' FROM doc") == "[1,2]|0");
}
