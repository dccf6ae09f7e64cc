// Gateways that are behind, cut off or slow, while others change the schema (SC5, SC6).
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <utility>

#include "base/field_list.hpp"
#include "codec/archive.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/catalog/schema_store.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using std::chrono::seconds;
using test::Database;
using test::run;
using test::script;

namespace {

/// Two gateways of one database. One hears of the other's changes when its timer ticks: while `awake`, whenever anybody waits.
struct TwoGateways {
  TwoGateways() {
    sql::CatalogOptions options;
    options.now = [this] { return database.meta.now(); };
    options.sleep = [this](Duration by) {
      database.meta.advance(by);
      if (database.catalog && awake) (void)database.catalog->tick();
      if (other) (void)other->tick();
      if (on_sleep) on_sleep();
    };
    other = *sql::Catalog::open(database.meta, database.kv, options);
    two = *sql::Session::open(database.kv, *other);
  }

  Database database;
  std::unique_ptr<sql::Catalog> other;
  std::unique_ptr<sql::Session> one = database.session();
  std::unique_ptr<sql::Session> two;
  bool awake = true;
  std::function<void()> on_sleep;
};

}  // namespace

TEST_CASE("SC5: an INSERT that is held up on its way is in an index that others made meanwhile, or has not happened") {
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES(1, 'a');");
  bool cut_off = true;
  world.database.kv.on_request = [&](const char* request) -> Result<void> {
    if (!std::exchange(cut_off, false) || std::string_view{request} != "commit") return {};
    world.awake = false;
    world.database.meta.advance(seconds{30});  // its gateway's lease runs out
    CHECK(run(*world.two, "CREATE INDEX i ON t(v)").empty());
    world.awake = true;
    return {};
  };
  const std::string said = run(*world.one, "INSERT INTO t VALUES(2, 'b')");
  CHECK_FALSE(cut_off);
  CHECK(said.empty());  // it was done again
  CHECK(run(*world.two, "SELECT id FROM t INDEXED BY i WHERE v = 'b'") == "2\n");
  CHECK(run(*world.two, "PRAGMA integrity_check") == "ok\n");
}

TEST_CASE("SC6: a transaction that has yet to read finds rows by what is there then") {
  TwoGateways world;
  script(*world.one,
         "CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE INDEX i ON t(v); CREATE TABLE o(x); INSERT INTO o VALUES(1);");
  SUBCASE("nothing was read") {
    script(*world.one, "BEGIN; SELECT 1;");
    CHECK(script(*world.two, "DROP INDEX i; INSERT INTO t VALUES(1, 'a');").empty());
    CHECK(run(*world.one, "SELECT id FROM t WHERE v = 'a'") == "1\n");
    CHECK(run(*world.one, "COMMIT").empty());
  }
  SUBCASE("its gateway has heard nothing yet") {
    script(*world.one, "BEGIN; SELECT 1;");
    world.awake = false;
    CHECK(script(*world.two, "DROP INDEX i; INSERT INTO t VALUES(1, 'a');").empty());
    CHECK(run(*world.one, "SELECT id FROM t WHERE v = 'a'") == "1\n");
  }
  SUBCASE("savepoints stay") {
    script(*world.one, "BEGIN; SAVEPOINT s; SELECT 1;");
    CHECK(script(*world.two, "DROP INDEX i; INSERT INTO t VALUES(1, 'a'); CREATE TABLE later(x);").empty());
    CHECK(script(*world.one, "INSERT INTO later VALUES(1); ROLLBACK TO s; SELECT count(*) FROM later; COMMIT;") == "0\n");
  }
  SUBCASE("what was read keeps its snapshot, and the schema with it") {
    CHECK(script(*world.one, "BEGIN; SELECT x FROM o;") == "1\n");
    CHECK(script(*world.two, "DROP INDEX i; INSERT INTO t VALUES(1, 'a');").empty());
    CHECK(run(*world.one, "SELECT count(*) FROM t WHERE v = 'a'") == "0\n");
    CHECK(run(*world.one, "COMMIT").empty());
  }
}

