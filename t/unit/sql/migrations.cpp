// Two schemas over the same rows while a migration is open (SC8): what either side writes, the other reads.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <utility>

#include "env/random.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::Database;
using test::run;
using test::script;

namespace {

/// What statements make of the schema, as SQLite says.
sql::MigrationOrder order(std::string name, std::vector<std::string> ddl) {
  return {name, {name}, [ddl = std::move(ddl)](const sql::Schema& before) -> Result<sql::MigrationTarget> {
            auto shadow = sql::ShadowCatalog::open(before);
            if (!shadow) return std::unexpected(shadow.error());
            for (const std::string& statement : ddl)
              if (auto done = (*shadow)->execute(statement); !done) return std::unexpected(done.error());
            return sql::MigrationTarget{.schema = (*shadow)->schema()};
          }};
}

/// Gateways for the clients of either schema, and one that migrates. Whoever waits lets the others catch up.
struct TwoSchemas {
  TwoSchemas() : tool{gateway()}, other{gateway()}, before{database.session()}, after{*sql::Session::open(database.kv, *other)} {}

  std::unique_ptr<sql::Catalog> gateway() {
    sql::CatalogOptions options;
    options.now = [this] { return database.meta.now(); };
    options.sleep = [this](Duration by) {
      database.meta.advance(by);
      catch_up();
      if (at_next_wait) std::exchange(at_next_wait, {})();
    };
    return *sql::Catalog::open(database.meta, database.kv, options);
  }
  void catch_up() {
    for (sql::Catalog* const one : {database.catalog.get(), tool.get(), other.get()}) {
      if (one == nullptr) continue;
      one->look_soon();
      REQUIRE(one->tick());
    }
  }
  void start(const sql::MigrationOrder& wanted) {
    const auto opened = tool->open_migration(wanted);
    REQUIRE_MESSAGE(opened, opened.error().message);
    const auto served = tool->serve_migration(wanted.name, {}, false);
    REQUIRE_MESSAGE(served, served.error().message);
    catch_up();
    CHECK(run(*after, "PRAGMA migration = '" + wanted.name + "'").empty());
  }

  std::function<void()> at_next_wait;
  Database database;
  std::unique_ptr<sql::Catalog> tool, other;
  std::unique_ptr<sql::Session> before, after;
};

}  // namespace

