// Functions, procedures and triggers that run as programs.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

void create_function(Talk& talk, const std::string& head, const std::string& body) {
  const std::string answer = talk.sql("CREATE FUNCTION " + head + " LANGUAGE plpgsql AS $$ " + body + " $$");
  REQUIRE_MESSAGE(!answer.starts_with("E "), answer);
}

}  // namespace

TEST_CASE("functions compute: loops, conditions, DEFAULTs, arguments by name, and themselves") {
  Talk talk;
  create_function(talk, "times(a int, b int DEFAULT 5) RETURNS int",
                  "DECLARE r int := 0; BEGIN FOR i IN 1..a LOOP r := r + b; END LOOP; RETURN r; END");
  CHECK(rows(talk, "SELECT times(3), times(3, 2), times(b => 1, a => 4), times(2) + 1") == "15|6|4|11");
  CHECK(rows(talk, "SELECT * FROM times(3) AS q WHERE q > 1") == "15");
  create_function(talk, "factorial_of(n int) RETURNS numeric",
                  "BEGIN IF n <= 1 THEN RETURN 1; END IF; RETURN n * factorial_of(n - 1); END");
  CHECK(rows(talk, "SELECT factorial_of(14)") == "87178291200");
#ifndef __SANITIZE_ADDRESS__  // its frames are so large that they reach the limit of the stack
  CHECK(rows(talk, "SELECT factorial_of(25)") == "15511210043330985984000000");
#endif
  create_function(talk, "endless(n int) RETURNS int", "BEGIN RETURN endless(n + 1); END");
  CHECK(talk.sql("SELECT endless(1)").contains("E 54001"));
  create_function(talk, "nothing() RETURNS int", "BEGIN PERFORM 1; END");
  CHECK(talk.sql("SELECT nothing()").contains("E 2F005"));
}

TEST_CASE("functions change rows, once for each time that they are called") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n int)"));
  create_function(
      talk, "put(k int, v int) RETURNS text",
      "BEGIN LOOP UPDATE t SET n = v WHERE id = k; IF found THEN RETURN 'changed'; END IF; BEGIN INSERT INTO t VALUES (k, v); "
      "RETURN 'new'; EXCEPTION WHEN unique_violation THEN NULL; END; END LOOP; END");
  CHECK(rows(talk, "SELECT put(1, 10)") == "new");
  CHECK(rows(talk, "SELECT put(1, 11), put(2, 5)") == "changed|new");
  CHECK(rows(talk, "SELECT id, n FROM t ORDER BY 1") == "1|11 2|5");
  CHECK(rows(talk, "SELECT put(id, 0) FROM t") == "changed changed");
  CHECK(does(talk, "CREATE PROCEDURE clear(low int) LANGUAGE plpgsql AS $$ BEGIN DELETE FROM t WHERE id >= low; END $$"));
  CHECK(talk.sql("CALL clear(2)").contains("C CALL\n"));
  CHECK(rows(talk, "SELECT id FROM t") == "1");
  CHECK(does(talk, "BEGIN"));
  CHECK(rows(talk, "SELECT put(7, 7)") == "new");
  CHECK(does(talk, "ROLLBACK"));
  CHECK(rows(talk, "SELECT count(*) FROM t") == "1");
}