TEST_CASE("a transaction goes on through schema changes of tables that it has not touched, and is done again after others") {
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE TABLE o(x);");
  CHECK(script(*world.one, "BEGIN; INSERT INTO o VALUES(1);").empty());
  CHECK(script(*world.two, "CREATE INDEX i ON t(v); ALTER TABLE t ADD COLUMN w; DROP INDEX i; ALTER TABLE t DROP COLUMN v;")
            .empty());
  CHECK(script(*world.one, "INSERT INTO o VALUES(2); COMMIT; SELECT count(*) FROM o;") == "2\n");
  CHECK(script(*world.one, "BEGIN; INSERT INTO t(id) VALUES(1);").empty());
  CHECK(run(*world.two, "ALTER TABLE t ADD COLUMN z").empty());
  CHECK(run(*world.one, "COMMIT").empty());  // it was done again
  CHECK(run(*world.two, "SELECT id, z IS NULL FROM t") == "1|1\n");
}

TEST_CASE("SC7: a gateway a version behind finds in a dropped column what may be there") {
  TwoGateways world;
  script(*world.one,
         "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT NOT NULL, b DEFAULT 7, c); INSERT INTO t VALUES(1, 'x', 8, 9);");
  const auto at_once = *sql::Session::open(world.database.kv, *world.other);
  const auto while_dropping = [&](const std::string& ddl, const std::string& columns, const std::string& seen) {
    world.awake = false;
    world.on_sleep = [&] {
      if (std::exchange(world.awake, true)) return;
      CHECK(
          script(*at_once, "DELETE FROM t WHERE id = 2; INSERT INTO t(id, c) VALUES(2, 1); UPDATE t SET c = c + 1 WHERE id = 1;")
              .empty());
      CHECK(run(*world.one, "SELECT " + columns + " FROM t ORDER BY id") == seen);
    };
    CHECK(script(*world.two, ddl).empty());
    CHECK(std::exchange(world.awake, true));
    world.on_sleep = nullptr;
    CHECK(world.other->schema()->find_table("t")->hidden.empty());
  };
  SUBCASE("by itself") {
    while_dropping("ALTER TABLE t DROP COLUMN a", "quote(a)", "'x'\n''\n");
    while_dropping("ALTER TABLE t DROP COLUMN b", "b", "8\n7\n");
  }
  SUBCASE("in a transaction") {
    while_dropping("BEGIN; ALTER TABLE t DROP COLUMN b; ALTER TABLE t DROP COLUMN a; COMMIT;", "quote(a), b", "'x'|8\n''|7\n");
  }
  CHECK(run(*world.one, "SELECT count(*) FROM t WHERE c IS NOT NULL") == "2\n");
}

TEST_CASE("SC7: a generated column that comes or goes says what it comes to, at every gateway") {
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(id INTEGER PRIMARY KEY, a); INSERT INTO t VALUES(1, 1);");
  const auto at_once = *sql::Session::open(world.database.kv, *world.other);
  const auto meanwhile = [&](const std::function<void()>& act) {
    world.awake = false;
    world.on_sleep = [&world, act] {
      if (!std::exchange(world.awake, true)) act();
    };
  };
  meanwhile([&] {
    CHECK(run(*at_once, "INSERT INTO t(id, a) VALUES(2, 2)").empty());
    CHECK(run(*world.one, "UPDATE t SET a = a + 10").empty());  // it knows nothing of the column
  });
  CHECK(run(*world.two, "ALTER TABLE t ADD COLUMN g AS (a * 2)").empty());
  CHECK(run(*world.two, "SELECT id, g FROM t ORDER BY id") == "1|22\n2|24\n");
  CHECK(run(*world.two, "UPDATE t SET a = NULL WHERE id = 1").empty());
  CHECK(run(*world.two, "SELECT g IS NULL FROM t WHERE id = 1") == "1\n");
  meanwhile([&] {
    CHECK(run(*at_once, "INSERT INTO t(id, a) VALUES(3, 3)").empty());
    CHECK(run(*at_once, "UPDATE t SET a = 7 WHERE id = 2").empty());
    CHECK(run(*world.one, "SELECT id, g FROM t WHERE id > 1 ORDER BY id") == "2|14\n3|6\n");
  });
  CHECK(run(*world.two, "ALTER TABLE t DROP COLUMN g").empty());
  CHECK(std::exchange(world.awake, true));
  world.on_sleep = nullptr;
  CHECK(run(*world.one, "SELECT * FROM t ORDER BY id") == "1|\n2|7\n3|3\n");
}

