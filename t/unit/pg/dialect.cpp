// Spellings that applications use, each of which once was refused or answered otherwise.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("rows without their last columns, and RETURNING of a table") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text, c int DEFAULT 7); CREATE TABLE u (x int); INSERT INTO u VALUES (1)");
  CHECK(talk.sql("INSERT INTO t SELECT x, 'one' FROM u RETURNING t.*").contains("D 1|one|7\n"));
  CHECK(talk.sql("UPDATE t SET c = 8 FROM u WHERE a = x RETURNING t.*").contains("D 1|one|8\n"));
  CHECK(talk.sql("UPDATE t SET c = 9 FROM u WHERE a = x RETURNING *").contains("D 1|one|9|1\n"));
  CHECK(talk.sql("UPDATE t SET a = 2 FROM u WHERE a = x RETURNING *").contains("D 2|one|9|1\n"));
}

TEST_CASE("a key that was drawn for the last row is a duplicate, in a transaction too") {
  Talk talk;
  talk.sql("CREATE TABLE t (id serial PRIMARY KEY, a text); INSERT INTO t (a) VALUES ('x')");
  CHECK(talk.sql("BEGIN; INSERT INTO t VALUES (1, 'y') RETURNING id").contains("E 23505 "));
  CHECK(talk.sql("ROLLBACK; SELECT * FROM t").contains("D 1|x\n"));
}

TEST_CASE("a conflict is told by its constraint") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text UNIQUE, n int); INSERT INTO t VALUES (1, 'x', 0)");
  CHECK(talk.sql("INSERT INTO t VALUES (2, 'x', 5) ON CONFLICT ON CONSTRAINT t_b_key DO UPDATE SET n = excluded.n RETURNING a, n")
            .contains("D 1|5\n"));
  CHECK(
      talk.sql("INSERT INTO t VALUES (1, 'y', 6) ON CONFLICT ON CONSTRAINT t_pkey DO UPDATE SET n = t.n + excluded.n RETURNING n")
          .contains("D 11\n"));
}

TEST_CASE("the alias of a function's rows is their value") {
  Talk talk;
  talk.sql("CREATE TABLE t (id int PRIMARY KEY, tags jsonb); INSERT INTO t VALUES (1, '[\"a\", \"b\"]'), (2, '[\"c\"]')");
  CHECK(talk.sql("SELECT id, tag FROM t, jsonb_array_elements_text(tags) AS tag WHERE tag <> 'a' ORDER BY tag") ==
        "T id:23,tag:25\nD 1|b\nD 2|c\nC SELECT 2\nZ I\n");
  CHECK(talk.sql("SELECT x FROM jsonb_array_elements('[1, 2]') x").contains("D 1\nD 2\n"));
}

TEST_CASE("arrays grow, whatever they come from") {
  Talk talk;
  talk.sql("CREATE TABLE tree (id int PRIMARY KEY, parent int); INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2)");
  CHECK(talk.sql("WITH RECURSIVE t(id, path) AS (SELECT id, ARRAY[id] FROM tree WHERE parent IS NULL UNION ALL SELECT c.id, path "
                 "|| c.id FROM tree c JOIN t ON c.parent = t.id) "
                 "SELECT path FROM t ORDER BY id")
            .contains("D {1}\nD {1,2}\nD {1,2,3}\n"));
  CHECK(talk.sql("SELECT a FROM (VALUES (ARRAY[10]), (ARRAY[9, 1]), (ARRAY[9])) t(a) ORDER BY a")
            .contains("D {9}\nD {9,1}\nD {10}\n"));
  CHECK(talk.sql("SELECT ARRAY[10] > ARRAY[9], ARRAY['10'] > ARRAY['9'], ARRAY[1] = ARRAY[1]").contains("D t|f|t\n"));
  CHECK(talk.sql("SELECT 0 || ARRAY[1], ARRAY[1, 2] || ARRAY[3], a || 'x' FROM (SELECT ARRAY['y'] AS a) s")
            .contains("D {0,1}|{1,2,3}|{y,x}\n"));
}

TEST_CASE("what a foreign key refers to") {
  Talk talk;
  talk.sql("CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE)");
  CHECK(
      talk.sql(
              "SELECT table_name, column_name FROM information_schema.constraint_column_usage WHERE constraint_name = 'c_p_fkey'")
          .contains("D p|id\n"));
  CHECK(talk.sql("SELECT unique_constraint_name, delete_rule FROM information_schema.referential_constraints")
            .contains("D p_pkey|CASCADE\n"));
}