TEST_CASE("functions return rows, several columns, and what a table has") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (id int PRIMARY KEY, v text, at timestamptz); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, NULL)"));
  create_function(talk, "numbered(n int) RETURNS TABLE (a int, b text)",
                  "BEGIN FOR i IN 1..n LOOP a := i; b := 'r' || i; RETURN NEXT; END LOOP; END");
  CHECK(rows(talk, "SELECT * FROM numbered(2)") == "1|r1 2|r2");
  CHECK(rows(talk, "SELECT x.b, t.v FROM numbered(9) x JOIN t ON t.id = x.a ORDER BY x.a DESC LIMIT 2") == "r3|NULL r2|b");
  create_function(talk, "from_id(m int) RETURNS SETOF t", "BEGIN RETURN QUERY SELECT * FROM t WHERE id >= m ORDER BY id; END");
  CHECK(rows(talk, "SELECT id, v FROM from_id(2)") == "2|b 3|NULL");
  create_function(talk, "two(a int, OUT s int, OUT p text)", "BEGIN s := a * 2; p := 'p' || a; END");
  CHECK(rows(talk, "SELECT * FROM two(4)") == "8|p4");
  CHECK(rows(talk, "SELECT two(4)") == "(8,p4)");
  create_function(talk, "upper_of(x text) RETURNS text", "DECLARE r record; BEGIN SELECT upper(x) AS u INTO r; RETURN r.u; END");
  CHECK(rows(talk, "SELECT id, upper_of(v) FROM t ORDER BY id") == "1|A 2|B 3|NULL");
}

TEST_CASE("a session's own function gives what an INSERT has made, or its error") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE \"Users\" (id serial PRIMARY KEY, name text UNIQUE)"));
  const std::string create =
      "CREATE FUNCTION pg_temp.made(OUT response \"Users\", OUT caught text) RETURNS record AS $$ BEGIN INSERT INTO \"Users\" "
      "(name) "
      "VALUES ('ada') RETURNING * INTO response; EXCEPTION WHEN unique_violation THEN GET STACKED DIAGNOSTICS caught = "
      "PG_EXCEPTION_DETAIL; END $$ LANGUAGE plpgsql";
  for (const char* expected : {"1|ada|NULL", "NULL|NULL|Key (name)=(ada) already exists."}) {
    CHECK(does(talk, create));
    CHECK(rows(talk, "SELECT (made.response).\"id\", (made.response).name, made.caught FROM pg_temp.made()") ==
          std::string{expected});
    CHECK(does(talk, "DROP FUNCTION IF EXISTS pg_temp.made()"));
  }
}

TEST_CASE("triggers run programs behind a statement, for each row that it has changed") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE l (a int PRIMARY KEY, s text); CREATE TABLE total (k int PRIMARY KEY, n int)"));
  create_function(
      talk, "add_up() RETURNS trigger",
      "BEGIN UPDATE total SET n = n + 1 WHERE k = new.a % 10; IF NOT found THEN INSERT INTO total VALUES (new.a % 10, 1); END "
      "IF; "
      "RETURN NULL; END");
  CHECK(does(talk, "CREATE TRIGGER t AFTER INSERT ON l FOR EACH ROW EXECUTE FUNCTION add_up()"));
  CHECK(rows(talk, "INSERT INTO l VALUES (1), (11), (2) RETURNING a") == "1 11 2");
  CHECK(rows(talk, "SELECT * FROM total ORDER BY 1") == "1|2 2|1");
  CHECK(talk.sql("INSERT INTO l VALUES (21), (1)").contains("E 23505"));
  CHECK(does(talk, "BEGIN; INSERT INTO l VALUES (31); ROLLBACK"));
  CHECK(rows(talk, "SELECT * FROM total ORDER BY 1") == "1|2 2|1");
  create_function(
      talk, "tell() RETURNS trigger",
      "DECLARE r record; BEGIN IF old IS DISTINCT FROM new THEN RAISE EXCEPTION '% % %', tg_op, tg_argv[0], to_jsonb(new) "
      "USING DETAIL "
      "= 'why'; END IF; RETURN new; END");
  CHECK(does(talk, "CREATE TRIGGER u AFTER UPDATE ON l FOR EACH ROW EXECUTE FUNCTION tell('x')"));
  CHECK(does(talk, "UPDATE l SET s = s WHERE a = 2"));
  CHECK(talk.sql("UPDATE l SET s = 'n' WHERE a = 2").contains("E P0001 UPDATE x {"));
  CHECK(rows(talk, "SELECT s FROM l WHERE a = 2") == "NULL");
}

