// Statements that differ in their numbers alone are read once, and do what each would.
#include "pg/execute/shared_statements.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>
#include <random>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

std::string text_of(std::string_view statement) {
  const auto one = lifted(statement);
  return one ? one->text : "-";
}

}  // namespace

TEST_CASE("numbers that are compared, added or inserted become parameters") {
  CHECK(text_of("UPDATE t SET a = a + -5, b = 7 WHERE id = 12") == "UPDATE t SET a = a + -$1, b = $2 WHERE id = $3");
  CHECK(text_of("INSERT INTO t (a, b) VALUES (1, 'x', -2), (3, f(4), 5::text)") ==
        "INSERT INTO t (a, b) VALUES ($1, 'x', -$2), ($3, f(4), 5::text)");
  CHECK(text_of("SELECT 1, a = 2 FROM t WHERE a > 4 AND b IN (5, 6) ORDER BY 1 LIMIT 7") ==
        "SELECT 1, a = 2 FROM t WHERE a > $1 AND b IN (5, 6) ORDER BY 1 LIMIT 7");
  CHECK(lifted("DELETE FROM t WHERE id = 123456789")->numbers == std::vector<int64_t>{123456789});
}

TEST_CASE("numbers that mean more than their value stay") {
  for (const std::string_view text :
       {"SELECT a FROM t WHERE id = 1234567890", "SELECT a + 5 FROM t WHERE b = 5 GROUP BY a + 5",
        "SELECT a FROM t WHERE b = $1 AND c = 5", "UPDATE t SET at = 'now' WHERE id = 5",
        "SELECT a FROM t WHERE b = 5::numeric(10,2)", "SELECT a FROM t ORDER BY 2 LIMIT 5", "CREATE TABLE t (a int DEFAULT 5)",
        "SELECT DISTINCT a FROM t WHERE b = 5", "SELECT a[1] FROM t", "SELECT 5 = 5", ""})
    CHECK_MESSAGE(text_of(text) == "-", text);
}

TEST_CASE("a statement that comes again with other numbers does what they say") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, n int, s smallint, big bigint, price numeric(8,2), v text, b bool)"));
  for (int i = 1; i <= 6; ++i) {
    CHECK(does(talk, fmt::format("INSERT INTO t (id, n, s, big) VALUES ({0}, {0}0, 3, -{0})", i)));
    CHECK(does(talk, fmt::format("UPDATE t SET n = n + {0} WHERE id = {0}", i)));
    CHECK(rows(talk, fmt::format("SELECT n, big FROM t WHERE id = {}", i)) == fmt::format("{}|-{}", 11 * i, i));
    CHECK(rows(talk, fmt::format("SELECT id FROM t WHERE n > {0}0 AND id = {0}", i)) == std::to_string(i));
  }
  for (int i = 0; i < 3; ++i) {
    CHECK(talk.sql("INSERT INTO t (id, s) VALUES (7, 40000)").contains("E 22003 "));
    CHECK(talk.sql("INSERT INTO t (id, n) VALUES (1, 5)").contains("E 23505 "));
    CHECK(does(talk, "UPDATE t SET price = 5, v = 7 WHERE id = 1"));
    CHECK(rows(talk, "SELECT price, v FROM t WHERE id = 1") == "5.00|7");
    CHECK(talk.sql("SELECT id FROM nope WHERE v = 5").contains("E 42P01 "));
    CHECK(rows(talk, "SELECT id / 0 + 1 FROM t WHERE id = 99").empty());
  }
}

TEST_CASE("definitions and settings are minded by statements that came before them") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 2)"));
  for (int i = 0; i < 3; ++i) CHECK(rows(talk, "SELECT * FROM t WHERE id = 1") == "1|2");
  CHECK(does(talk, "ALTER TABLE t ADD COLUMN at timestamptz DEFAULT '2024-01-01 00:00:00+00'"));
  for (int i = 0; i < 3; ++i) CHECK(rows(talk, "SELECT * FROM t WHERE id = 1") == "1|2|2024-01-01 00:00:00+00");
  CHECK(does(talk, "SET TIME ZONE 'Europe/Stockholm'"));
  CHECK(rows(talk, "SELECT * FROM t WHERE id = 1") == "1|2|2024-01-01 01:00:00+01");
  CHECK(does(talk, "ALTER TABLE t ALTER COLUMN a TYPE text"));
  CHECK(does(talk, "CREATE TEMP TABLE t (id int, z int); INSERT INTO t VALUES (1, 9)"));
  CHECK(rows(talk, "SELECT * FROM t WHERE id = 1") == "1|9");
  CHECK(does(talk, "BEGIN; DROP TABLE pg_temp.t"));
  CHECK(rows(talk, "SELECT a FROM t WHERE id = 1") == "2");
  CHECK(does(talk, "ROLLBACK"));
  CHECK(rows(talk, "SELECT * FROM t WHERE id = 1") == "1|9");
}

