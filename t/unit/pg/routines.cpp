// Functions that clients define, and triggers that call them.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using ddb::pg::Talk;

TEST_CASE("BEFORE triggers in PL/pgSQL change the row that is written") {
  Talk talk;
  talk.sql(
      "CREATE TABLE doc (id serial PRIMARY KEY, title text NOT NULL, n int DEFAULT 0, created timestamp NOT NULL, updated "
      "timestamp)");
  talk.sql(
      "CREATE FUNCTION touch() RETURNS trigger AS $$ BEGIN\n"
      "  -- when\n"
      "  IF TG_OP = 'INSERT' THEN NEW.created := '2020-01-01';\n"
      "  ELSIF NEW.title IS DISTINCT FROM OLD.title THEN NEW.updated = '2021-01-01'; NEW.n := OLD.n + 1; END IF;\n"
      "  NEW.title := trim(NEW.title);\n"
      "  IF NEW.title = '' THEN RAISE EXCEPTION 'title % of % is empty', NEW.title, NEW.n USING ERRCODE = '23514'; END IF;\n"
      "  RETURN NEW; END; $$ LANGUAGE plpgsql");
  CHECK(talk.sql("CREATE TRIGGER doc_touch BEFORE INSERT OR UPDATE ON doc FOR EACH ROW EXECUTE PROCEDURE touch(); SELECT 1")
            .contains("D 1\n"));
  CHECK(talk.sql("INSERT INTO doc (title) VALUES (' a '), ('b') RETURNING title, created, updated, n")
            .contains("D a|2020-01-01 00:00:00|NULL|0\nD b|2020-01-01 00:00:00|NULL|0\n"));
  CHECK(talk.sql("UPDATE doc SET title = 'c ' WHERE id = 2 RETURNING title, updated, n").contains("D c|2021-01-01 00:00:00|1\n"));
  CHECK(talk.sql("INSERT INTO doc (title) VALUES ('  ')").contains("E 23514 title  of 0 is empty"));
  CHECK(talk.sql("DROP FUNCTION touch()").contains("E 2BP01 "));
  CHECK(talk.sql("CREATE OR REPLACE FUNCTION touch() RETURNS trigger AS 'BEGIN NEW.created := ''1999-09-09''; RETURN NEW; END' "
                 "LANGUAGE plpgsql; "
                 "INSERT INTO doc (title) VALUES (' z ') RETURNING title, created")
            .contains("D  z |1999-09-09 00:00:00\n"));
  talk.sql("DROP TRIGGER doc_touch ON doc");
  CHECK(talk.sql("INSERT INTO doc (title) VALUES ('y')").contains("E 23502 "));
  CHECK(talk.sql("DROP FUNCTION touch(); SELECT count(*) FROM pg_class WHERE relkind = 'v' AND oid >= 16384").contains("D 0\n"));
}

TEST_CASE("AFTER triggers write down what has happened") {
  Talk talk;
  talk.sql("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE audit (what text, id int, v text)");
  talk.sql(
      "CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE kind text := lower(TG_OP); BEGIN"
      " IF TG_OP = 'DELETE' THEN INSERT INTO audit VALUES (kind, OLD.id, OLD.v); RETURN OLD; END IF;"
      " INSERT INTO audit VALUES (kind, NEW.id, NEW.v); RETURN NULL; END $$");
  talk.sql(
      "CREATE TRIGGER l AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION log()");
  talk.sql(
      "DROP TRIGGER IF EXISTS l ON t; CREATE TRIGGER l AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION "
      "log()");
  talk.sql("INSERT INTO t VALUES (1, 'a'); UPDATE t SET v = 'b'; DELETE FROM t");
  CHECK(talk.sql("SELECT * FROM audit").contains("D insert|1|a\nD update|1|b\nD delete|1|b\n"));
}