TEST_CASE("SC8: both schemas of an open migration are read and written, and either can be the last") {
  TwoSchemas world;
  const auto& tool = world.tool;
  const auto& before = world.before;
  const auto& after = world.after;
  script(*before,
         "CREATE TABLE person(id INTEGER PRIMARY KEY, surname TEXT NOT NULL, town TEXT, age INT);"
         "CREATE INDEX by_town ON person(town);"
         "INSERT INTO person VALUES(1, 'Ada', 'London', 36), (2, 'Emmy', 'Erlangen', 53);");
  const auto rename =
      order("2-rename",
            {"ALTER TABLE person RENAME COLUMN surname TO name", "ALTER TABLE person RENAME TO people", "DROP INDEX by_town",
             "ALTER TABLE people DROP COLUMN town", "ALTER TABLE people ADD COLUMN country TEXT DEFAULT 'uk'",
             "CREATE INDEX by_country ON people(country)", "CREATE TABLE note(text)"});
  world.start(rename);
  CHECK(run(*after, "SELECT * FROM people") == "1|Ada|36|uk\n2|Emmy|53|uk\n");
  CHECK(run(*after, "SELECT count(*) FROM person") == "Error: no such table: person\n");
  CHECK(run(*before, "SELECT count(*) FROM people") == "Error: no such table: people\n");
  CHECK(script(*after,
               "INSERT INTO people VALUES(3, 'Sofya', 41, 'ru'); UPDATE people SET name = 'A. L.' WHERE id = 1; INSERT INTO note "
               "VALUES('new');")
            .empty());
  CHECK(script(*before, "INSERT INTO person VALUES(4, 'Emilie', 'Paris', 42); UPDATE person SET age = 54 WHERE surname = 'Emmy';")
            .empty());
  CHECK(run(*before, "SELECT * FROM person") == "1|A. L.|London|36\n2|Emmy|Erlangen|54\n3|Sofya||41\n4|Emilie|Paris|42\n");
  CHECK(run(*after, "SELECT * FROM people") == "1|A. L.|36|uk\n2|Emmy|54|uk\n3|Sofya|41|ru\n4|Emilie|42|uk\n");
  CHECK(run(*before, "SELECT id FROM person WHERE town = 'Paris'") == "4\n");
  CHECK(run(*after, "SELECT id FROM people WHERE country = 'uk' ORDER BY id") == "1\n2\n4\n");
  CHECK(run(*before, "DELETE FROM person WHERE id = 4").empty());
  CHECK(run(*after, "SELECT count(*) FROM people WHERE country = 'uk'") == "2\n");
  for (const auto* const session : {&before, &after}) CHECK(run(**session, "PRAGMA integrity_check") == "ok\n");
  CHECK(run(*before, "ALTER TABLE person ADD COLUMN x").starts_with("Error: person is part of migration 2-rename"));
  CHECK(run(*before, "CREATE TABLE note(a)").starts_with("Error: this does not go with migration 2-rename"));
  CHECK(run(*before, "CREATE TABLE apart(a)").empty());
  SUBCASE("finished") {
    REQUIRE(tool->finish_migration("2-rename", {}, false));
    world.catch_up();
    CHECK(run(*before, "SELECT * FROM people") == "1|A. L.|36|uk\n2|Emmy|54|uk\n3|Sofya|41|ru\n");
    CHECK(run(*after, "SELECT * FROM note") == "new\n");
    CHECK(run(*before, "SELECT count(*) FROM person") == "Error: no such table: person\n");
    CHECK(run(*before, "ALTER TABLE people ADD COLUMN x DEFAULT 1; ").empty());
  }
  SUBCASE("aborted") {
    REQUIRE(tool->abort_migration("2-rename", {}));
    world.catch_up();
    CHECK(run(*before, "SELECT * FROM person") == "1|A. L.|London|36\n2|Emmy|Erlangen|54\n3|Sofya||41\n");
    CHECK(run(*before, "SELECT count(*) FROM people") == "Error: no such table: people\n");
    CHECK(run(*before, "ALTER TABLE person ADD COLUMN x DEFAULT 1; ").empty());
    CHECK(run(*before, "SELECT x FROM person WHERE id = 3") == "1\n");
    REQUIRE(tool->open_migration(order("3-again", {"ALTER TABLE person RENAME TO people"})));
  }
  CHECK(run(*before, "PRAGMA integrity_check") == "ok\n");
}

TEST_CASE("a client has the schema that it was written for, or its gateway's") {
  TwoSchemas world;
  script(*world.before, "CREATE TABLE t(a); INSERT INTO t VALUES(1);");
  const auto rename = order("m", {"ALTER TABLE t RENAME COLUMN a TO b"});
  CHECK(run(*world.before, "PRAGMA migration = 'm'") == "Error: no such migration: m\n");
  REQUIRE(world.tool->open_migration(rename));
  world.catch_up();
  CHECK(run(*world.before, "PRAGMA migration = 'm'") == "Error: the schema of migration m cannot be read yet\n");
  CHECK(run(*world.before, "SELECT a FROM t") == "1\n");
  REQUIRE(world.tool->serve_migration("m", {}, false));
  world.catch_up();
  CHECK(script(*world.before, "BEGIN; SELECT a FROM t;") == "1\n");
  REQUIRE(world.tool->serve_migration("m", {}, true));
  world.catch_up();
  CHECK(run(*world.before, "SELECT a FROM t") == "1\n");  // one schema from its first statement to its end
  CHECK(script(*world.before, "COMMIT; SELECT b FROM t;") == "1\n");
  REQUIRE(world.tool->finish_migration("m", {}, false));
  CHECK(world.tool->finish_migration("m", {}, false).error().code == Code::not_found);
}