TEST_CASE("an unnamed statement that comes again answers as one that is new") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, a int, x); INSERT INTO t VALUES (1, 2, 5), (2, 3, 'a')"));
  int comments = 0;
  const auto compare = [&] {
    for (const std::string text :
         {"SELECT * FROM t WHERE id = $1", "SELECT a FROM t WHERE id = $1", "SELECT $1",
          "SELECT timestamptz '2024-01-01 00:00' WHERE $1 > 0", "UPDATE t SET a = a WHERE id = $1 RETURNING a"}) {
      for (int round = 0; round < 8; ++round) {
        const std::vector<uint32_t> types(round % 2, oid::int8);
        const Bytes rest = bound("", "", {round % 4 < 2 ? "1" : "2"}) + describe('P', "") + execute("") + sync_point();
        CAPTURE(text);
        CHECK(talk.ask(parse("", text, types) + rest) ==
              talk.ask(parse("", fmt::format("{} /* {} */", text, ++comments), types) + rest));
      }
    }
  };
  compare();
  for (const char* const change :
       {"ALTER TABLE t ADD COLUMN b text DEFAULT 'b'", "SET TIME ZONE 'Asia/Tokyo'", "BEGIN",
        "ALTER TABLE t ALTER COLUMN a TYPE text", "ROLLBACK", "CREATE TEMP TABLE t (id int, a bool)", "DROP TABLE pg_temp.t",
        "CREATE SCHEMA s; CREATE TABLE s.t (id int, a date)", "SET search_path = s"}) {
    CAPTURE(change);
    REQUIRE(does(talk, change));
    compare();
  }
  CHECK(talk.sql("BEGIN; SELECT 1 / 0").contains("E 22012 "));
  CHECK(talk.ask(parse("", "SELECT $1") + sync_point()).contains("E 25P02 "));
}

TEST_CASE("what nothing declares has the type of each answer") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, x); INSERT INTO t VALUES (1, 5), (2, 'a')"));
  const std::string number = talk.sql("SELECT x FROM t WHERE id = 1");
  const std::string text = talk.sql("SELECT x FROM t WHERE id = 2 /* alone */");
  for (int i = 0; i < 3; ++i) {
    CHECK(talk.sql("SELECT x FROM t WHERE id = 1") == number);
    CHECK(talk.sql("SELECT x FROM t WHERE id = 2") == text);
  }
}

TEST_CASE("random statements answer as those that nothing shares") {
  constexpr std::array shapes{"SELECT id, n, s FROM t WHERE # = @ ORDER BY id",
                              "SELECT id FROM t WHERE # > @ AND # <= @ ORDER BY 1",
                              "SELECT count(*), sum(n) FROM t WHERE # <> @ OR # = -@",
                              "SELECT n + 1, price * 2 FROM t WHERE # + 1 = @ OR id - @ = @ ORDER BY id LIMIT 3",
                              "UPDATE t SET # = # + @ WHERE id = @",
                              "UPDATE t SET # = @, # = -@ WHERE # = @ RETURNING id, n, price, v",
                              "UPDATE t SET n = n - @ WHERE id = @ AND # >= @ RETURNING *",
                              "INSERT INTO t (id, #) VALUES (@, @) ON CONFLICT (id) DO UPDATE SET n = t.n + @ RETURNING *",
                              "DELETE FROM t WHERE id = @ AND # = @"};
  constexpr std::array columns{"id", "n", "s", "big", "price", "v", "b", "f", "d"};
  constexpr int seeds = 12, statements = 150;
  for (int seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{static_cast<uint32_t>(seed)};
    const auto below = [&](size_t n) { return static_cast<size_t>(random() % n); };
    Talk shares, alone;
    for (Talk* const talk : {&shares, &alone})
      CHECK(does(
          *talk,
          "CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 1, s smallint, big bigint, price numeric(8,2), v text, b bool, f "
          "float8, d date); CREATE INDEX ON t (n); INSERT INTO t (id, n, s, big, price) VALUES (1, 1, 1, 1, 1), (2, 5, 2, 7, "
          "2.5)"));
    for (int i = 0; i < statements; ++i) {
      std::string text;
      for (const char* c = shapes.at(below(shapes.size())); *c != 0; ++c) {
        if (*c == '#') text += columns.at(below(columns.size()));
        else if (*c == '@') text += std::to_string(below(20) == 0 ? 40000 + below(9) : below(6));
        else text += *c;
      }
      CHECK_MESSAGE(shares.sql(text) == alone.sql(fmt::format("{} /* {} */", text, i)), text);
    }
  }
}