TEST_CASE("triggers for each statement run once, also where no row changes") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE e (id int PRIMARY KEY, n int); CREATE TABLE log (k serial PRIMARY KEY, t text)"));
  create_function(
      talk, "say() RETURNS trigger",
      "BEGIN INSERT INTO log (t) VALUES (concat(tg_op, ' ', tg_when, ' ', tg_level, ' ', (SELECT count(*) FROM e))); RETURN "
      "NULL; END");
  CHECK(does(talk, "CREATE TRIGGER a AFTER INSERT OR UPDATE OR DELETE ON e EXECUTE FUNCTION say()"));
  CHECK(does(talk, "CREATE TRIGGER b BEFORE UPDATE OF n ON e FOR EACH STATEMENT EXECUTE FUNCTION say()"));
  const auto said = [&](const char* change) {
    CHECK(does(talk, change));
    const std::string all = rows(talk, "SELECT t FROM log ORDER BY k");
    CHECK(does(talk, "DELETE FROM log"));
    return all;
  };
  CHECK(said("INSERT INTO e VALUES (1, 1), (2, 2), (3, 3)") == "INSERT AFTER STATEMENT 3");
  CHECK(said("UPDATE e SET n = 0") == "UPDATE BEFORE STATEMENT 3 UPDATE AFTER STATEMENT 3");
  CHECK(said("UPDATE e SET id = 9 WHERE id = 77") == "UPDATE AFTER STATEMENT 3");
  CHECK(said("INSERT INTO e VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 2") ==
        "UPDATE BEFORE STATEMENT 3 UPDATE AFTER STATEMENT 3 INSERT AFTER STATEMENT 3");
  CHECK(said("BEGIN; DELETE FROM e; ROLLBACK") == "");
  CHECK(rows(talk, "SELECT tgname, tgtype, pg_get_triggerdef(oid, true) FROM pg_trigger ORDER BY 1") ==
        "a|28|CREATE TRIGGER a AFTER INSERT OR DELETE OR UPDATE ON e FOR EACH STATEMENT EXECUTE FUNCTION say() "
        "b|18|CREATE TRIGGER b BEFORE UPDATE OF n ON e FOR EACH STATEMENT EXECUTE FUNCTION say()");
}

TEST_CASE("programs that run before a row is written change it, keep it out, or write another") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE quota (name text PRIMARY KEY, bytes int NOT NULL DEFAULT 0)"));
  create_function(
      talk, "merge() RETURNS trigger",
      "BEGIN IF new.bytes < 0 THEN new.bytes := -new.bytes; RETURN new; END IF; UPDATE quota SET bytes = bytes + new.bytes WHERE "
      "name = new.name; IF found THEN RETURN NULL; END IF; INSERT INTO quota VALUES (new.name, -new.bytes); RETURN NULL; END");
  CHECK(does(talk, "CREATE TRIGGER m BEFORE INSERT ON quota FOR EACH ROW EXECUTE FUNCTION merge()"));
  CHECK(does(talk, "INSERT INTO quota VALUES ('a', 10); INSERT INTO quota VALUES ('a', 5), ('b', 2)"));
  CHECK(rows(talk, "SELECT * FROM quota ORDER BY 1") == "a|15 b|2");
  CHECK(rows(talk, "INSERT INTO quota VALUES ('c', -4) RETURNING name, bytes") == "c|4");
  create_function(
      talk, "guard() RETURNS trigger",
      "DECLARE r record; BEGIN IF tg_op = 'DELETE' THEN IF old.name = 'a' THEN RETURN NULL; END IF; RETURN old; END IF; "
      "new.bytes := "
      "least(new.bytes, 100); RETURN new; END");
  CHECK(does(talk, "CREATE TRIGGER g BEFORE UPDATE OR DELETE ON quota FOR EACH ROW EXECUTE FUNCTION guard()"));
  CHECK(rows(talk, "UPDATE quota SET bytes = bytes * 50 RETURNING name, bytes") == "a|100 b|100 c|100");
  CHECK(does(talk, "DELETE FROM quota"));
  CHECK(rows(talk, "SELECT name FROM quota") == "a");
}

