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
