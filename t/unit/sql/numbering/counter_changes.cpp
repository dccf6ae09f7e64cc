// Changes of sqlite_sequence. The counters are those that sqlite3 gives.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "unit/sql/database.hpp"

namespace ddb::test::counter_change_tests {

constexpr const char* two_counters =
    "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE TABLE u (id INTEGER PRIMARY KEY AUTOINCREMENT);"
    "INSERT INTO t VALUES (1), (2); INSERT INTO u VALUES (5); UPDATE sqlite_sequence SET seq = 10;";

TEST_CASE("counters: a change may have an alias, FROM, WITH and LIMIT") {
  const std::pair<const char*, std::string_view> cases[]{
      {"UPDATE sqlite_sequence AS s SET seq = s.seq + 9 WHERE s.name = 't'", "t|19\nu|10\n"},
      {"UPDATE sqlite_sequence SET seq = sqlite_sequence.seq + 1", "t|11\nu|11\n"},
      {"UPDATE sqlite_sequence SET seq = x.n FROM (SELECT 't' AS own, 20 AS n) AS x WHERE own = name", "t|20\nu|10\n"},
      {"UPDATE sqlite_sequence SET seq = 20 FROM u WHERE u.id = 99", "t|10\nu|10\n"},
      {"UPDATE sqlite_sequence SET seq = 20 FROM t LEFT JOIN u USING (id) WHERE name = 'u'", "t|10\nu|20\n"},
      {"UPDATE sqlite_sequence SET seq = 20 ORDER BY name DESC LIMIT 1", "t|10\nu|20\n"},
      {"WITH x(n) AS (SELECT 30) UPDATE sqlite_sequence SET seq = (SELECT n FROM x)", "t|30\nu|30\n"},
      {"DELETE FROM sqlite_sequence AS s WHERE s.name = 'u'", "t|10\n"},
      {"DELETE FROM sqlite_sequence ORDER BY name LIMIT 1", "u|10\n"}};
  for (const auto& [change, counters] : cases) {
    CAPTURE(change);
    Database database;
    const auto session = database.session();
    REQUIRE(script(*session, two_counters) == "");
    CHECK(run(*session, change) == "");
    CHECK(run(*session, "SELECT name, seq FROM sqlite_sequence ORDER BY name") == counters);
  }
}

TEST_CASE("counters: a join changes each once, and RETURNING warns that it has no rows") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session, two_counters) == "");
  const auto done = session->execute("UPDATE sqlite_sequence SET seq = 20 FROM t RETURNING name");
  REQUIRE(done);
  CHECK(done->changes == 2);
  CHECK(done->warnings.size() == 1);
}

TEST_CASE("counters: a rollback to a savepoint raises those again that were set back since") {
  constexpr std::string_view reset_t = "DELETE FROM t; DELETE FROM sqlite_sequence WHERE name = 't';";
  constexpr std::string_view reset_u = "DELETE FROM u; DELETE FROM sqlite_sequence WHERE name = 'u';";
  const std::pair<std::string, std::string_view> cases[]{
      {fmt::format("SAVEPOINT s; {} {} ROLLBACK TO s;", reset_t, reset_u), "11|11\n"},
      {fmt::format("{} SAVEPOINT s; {} ROLLBACK TO s;", reset_t, reset_u), "1|11\n"},
      {fmt::format("SAVEPOINT s; {} SAVEPOINT s; {} RELEASE s; ROLLBACK TO s;", reset_t, reset_u), "11|11\n"},
      {fmt::format("SAVEPOINT s; {} RELEASE s; SAVEPOINT s; ROLLBACK TO s;", reset_u), "11|1\n"}};
  for (const auto& [work, wanted] : cases) {
    CAPTURE(work);
    Database database;
    const auto session = database.session();
    REQUIRE(script(*session, two_counters) == "");
    REQUIRE(script(*session, "BEGIN;" + work + "COMMIT; INSERT INTO t VALUES (NULL); INSERT INTO u VALUES (NULL);") == "");
    CHECK(run(*session, "SELECT max(t.id), max(u.id) FROM t, u") == wanted);
  }
}

}  // namespace ddb::test::counter_change_tests
