// Databases beside the main one: apart in everything, and no name ever means another's rows.
#include "sql/catalog/databases.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "env/dropped.hpp"
#include "sql/catalog/rename_database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using sql::DatabaseKind;
using sql::Databases;

namespace {

/// A gateway that has it open.
struct Opened {
  Opened(test::Database& database, uint64_t number) : meta{database.meta, number}, kv{database.kv} {
    sql::CatalogOptions options;
    options.now = [&database] { return database.meta.now(); };
    options.sleep = [&database](Duration time) { database.meta.advance(time); };
    auto opened = sql::Catalog::open(meta, kv, options);
    REQUIRE(opened);
    catalog = *std::move(opened);
  }
  std::unique_ptr<sql::Session> session() { return *sql::Session::open(kv, *catalog, {}); }

  sql::DatabaseMeta meta;
  env::Kv& kv;
  std::unique_ptr<sql::Catalog> catalog;
};

std::vector<env::KeySpan> spans_to_clear(test::Database& database) {
  std::vector<env::KeySpan> spans;
  const auto listed = database.meta.range(env::dropped_prefix, prefix_end(env::dropped_prefix));
  REQUIRE(listed);
  for (const auto& entry : listed->entries) {
    const auto dropped = codec::decode<env::Dropped>(entry.value);
    REQUIRE(dropped);
    CHECK(dropped->schema_version == 0);
    spans.insert(spans.end(), dropped->spans.begin(), dropped->spans.end());
  }
  return spans;
}

}  // namespace

TEST_CASE("tables of the same name in several databases have nothing in common") {
  test::Database database;
  Databases databases{database.meta};
  REQUIRE(databases.create("test"));
  REQUIRE(databases.create("other"));
  CHECK(databases.create("test").error().code == Code::exists);
  Opened test{database, databases.find("test")->record.number}, other{database, databases.find("other")->record.number};

  const auto main = database.session(), in_test = test.session(), in_other = other.session();
  const char* const define = "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a TEXT UNIQUE)";
  for (const auto& session : {main.get(), in_test.get(), in_other.get()}) CHECK(test::run(*session, define).empty());
  CHECK(test::run(*main, "INSERT INTO t (a) VALUES ('x'), ('main')").empty());
  CHECK(test::run(*in_test, "INSERT INTO t (a) VALUES ('x')").empty());
  CHECK(test::run(*in_test, "PRAGMA user_version = 7").empty());
  CHECK(test::run(*in_other, "SELECT count(*) FROM t") == "0\n");
  CHECK(test::run(*in_test, "DELETE FROM t").empty());
  CHECK(test::run(*in_test, "DROP TABLE t").empty());
  CHECK(test::run(*main, "SELECT * FROM t ORDER BY id") == "1|x\n2|main\n");
  CHECK(test::run(*main, "PRAGMA user_version") == "0\n");
}

TEST_CASE("DB1: a name that leads to the main database does so for ever") {
  test::Database database;
  Databases databases{database.meta};
  CHECK_FALSE(databases.find("postgres")->is_new);  // where there are no others, names tell nothing apart
  REQUIRE(databases.create("test"));
  const auto first = databases.find("shop");
  REQUIRE(first);
  CHECK(first->record.kind == DatabaseKind::main);
  CHECK(first->is_new);
  CHECK_FALSE(databases.find("shop")->is_new);
  CHECK(databases.create("shop").error().code == Code::exists);
  CHECK(databases.drop("shop").error().code == Code::refused);
  CHECK(databases.list()->size() == 3);
}

TEST_CASE("DB1: a second alias is reported, and a strict cluster refuses even the first") {
  test::Database database;
  Databases databases{database.meta};
  REQUIRE(database.meta.txn({}, {{"config/strict", "on", {}, {}}}));
  for (const auto unknown : {sql::UnknownName::alias, sql::UnknownName::borrow, sql::UnknownName::refuse})
    CHECK_FALSE(databases.find("shop", unknown));
  REQUIRE(database.meta.txn({}, {{"config/strict", "off", {}, {}}}));
  CHECK_FALSE(databases.find("shop")->is_new);
  CHECK(databases.find("shop_test")->is_new);
  CHECK_FALSE(databases.find("postgres")->is_new);
}