TEST_CASE("a function given a column means the caller's, whatever its body reads") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1), (2), (3)"));
  CHECK(does(
      talk,
      "CREATE TABLE lines (id int PRIMARY KEY, order_id int, n int); INSERT INTO lines VALUES (1, 1, 5), (2, 1, 6), (3, 2, 7)"));
  CHECK(does(talk,
             "CREATE FUNCTION total(o int, more int DEFAULT 0) RETURNS int LANGUAGE sql AS 'SELECT sum(n) + more FROM lines "
             "WHERE order_id = o'"));
  CHECK(does(talk, "CREATE FUNCTION twice(o int) RETURNS int LANGUAGE sql AS 'SELECT total(o) * 2'"));
  CHECK(does(talk,
             "CREATE FUNCTION counted(o int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM lines WHERE "
             "order_id = o); END'"));
  CHECK(does(talk,
             "CREATE FUNCTION lines_of(o int) RETURNS TABLE (l int) LANGUAGE sql AS 'SELECT id FROM lines WHERE order_id = o'"));
  CHECK(rows(talk, "SELECT id, total(id), twice(orders.id), counted(id) FROM orders ORDER BY id") ==
        "1|11|22|2 2|7|14|1 3|NULL|NULL|0");
  CHECK(rows(talk, "SELECT id FROM orders WHERE total(id, more => id) = 12") == "1");
  CHECK(rows(talk, "SELECT total(more => 100, o => 1), total(2, 1)") == "111|8");
  CHECK(rows(talk, "SELECT o.id, l FROM orders o, lines_of(o.id) ORDER BY 1, 2") == "1|1 1|2 2|3");
  CHECK(rows(talk, "SELECT o.id, l FROM orders o, lines_of(id) ORDER BY 1, 2") == "1|1 1|2 2|3");
}

TEST_CASE("a function that returns rows gives none, one or several where it is all that a query has") {
  Talk talk;
  CHECK(does(talk, "CREATE FUNCTION upto(n int) RETURNS TABLE (i int) LANGUAGE sql AS 'SELECT g FROM generate_series(1, n) g'"));
  CHECK(rows(talk, "SELECT upto(0)").empty());
  CHECK(rows(talk, "SELECT upto(2) AS x") == "1 2");
  CHECK(rows(talk, "SELECT 5 WHERE 2 IN (SELECT upto(3))") == "5");
  CHECK(rows(talk, "SELECT 5, upto(2)") == "5|1 5|2");
}

