// A session declares only the tables and views that it names, and keeps a bounded number of them.
#include <fmt/format.h>
#include <sqlite3.h>

#include "base/memory_budget.hpp"
#include "sql/constraint/foreign_key_index.hpp"
#include "sql/row/query.hpp"
#include "unit/sql/database.hpp"

namespace {

using namespace ddb;
using test::script;

/// The modules and objects in all connections of a role's session.
int64_t declared_among(int tables) {
  test::Database database;
  const auto owner = database.session();
  for (int i = 0; i < tables; ++i)
    REQUIRE(
        script(
            *owner,
            fmt::format(
                "CREATE TABLE t{0}(id INTEGER PRIMARY KEY, up UNIQUE REFERENCES t0); CREATE VIEW v{0} AS SELECT * FROM t{0}", i))
            .empty());
  REQUIRE(script(*owner, "INSERT INTO t0 VALUES (1, 1); CREATE ROLE ada; GRANT ALL ON t1, v1 TO ada").empty());
  std::vector<sqlite3*> connections;
  sql::SessionOptions options;
  options.extend = [&](sqlite3* db) { return connections.push_back(db), Result<void>{}; };
  const auto session = database.session(options);
  CHECK(script(*session, "SET ROLE ada; INSERT INTO t1 VALUES (1, 1); SELECT up FROM v1") == "1\n");
  CHECK(connections.size() == 2);
  CHECK(database.catalog->schema()->derived<sql::ForeignKeyIndex>().use_count() > 2);
  int64_t count = 0;
  for (sqlite3* const db : connections)
    for (const char* const list : {"PRAGMA module_list", "SELECT 1 FROM sqlite_schema"})
      for (const auto query = sql::Query::prepare(db, list).value(); query.step() == SQLITE_ROW;) ++count;
  return count;
}

/// Compares a session that has declared nothing yet with stock SQLite.
void check_first_use(std::string_view definitions, std::string_view use) {
  CAPTURE(use);
  test::Database database;
  test::Stock stock;
  REQUIRE(script(*database.session(), definitions).empty());
  REQUIRE(stock.script(definitions).empty());
  CHECK(script(*database.session(), use) == stock.script(use));
}

}  // namespace

TEST_CASE("what a session declares does not grow with the schema") { CHECK(declared_among(3) == declared_among(30)); }

TEST_CASE("a session declares a table however its first statement reaches it") {
  constexpr std::string_view definitions = R"(
      CREATE TABLE base(a UNIQUE); INSERT INTO base VALUES (1); CREATE TABLE json_each(a); INSERT INTO json_each VALUES (2);
      CREATE VIEW high AS SELECT a FROM low; CREATE VIEW low AS SELECT a, a AS high, 1 AS id FROM base; CREATE TABLE copy(a);
      CREATE VIRTUAL TABLE words USING fts5(a, content = 'low', content_rowid = 'id');)";
  for (const char* const use :
       {"SELECT * FROM json_each", "SELECT * FROM main.'BASE'", "SELECT 1 IN [base]", "SELECT * FROM base NOT INDEXED",
        "SELECT * FROM high", "SELECT * FROM words", "INSERT INTO words(words) VALUES ('rebuild'); SELECT * FROM words('1')",
        "BEGIN; INSERT INTO copy SELECT * FROM high; ROLLBACK; SELECT * FROM high",
        "BEGIN; CREATE TEMP TABLE x(a); SELECT * FROM high; ROLLBACK; SELECT * FROM high",
        "CREATE TEMP TABLE x(a); CREATE TEMP VIEW y AS SELECT * FROM late; CREATE TABLE late(a); ALTER TABLE x RENAME TO z",
        "SELECT * FROM high; DROP VIEW low; CREATE VIEW low AS SELECT * FROM json_each; SELECT * FROM high"})
    check_first_use(definitions, use);
  check_first_use(std::string{definitions} + R"(INSERT INTO copy VALUES (1);
                      CREATE TRIGGER unfired AFTER INSERT ON copy BEGIN SELECT * FROM json_each, high; END)",
                  "UPDATE copy SET a = 2 RETURNING a");
}

TEST_CASE("a session that has used many tables discards their plans, and keeps its temporary objects") {
  test::Database database;
  const auto session = database.session();
  constexpr int tables = 40;
  for (int i = 0; i < tables; ++i) REQUIRE(script(*session, fmt::format("CREATE TABLE t{}(a)", i)).empty());
  REQUIRE(script(*session,
                 "CREATE TEMP TABLE seen(a); CREATE TEMP VIEW both AS SELECT * FROM seen NATURAL JOIN t0;"
                 "CREATE TEMP TRIGGER note AFTER INSERT ON t0 BEGIN INSERT INTO seen VALUES (new.a); END")
              .empty());
  MemoryBudget& budget = MemoryBudget::of_process();
  const size_t limit = budget.limit(), before = budget.used(MemoryUse::plan);
  budget.set_limit(4 << 20);
  CHECK(session->execute("BEGIN"));
  for (int i = 0; i < tables; ++i)
    CHECK(script(*session, fmt::format("INSERT INTO t{0} VALUES (1); SELECT * FROM t{0}", i)) == "1\n");
  CHECK(budget.used(MemoryUse::plan) > before + (1 << 20));
  CHECK(session->execute("COMMIT"));
  CHECK(budget.used(MemoryUse::plan) <= before);
  budget.set_limit(limit);
  CHECK(script(*session, "SELECT changes(), total_changes()") == "1|41\n");
  CHECK(script(*session, "INSERT INTO t0 VALUES (2); SELECT * FROM both ORDER BY a") == "1\n2\n");
}