TEST_CASE("DB2: a dropped one is gone with its rows, and nobody gets another's for it") {
  test::Database database;
  Databases databases{database.meta};
  REQUIRE(databases.create("test"));
  const uint64_t number = databases.find("test")->record.number;
  {
    Opened test{database, number};
    const auto session = test.session();
    CHECK(test::script(*session, "CREATE TABLE t (a); INSERT INTO t VALUES (1)").empty());
    CHECK(databases.drop("test").error().code == Code::try_again);
    CHECK(test::run(*session, "INSERT INTO t VALUES (2)").empty());  // as if nothing had been
  }
  REQUIRE(databases.drop("test"));
  CHECK(databases.find("test").error().code == Code::not_found);
  CHECK(databases.drop("test").error().code == Code::not_found);
  CHECK(databases.list()->empty());
  sql::DatabaseMeta gone{database.meta, number};
  sql::CatalogOptions options;
  options.now = [&database] { return database.meta.now(); };
  options.sleep = [&database](Duration time) { database.meta.advance(time); };
  CHECK(sql::Catalog::open(gone, database.kv, options).error().code == Code::not_found);
  REQUIRE(spans_to_clear(database).size() == 4);  // rows, what is noted of numbers, user_version, and the copy of the schema

  REQUIRE(databases.create("test"));
  CHECK(databases.find("test")->record.number != number);
}

TEST_CASE("what a schema change has dropped is cleared once no gateway of that database uses it") {
  test::Database database;
  Databases databases{database.meta};
  REQUIRE(databases.create("test"));
  Opened test{database, databases.find("test")->record.number};
  const auto session = test.session();
  CHECK(test::run(*session, "CREATE TABLE t (a)").empty());
  CHECK(test::run(*session, "DROP TABLE t").empty());
  CHECK(spans_to_clear(database).empty());
  REQUIRE(test.catalog->tick());
  REQUIRE(test.meta.hand_over_dropped());
  CHECK(spans_to_clear(database).size() == 1);
}

TEST_CASE("a renamed database has its rows, and the old name means nothing") {
  test::Database database;
  Databases databases{database.meta};
  REQUIRE(databases.create("app"));
  const uint64_t number = databases.find("app")->record.number;
  {
    Opened app{database, number};
    CHECK(test::script(*app.session(), "CREATE TABLE t (a); INSERT INTO t VALUES (1)").empty());
    CHECK(sql::rename_database(database.meta, "app", "kept").error().code == Code::try_again);
  }
  CHECK(sql::rename_database(database.meta, "nope", "kept").error().code == Code::not_found);
  REQUIRE(databases.create("taken"));
  CHECK(sql::rename_database(database.meta, "app", "taken").error().code == Code::exists);
  REQUIRE(sql::rename_database(database.meta, "app", "kept"));
  CHECK(databases.find("app").error().code == Code::not_found);
  CHECK(databases.find("kept")->record.number == number);
  Opened kept{database, number};
  CHECK(test::run(*kept.session(), "SELECT a FROM t") == "1\n");
}

TEST_CASE("DB6: of a login and a RENAME exactly one succeeds, before whichever request the other comes") {
  for (const bool login_is_first : {true, false}) {
    bool has_raced = true;
    for (int before = 1; has_raced; ++before) {
      CAPTURE(login_is_first);
      CAPTURE(before);
      test::Database database;
      Databases databases{database.meta};
      REQUIRE(databases.create("x"));
      const sql::NamedDatabase found = *databases.find("x");
      sql::DatabaseMeta own{database.meta, found.record.number};
      own.begin_opening(found);
      sql::CatalogOptions options;
      options.now = [&] { return database.meta.now(); };
      options.sleep = [&](Duration time) { database.meta.advance(time); };
      std::unique_ptr<sql::Catalog> catalog;
      bool renamed = false;
      const auto run = [&](bool logs_in) {
        if (logs_in) catalog = sql::Catalog::open(own, database.kv, options).value_or(nullptr);
        else renamed = sql::rename_database(database.meta, "x", "y").has_value();
      };
      int requests = 0;
      database.meta.on_request = [&](const char*) -> Result<void> {
        if (++requests == before) run(!login_is_first);
        return {};
      };
      run(login_is_first);
      database.meta.on_request = nullptr;
      has_raced = requests >= before;
      if (has_raced) CHECK(renamed != (catalog != nullptr));
    }
  }
}

TEST_CASE("of a DROP and a RENAME of one database exactly one succeeds, before whichever request the other comes") {
  for (const bool drop_is_first : {true, false}) {
    bool has_raced = true;
    for (int before = 1; has_raced; ++before) {
      CAPTURE(drop_is_first);
      CAPTURE(before);
      test::MemoryMeta meta;
      Databases databases{meta};
      REQUIRE(databases.create("x"));
      sql::DatabaseMeta own{meta, databases.find("x")->record.number};
      bool dropped = false, renamed = false;
      const auto run = [&](bool drops) {
        if (drops) dropped = databases.drop("x").has_value();
        else renamed = sql::rename_database(meta, "x", "y").has_value();
      };
      int requests = 0;
      meta.on_request = [&](const char*) -> Result<void> {
        if (++requests == before) run(!drop_is_first);
        return {};
      };
      run(drop_is_first);
      meta.on_request = nullptr;
      has_raced = requests >= before;
      CHECK(dropped != renamed);
      CHECK(*databases.has("y") == renamed);
      CHECK(own.range(sql::SchemaStore::version_key, {}).has_value() == renamed);
    }
  }
}