TEST_CASE("a trigger's OLD is NULL of an INSERT, and its NEW of a DELETE") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE log (id serial PRIMARY KEY, said text)"));
  const std::string value = "coalesce(NEW.id, OLD.id) || TG_OP || coalesce(NEW.n, 0) - coalesce(OLD.n, 0)";
  for (const std::string& body : {"INSERT INTO log (said) VALUES (" + value + "); RETURN NULL;",
                                  "FOR i IN 1..1 LOOP INSERT INTO log (said) VALUES (" + value + "); END LOOP; RETURN NULL;"}) {
    CHECK(does(talk, "CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + body + " END $$"));
    CHECK(does(talk, "CREATE TRIGGER a AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION f()"));
    CHECK(does(talk, "INSERT INTO t VALUES (1, 5); UPDATE t SET n = 7; DELETE FROM t"));
    CHECK_MESSAGE(rows(talk, "SELECT said FROM log ORDER BY id") == "1INSERT5 1UPDATE2 1DELETE-7", body);
    CHECK(does(talk, "DROP TRIGGER a ON t; DELETE FROM log"));
  }
}

TEST_CASE("functions of one name are told apart by their arguments' types") {
  Talk talk;
  CHECK(does(talk, "CREATE FUNCTION f(a int) RETURNS text LANGUAGE sql AS 'SELECT ''int''::text'"));
  CHECK(does(talk, "CREATE FUNCTION f(a text) RETURNS text LANGUAGE sql AS 'SELECT ''text''::text'"));
  CHECK(does(talk, "CREATE FUNCTION f(a date) RETURNS text LANGUAGE sql AS 'SELECT ''date''::text'"));
  CHECK(rows(talk, "SELECT f(1), f('x'), f('x'::text), f('2000-01-01'::date), f(1 + 1)") == "int|text|text|date|int");
  CHECK(does(talk, "DROP FUNCTION f(text)"));
  CHECK(rows(talk, "SELECT f('x')").starts_with("E 42725"));
}

TEST_CASE("a trigger computes by its columns' types") {
  Talk talk;
  CHECK(
      does(talk,
           "CREATE TABLE t (id int PRIMARY KEY, price numeric(10,2), n int, total numeric(10,2), paid boolean, d date, s text)"));
  CHECK(does(talk,
             "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.total := NEW.price * NEW.n; NEW.s := 'p' || "
             "NEW.n - 2 || NEW.paid; "
             "IF NEW.d > '2000-2-1' THEN NEW.n := 9; END IF; RETURN NEW; END $$"));
  CHECK(does(talk, "CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()"));
  CHECK(rows(talk, "INSERT INTO t VALUES (1, 0.1, 3, NULL, true, '2000-11-01') RETURNING total, n, s") == "0.30|9|p1true");
  CHECK(rows(talk, "SELECT id FROM t WHERE total = 0.3") == "1");
}

TEST_CASE("a trigger's program knows the columns that its table has got since, and a new row's number") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id serial PRIMARY KEY, a text, path text)"));
  create_function(talk, "f() RETURNS trigger",
                  "DECLARE r record; BEGIN SELECT 'x' AS v INTO r; NEW.path := r.v || NEW.id; RETURN NEW; END");
  CHECK(does(talk, "CREATE TRIGGER f BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f()"));
  CHECK(rows(talk, "INSERT INTO t (a) VALUES ('a') RETURNING id, path") == "1|x1");
  CHECK(does(talk, "ALTER TABLE t ADD COLUMN b text, ADD c int DEFAULT 7"));
  CHECK(rows(talk, "INSERT INTO t (b) VALUES ('kept'), ('too') RETURNING *") == "2|NULL|x2|kept|7 3|NULL|x3|too|7");
  CHECK(rows(talk, "UPDATE t SET c = 8 WHERE id = 2 RETURNING *") == "2|NULL|x2|kept|8");
  CHECK(does(talk, "BEGIN; ALTER TABLE t DROP COLUMN a; ROLLBACK; ALTER TABLE t DROP COLUMN a"));
  CHECK(rows(talk, "UPDATE t SET c = 9 WHERE id = 2 RETURNING *") == "2|x2|kept|9");
  create_function(talk, "g() RETURNS trigger", "BEGIN NEW.b := 'no ' || NEW.id; RETURN NEW; END");
  CHECK(does(
      talk,
      "CREATE TABLE u (id serial PRIMARY KEY, b text); CREATE TRIGGER g BEFORE INSERT ON u FOR EACH ROW EXECUTE FUNCTION g()"));
  CHECK(rows(talk, "INSERT INTO u DEFAULT VALUES RETURNING *") == "1|no 1");
}

TEST_CASE("a numeric out of a table keeps its zeros in a program") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n numeric(12,2)); INSERT INTO t VALUES (1, 70)"));
  create_function(talk, "f() RETURNS text",
                  "DECLARE b numeric; BEGIN SELECT n INTO STRICT b FROM t; RETURN b || ' ' || b - 5; END");
  CHECK(rows(talk, "SELECT f()") == "70.00 65.00");
}