TEST_CASE("an index that a transaction drops before it writes to the table does not come back, whoever else writes meanwhile") {
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE INDEX i ON t(v); INSERT INTO t VALUES(1, 1);");
  CHECK(script(*world.two, "BEGIN; SELECT id FROM t WHERE v = 5; DROP INDEX i; INSERT INTO t VALUES(2, 2);").empty());
  int written = 0;
  bool writing = false;
  world.on_sleep = [&] {
    if (std::exchange(writing, true)) return;
    if (run(*world.one, "INSERT INTO t VALUES(" + std::to_string(10 + written) + ", 10)").empty()) ++written;
    writing = false;
  };
  CHECK(run(*world.two, "COMMIT").empty());
  world.on_sleep = {};
  CHECK(written > 0);
  CHECK(run(*world.one, "SELECT id FROM t WHERE v < 3 ORDER BY id") == "1\n2\n");
  CHECK(run(*world.two, "SELECT count(*) FROM t WHERE v = 10") == std::to_string(written) + "\n");
  CHECK(run(*world.two, "SELECT name FROM sqlite_schema") == "t\n");
  CHECK(run(*world.one, "PRAGMA integrity_check") == "ok\n");
}

TEST_CASE("SC11: a gateway goes by no schema that says more than its program knows, and holds nobody up who does") {
  struct Head {  // as a later program writes it
    uint64_t version = 0, next_id = 1;
    Bytes committing{};
    sql::SchemaLevel level{};
    static constexpr auto fields() { return FieldList<&Head::version, &Head::next_id, &Head::committing, &Head::level>{}; }
  };
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(a); INSERT INTO t VALUES(1);");
  const Head later{.version = world.database.catalog->schema()->version + 1, .next_id = 100, .level = {99, "7.1"}};
  REQUIRE(world.database.meta.txn(
      {}, {{.key = sql::SchemaStore::version_key, .value = codec::encode(later), .end = {}, .lease = {}}}));
  const std::string refusal = "the schema says what this program does not know: it takes version 7.1 or later";
  world.other->look_soon();
  CHECK(world.other->tick().error().message == refusal);
  CHECK(run(*world.two, "SELECT a FROM t") == "Error: " + refusal + "\n");
  world.database.meta.advance(seconds{5});
  CHECK_FALSE(world.other->tick());
  world.database.meta.advance(seconds{6});
  const auto gateways = world.database.meta.range("gateway/", "gateway0");
  REQUIRE(gateways);
  CHECK(gateways->entries.empty());
  sql::CatalogOptions options;
  options.now = [&] { return world.database.meta.now(); };
  options.sleep = [](Duration) {};
  const auto fresh = sql::Catalog::open(world.database.meta, world.database.kv, options);
  REQUIRE_FALSE(fresh);
  CHECK(fresh.error().message == refusal);
}