TEST_CASE("what a function cannot do is refused by name") {
  Talk talk;
  talk.sql("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE FUNCTION f() RETURNS trigger AS 'BEGIN END' LANGUAGE plpgsql");
  CHECK(
      talk.sql("CREATE FUNCTION g() RETURNS int LANGUAGE plpython3u AS 'return 1'").contains("E 0A000 functions in plpython3u"));
  CHECK(talk.sql("CREATE TRIGGER x AFTER INSERT ON t REFERENCING NEW ROW AS n EXECUTE FUNCTION f()").contains("E 0A000 ROW"));
}

TEST_CASE("functions in SQL, and those in PL/pgSQL that return a value") {
  Talk talk;
  talk.sql("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (2, 'b')");
  talk.sql("CREATE FUNCTION plus(a int, b int) RETURNS int AS 'SELECT a + b' LANGUAGE sql IMMUTABLE");
  talk.sql(
      "CREATE FUNCTION named(low int) RETURNS TABLE (id int, v text) LANGUAGE sql AS $$ SELECT t.id, t.v FROM t WHERE t.id >= $1 "
      "ORDER BY t.id $$");
  talk.sql(
      "CREATE FUNCTION sign_of(x int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE s text; BEGIN s := 'zero';"
      " IF x > 0 THEN RETURN 'plus'; ELSIF x < 0 THEN s := 'minus'; END IF; RETURN s; END $$");
  CHECK(talk.sql("SELECT plus(2, 3), plus(plus(1, 1), 5) * 2, plus(id, 1) FROM t WHERE id = 1") ==
        "T plus:23,?column?:23,plus:23\nD 5|14|2\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT n.v FROM named(2) AS n").contains("D b\n"));
  CHECK(talk.sql("SELECT sign_of(5), sign_of(-5), sign_of(0)").contains("D plus|minus|zero\n"));
  talk.sql("CREATE FUNCTION commented(x int) RETURNS int LANGUAGE sql AS $$\r\n  SELECT x + 1; -- one more\r\n$$");
  CHECK(talk.sql("SELECT commented(2)").contains("D 3\n"));
  CHECK(talk.sql("SELECT * FROM sign_of(5)").contains("T sign_of:25\nD plus\n"));
  talk.sql("CREATE FUNCTION nothing(x int) RETURNS void LANGUAGE plpgsql AS 'BEGIN END'");
  CHECK(talk.sql("SELECT * FROM nothing(5)").contains("C SELECT 1\n"));
  CHECK(talk.sql("CREATE FUNCTION plus(a int, b int) RETURNS int AS 'SELECT 1' LANGUAGE sql").contains("E 42723 "));
  CHECK(talk.sql("DROP FUNCTION plus(int, int); SELECT plus(1, 2)").contains("E 42883 "));
}

TEST_CASE("a function in SQL reads literals by the types of its arguments, in pg_temp too") {
  Talk talk;
  CHECK(does(talk, "CREATE FUNCTION pg_temp.square(a int) RETURNS int AS 'SELECT $1 * a' LANGUAGE sql"));
  CHECK(rows(talk, "SELECT pg_temp.square(3), pg_temp.square('4')") == "9|16");
  CHECK(talk.sql("SELECT pg_temp.square('two')").contains("E 22P02"));
  CHECK(does(talk, "BEGIN; CREATE FUNCTION pg_temp.gone() RETURNS int AS 'SELECT 1' LANGUAGE sql; ROLLBACK"));
  CHECK(talk.sql("SELECT pg_temp.gone()").contains("E 42883"));
}

TEST_CASE("a variable of a composite type, or of a table in a schema, takes a whole row") {
  Talk talk;
  REQUIRE(does(talk, "CREATE SCHEMA s; CREATE TABLE s.job (id int, what text); INSERT INTO s.job VALUES (1, 'a')"));
  REQUIRE(does(talk, "CREATE TYPE pair AS (id int, what text)"));
  for (const std::string type : {"s.job", "\"s\".job", "pair"}) {
    CAPTURE(type);
    const std::string block = "DO $$ DECLARE v " + type + "; BEGIN SELECT * INTO v FROM s.job; RAISE 'is %', v; END $$";
    CHECK(rows(talk, block).contains("is (1,a)"));
  }
}
