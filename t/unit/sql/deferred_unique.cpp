// UNIQUE that is looked at when the transaction commits.

#include <doctest/doctest.h>

#include "database.hpp"
#include "env/random.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

const std::string unique_a = "CREATE INDEX t_a ON t(a /* unique when committed */)";
constexpr std::string_view duplicates = "SELECT a FROM t WHERE a IS NOT NULL GROUP BY a HAVING count(*) > 1 LIMIT 1";

std::string change(Random& random) {
  const std::string id = std::to_string(random.below(8));
  const std::string a = random.one_in(6) ? "NULL" : std::to_string(random.below(6));
  switch (random.below(5)) {
    case 0: return "INSERT OR IGNORE INTO t VALUES (" + id + ", " + a + ")";
    case 1: return "DELETE FROM t WHERE id = " + id;
    case 2: return "UPDATE t SET a = a + 1 WHERE a > " + id;
    case 3: return "REPLACE INTO t VALUES (" + id + ", " + a + ")";
    default: return "UPDATE t SET a = " + a + " WHERE id = " + id;
  }
}

}  // namespace

TEST_CASE("DU2: a transaction commits if no two rows have one key then, whatever was before") {
  for (uint64_t seed = 1; seed <= setting("DDB_SEEDS", 60); ++seed) {
    CAPTURE(seed);
    Random random{seed};
    Database database;
    const auto session = database.session();
    Stock stock;
    for (const char* const made :
         {"CREATE TABLE t(id INTEGER PRIMARY KEY, a INT)", "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)"})
      REQUIRE(run(*session, made) == stock.run(made));
    REQUIRE(run(*session, unique_a).empty());
    for (int transaction = 0; transaction < 12; ++transaction) {
      const bool alone = random.one_in(3);
      stock.run("BEGIN");
      if (!alone) run(*session, "BEGIN");
      std::string said;
      for (uint64_t i = 0; i <= (alone ? 0 : random.below(5)); ++i) {
        const std::string text = change(random);
        stock.run(text);
        said = run(*session, text);
        if (!alone) CHECK(said.empty());
      }
      const bool wrong = !stock.run(duplicates).empty();
      if (!alone) said = run(*session, "COMMIT");
      CHECK(said.contains("UNIQUE constraint failed: t.a") == wrong);
      stock.run(wrong ? "ROLLBACK" : "COMMIT");
      if (wrong && !alone) run(*session, "ROLLBACK");
      CHECK(run(*session, "SELECT * FROM t ORDER BY id") == stock.run("SELECT * FROM t ORDER BY id"));
    }
  }
}

TEST_CASE("DU2: of two transactions that bring one key, one commits") {
  Database database;
  const auto one = database.session();
  const auto two = database.session();
  REQUIRE(two->isolation(env::Isolation::snapshot));
  REQUIRE(run(*one, "CREATE TABLE t(id INTEGER PRIMARY KEY, a INT)").empty());
  REQUIRE(run(*one, unique_a).empty());
  for (sql::Session* const session : {one.get(), two.get()}) REQUIRE(run(*session, "BEGIN").empty());
  REQUIRE(run(*one, "INSERT INTO t VALUES (1, 5)").empty());
  REQUIRE(run(*two, "INSERT INTO t VALUES (2, 5)").empty());
  CHECK(run(*one, "COMMIT").empty());
  CHECK(!run(*two, "COMMIT").empty());
  run(*two, "ROLLBACK");
  CHECK(run(*one, "SELECT * FROM t") == "1|5\n");
}

TEST_CASE("rows of one key that are there keep such an index from being made") {
  Database database;
  const auto session = database.session();
  REQUIRE(
      script(*session, "CREATE TABLE t(id INTEGER PRIMARY KEY, a INT); INSERT INTO t VALUES (1, 5), (2, 5), (3, NULL), (4, NULL)")
          .empty());
  CHECK(run(*session, unique_a).contains("UNIQUE constraint failed: t.a"));
  CHECK(script(*session, "BEGIN; " + unique_a + ";").contains("UNIQUE constraint failed: t.a"));
  run(*session, "ROLLBACK");
  CHECK(run(*session, "SELECT count(*) FROM sqlite_schema WHERE type = 'index'") == "0\n");
  CHECK(script(*session, "BEGIN; DELETE FROM t WHERE id = 2; " + unique_a + "; COMMIT;").empty());
  CHECK(run(*session, "INSERT INTO t VALUES (9, 5)").contains("UNIQUE constraint failed: t.a"));
}