TEST_CASE("SC11: no migration begins while a gateway lives whose program knows nothing of it") {
  TwoGateways world;
  script(*world.one, "CREATE TABLE t(a);");
  const auto lease = world.database.meta.grant(60'000);
  const uint64_t version = world.database.catalog->schema()->version;
  REQUIRE(lease);
  REQUIRE(world.database.meta.txn({}, {{.key = "gateway/old", .value = codec::encode(version), .end = {}, .lease = *lease}}));
  const sql::MigrationOrder order{
      .name = "m", .files = {"m"}, .next = [](const sql::Schema& before) { return sql::MigrationTarget{.schema = before}; }};
  const auto refused = world.other->open_migration(order);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message == "gateway old runs a program that is too old for this");
  REQUIRE(world.database.meta.revoke(*lease));
  CHECK(world.other->open_migration(order));
}

TEST_CASE("SC11: a gateway that leaves while the level is raised is not taken for an old one") {
  for (int last = 1, requests = 1; last <= requests; ++last) {
    TwoGateways world;
    auto& meta = world.database.meta;
    const LeaseId lease = meta.grant(60'000).value();
    REQUIRE(meta.txn({}, {{.key = "gateway/brief", .value = codec::encode(UINT64_MAX), .end = {}, .lease = lease},
                          {.key = "knows/brief", .value = codec::encode(UINT32_MAX), .end = {}, .lease = lease}}));
    requests = 0;
    meta.on_request = [&](const char*) { return ++requests == last ? meta.revoke(lease) : Result<void>{}; };
    CHECK(run(*world.one, "CREATE ROLE ada").empty());
    meta.on_request = nullptr;
  }
}

TEST_CASE("SC11: rights do not commit with rows while a gateway lives that would lose them, should it settle the outcome") {
  TwoGateways world;
  auto& meta = world.database.meta;
  script(*world.one, "CREATE TABLE t(a); CREATE ROLE ada;");
  const auto lease = meta.grant(60'000);
  const uint64_t version = world.database.catalog->schema()->version;
  REQUIRE(lease);
  REQUIRE(meta.txn({}, {{.key = "gateway/old", .value = codec::encode(version), .end = {}, .lease = *lease},
                        {.key = "knows/old", .value = codec::encode(uint32_t{4}), .end = {}, .lease = *lease}}));
  const std::string both = "BEGIN; INSERT INTO t VALUES (1); GRANT SELECT ON t TO ada; COMMIT;";
  CHECK(script(*world.one, both).contains("gateway old runs a program that is too old for this"));
  CHECK(script(*world.one, "SELECT count(*) FROM t;") == "0\n");
  REQUIRE(meta.revoke(*lease));
  CHECK(script(*world.one, both).empty());
  CHECK(script(*world.one, "SELECT count(*) FROM t;") == "1\n");
}

TEST_CASE("SC11: a gateway that knows nothing of it does not come in either while a migration begins, whenever it tries") {
  int refused = 0, kept_out = 0;
  for (int at = 0;; ++at) {
    TwoGateways world;
    auto& meta = world.database.meta;
    script(*world.one, "CREATE TABLE t(a);");
    const auto lease = *meta.grant(600'000);
    const Revision seen = meta.range(sql::SchemaStore::version_key, {})->entries.front().mod_revision;
    int requests = 0;
    bool asked = false, lives = false;
    meta.on_request = [&](const char*) -> Result<void> {
      if (requests++ != at) return {};
      asked = true;
      lives = meta.txn({{sql::SchemaStore::version_key, seen}},
                       {{.key = "gateway/old", .value = codec::encode(uint64_t{2}), .end = {}, .lease = lease}})
                  ->succeeded;
      return {};
    };
    const sql::MigrationOrder order{
        .name = "m", .files = {"m"}, .next = [](const sql::Schema& before) { return sql::MigrationTarget{.schema = before}; }};
    const bool begun = world.other->open_migration(order).has_value();
    meta.on_request = {};
    if (!asked) break;
    CHECK(begun != lives);
    begun ? ++kept_out : ++refused;
  }
  CHECK(refused > 0);
  CHECK(kept_out > 0);
}