TEST_CASE("temporary tables end with their transaction") {
  Talk talk;
  talk.sql(
      "BEGIN; CREATE TEMP TABLE s (a int) ON COMMIT DROP; CREATE TEMP TABLE k (a int) ON COMMIT DELETE ROWS; INSERT INTO s "
      "VALUES (1); INSERT INTO k VALUES (1)");
  CHECK(talk.sql("SELECT count(*) FROM s").contains("D 1\n"));
  CHECK(talk.sql("COMMIT; SELECT count(*) FROM k").contains("D 0\n"));
  CHECK(talk.sql("SELECT count(*) FROM s").contains("E 42P01 "));
}

TEST_CASE("search_path may name schemas that are not there") {
  Talk talk;
  CHECK(talk.sql("SELECT current_schema(); SHOW search_path").contains("D public\n"));
  CHECK(talk.sql("SET search_path TO \"$user\", public; SHOW search_path").contains("D \"$user\", public\n"));
  CHECK(talk.sql("SET search_path TO app; SELECT current_schema(), current_schemas(false)").contains("D NULL|{}\n"));
  CHECK(talk.sql("CREATE TABLE app.t (a int)").contains("E 3F000 "));
}

TEST_CASE("functions about sizes and privileges") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int)");
  CHECK(talk.sql("SELECT pg_size_pretty(1234567), pg_size_pretty(100), pg_size_pretty(20480), has_table_privilege('t', 'SELECT')")
            .contains("D 1206 kB|100 bytes|20 kB|t\n"));
}

TEST_CASE("DateStyle says which number of a date with slashes is the day") {
  Talk talk;
  talk.sql("CREATE TABLE t (day date)");
  const std::string_view dates = "SELECT '1/5/2024'::date, CAST('1/' || '5/2024' AS date)";
  CHECK(talk.sql(dates).contains("D 2024-01-05|2024-01-05\n"));
  CHECK_FALSE(talk.sql("SET datestyle = 'ISO, DMY'").contains("E "));
  CHECK(talk.sql(dates).contains("D 2024-05-01|2024-05-01\n"));
  talk.sql("SET datestyle = 'ISO'");  // the order stays
  talk.sql("INSERT INTO t VALUES ('31/12/2024')");
  CHECK(talk.sql("SELECT day FROM t").contains("D 2024-12-31\n"));
  talk.sql("SET datestyle = 'MDY'");
  CHECK(talk.sql(dates).contains("D 2024-01-05|2024-01-05\n"));
}

TEST_CASE("what is notified is told at the commit, once, and between transactions") {
  Talk one;
  Talk two{one};
  const auto heard = [&] {
    const auto entry = one.memory.meta.range(notification_key, {});
    return entry->entries.empty() ? std::vector<Notification>{} : read_notifications(entry->entries.front().value);
  };
  CHECK(one.sql("LISTEN news").contains("C LISTEN\n"));
  two.sql("BEGIN; NOTIFY news, 'a'; NOTIFY news, 'a'; SELECT pg_notify('other', 'b')");
  CHECK(heard().empty());
  two.sql("COMMIT");
  CHECK(heard() == std::vector<Notification>{{8, "news", "a"}, {8, "other", "b"}});
  two.sql("BEGIN; NOTIFY news, 'c'; ROLLBACK");
  CHECK(heard().size() == 2);
  one.sql("BEGIN");
  for (const Notification& notification : heard()) one.backend->hear(notification);
  CHECK_FALSE(one.sql("SELECT 1").contains("A\n"));
  CHECK(one.sql("COMMIT").contains("A\nZ I\n"));
  one.sql("UNLISTEN *");
  one.backend->hear(heard().front());
  CHECK_FALSE(one.sql("SELECT 1").contains("A\n"));
  CHECK(one.sql("SELECT pg_notify('', 'x')").contains("E 22023 "));
}

TEST_CASE("a DEFAULT in SQLite's dialect may be a name, or end in a line comment") {
  Talk talk;
  REQUIRE(
      talk.memory.session()->execute("CREATE TABLE t (a int PRIMARY KEY, b text DEFAULT a, c int DEFAULT (1 + 2 -- three\n))"));
  CHECK(rows(talk, "INSERT INTO t VALUES (1, DEFAULT, DEFAULT) RETURNING *") == "1|a|3");
  CHECK(rows(talk, "UPDATE t SET b = DEFAULT, c = DEFAULT RETURNING *") == "1|a|3");
  REQUIRE(does(talk, "CREATE TABLE u (LIKE t INCLUDING DEFAULTS)"));
  CHECK(rows(talk, "INSERT INTO u (a) VALUES (2) RETURNING *") == "2|a|3");
  CHECK(rows(talk, "SELECT column_default FROM information_schema.columns WHERE table_name = 't' AND column_name = 'b'") ==
        "'a'::text");
}