TEST_CASE("a transaction whose schema a migration closes has a conflict, so that it is repeated") {
  for (const bool finishes : {true, false}) {
    CAPTURE(finishes);
    TwoSchemas world;
    script(*world.before, "CREATE TABLE t(a); INSERT INTO t VALUES(1);");
    world.start(order("m", {"ALTER TABLE t ADD COLUMN b"}));
    CHECK(run(*world.after, "PRAGMA migration = ''").empty());
    REQUIRE(world.tool->serve_migration("m", {}, !finishes));
    world.catch_up();
    CHECK(script(*world.before, "BEGIN; UPDATE t SET a = 2; CREATE TABLE apart(a);").empty());
    std::string said;
    world.at_next_wait = [&] { said = run(*world.before, "COMMIT"); };
    REQUIRE((finishes ? world.tool->finish_migration("m", {}, false) : world.tool->abort_migration("m", {})));
    CHECK(said == "Error: the schema has changed since the transaction began\n");
    CHECK(run(*world.before, "SELECT a FROM t") == "1\n");
  }
}

TEST_CASE("random statements through both schemas agree with one table") {
  constexpr int steps = 400;
  for (const uint64_t seed : {1, 2, 3, 4}) {
    CAPTURE(seed);
    Random random{seed};
    TwoSchemas world;
    test::Stock stock;
    const std::string create = "CREATE TABLE t(id INTEGER PRIMARY KEY, a INT, b TEXT, c INT)";
    CHECK(run(*world.before, create).empty());
    CHECK(stock.run(create).empty());
    CHECK(run(*world.before, "CREATE INDEX old_a ON t(a)").empty());
    world.start(order(
        "m", {"DROP INDEX old_a", "ALTER TABLE t RENAME COLUMN b TO bb", "CREATE INDEX new_c ON t(c, a)",
              "CREATE UNIQUE INDEX new_id ON t(bb)", "ALTER TABLE t ADD COLUMN g AS (a + c)", "CREATE INDEX new_g ON t(g)"}));
    for (int step = 0; step < steps; ++step) {
      const bool old = random.below(2) == 0;
      const std::string b = old ? "b" : "bb";
      const std::string id = std::to_string(random.below(20));
      const std::string n = std::to_string(random.below(10));
      const std::string statements[] = {fmt::format("INSERT INTO t(id, a, $, c) VALUES({}, {}, 'x{}', 1)", id, n, id),
                                        fmt::format("UPDATE t SET a = {} WHERE id = {}", n, id),
                                        fmt::format("UPDATE t SET c = {} WHERE a = {}", n, random.below(10)),
                                        fmt::format("DELETE FROM t WHERE id = {}", id),
                                        fmt::format("INSERT OR REPLACE INTO t(id, a, $, c) VALUES({}, 5, 'x{}', {})", id, id, n)};
      const std::string text = statements[random.below(std::size(statements))];
      const auto with = [&](const std::string& name) {
        std::string all = text;
        if (const size_t at = all.find('$'); at != std::string::npos) all.replace(at, 1, name);
        return all;
      };
      CAPTURE(with(b));
      const std::string said = run(old ? *world.before : *world.after, with(b));
      CHECK(said.empty() == stock.run(with("b")).empty());
    }
    const std::string rows = stock.run("SELECT id, a, b, c FROM t");
    CHECK(run(*world.before, "SELECT id, a, b, c FROM t") == rows);
    CHECK(run(*world.after, "SELECT id, a, bb, c FROM t") == rows);
    CHECK(run(*world.before, "SELECT id FROM t WHERE a = 5 ORDER BY id") ==
          stock.run("SELECT id FROM t WHERE a = 5 ORDER BY id"));
    CHECK(run(*world.after, "SELECT id FROM t WHERE c = 1 ORDER BY id") == stock.run("SELECT id FROM t WHERE c = 1 ORDER BY id"));
    CHECK(run(*world.after, "SELECT id FROM t WHERE g = 6 ORDER BY id") ==
          stock.run("SELECT id FROM t WHERE a + c = 6 ORDER BY id"));
    for (const auto* const session : {&world.before, &world.after}) CHECK(run(**session, "PRAGMA integrity_check") == "ok\n");
  }
}
