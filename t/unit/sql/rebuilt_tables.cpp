// Tables that are copied and taken away while others write them (SC15, SC16).
#include <doctest/doctest.h>

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "codec/archive.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;
using test::script;

namespace {

/// Two gateways, which hear of each other's changes whenever anybody waits.
struct Workshop {
  explicit Workshop(bool same_gateway = false) {
    database.catalog = nullptr;
    here = open();
    there = open();
    builder = *sql::Session::open(database.kv, *here);
    writer = *sql::Session::open(database.kv, same_gateway ? *here : *there);
    REQUIRE(script(*builder, "CREATE TABLE t(id INT, a INT, CONSTRAINT one UNIQUE(id)); INSERT INTO t VALUES(1, 1);").empty());
  }

  std::unique_ptr<sql::Catalog> open() {
    sql::CatalogOptions options;
    options.change_wait_max = std::chrono::seconds{5};
    options.now = [this] { return database.meta.now(); };
    options.sleep = [this](Duration) {
      database.meta.advance(std::chrono::milliseconds{100});
      for (const auto* const gateway : {&here, &there})
        if (*gateway) (void)(*gateway)->tick();
    };
    return *sql::Catalog::open(database.meta, database.kv, options);
  }

  /// Runs statements up to the first that fails, and returns what that one said.
  std::string build(std::string_view statements) const {
    std::string said;
    for (size_t end = 0; said.empty() && (end = statements.find(";\n")) != std::string_view::npos;
         statements.remove_prefix(end + 2))
      said = run(*builder, statements.substr(0, end));
    builder->rollback();
    return said;
  }

  /// Runs `act` before the builder's request of this number. False: it has made fewer, and `act` came after all of them.
  bool interleave(std::string_view statements, int request, const std::function<void()>& act) {
    int requests = 0;
    database.kv.on_request = database.meta.on_request = [&](const char*) -> Result<void> {
      if (requests++ == request) act();
      return {};
    };
    built = build(statements).empty();
    database.kv.on_request = database.meta.on_request = nullptr;
    if (requests <= request) act();
    return requests > request;
  }

  test::Database database;
  std::unique_ptr<sql::Catalog> here;
  std::unique_ptr<sql::Catalog> there;
  std::unique_ptr<sql::Session> builder;
  std::unique_ptr<sql::Session> writer;
  bool built = false;
};

constexpr std::array<std::string_view, 10> rebuilds{
    "ALTER TABLE t ALTER a TYPE TEXT USING a;\n",
    "ALTER TABLE t DROP CONSTRAINT one;\n",
    "BEGIN;\nALTER TABLE t ADD COLUMN r DEFAULT (random());\nCOMMIT;\n",
    "BEGIN;\nCREATE TABLE n(id, a);\nINSERT INTO n SELECT * FROM t;\nDROP TABLE t;\nALTER TABLE n RENAME TO t;\nCOMMIT;\n",
    "BEGIN;\nALTER TABLE t RENAME TO o;\nCREATE TABLE t AS SELECT * FROM o;\nDROP TABLE o;\nCOMMIT;\n",
    "BEGIN;\nCREATE TABLE n AS SELECT * FROM t;\nALTER TABLE t RENAME TO o;\nALTER TABLE n RENAME TO t;\nCOMMIT;\n",
    "BEGIN;\nCREATE TEMP TABLE n(id, a);\nINSERT INTO n SELECT * FROM t;\nDROP TABLE t;\nCREATE TABLE t(id, a);\n"
    "INSERT INTO t SELECT * FROM n;\nCOMMIT;\n",
    "CREATE TABLE n(id, a);\nBEGIN;\nINSERT INTO n SELECT * FROM t;\nDROP TABLE t;\nALTER TABLE n RENAME TO t;\nCOMMIT;\n",
    "BEGIN;\nALTER TABLE t ADD COLUMN b;\nUPDATE t SET b = a;\nALTER TABLE t DROP COLUMN a;\n"
    "ALTER TABLE t RENAME COLUMN b TO a;\nCOMMIT;\n",
    "BEGIN;\nALTER TABLE t ADD COLUMN b;\nUPDATE t SET b = a;\nALTER TABLE t RENAME COLUMN a TO o;\n"
    "ALTER TABLE t RENAME COLUMN b TO a;\nCOMMIT;\n"};

constexpr std::array levels{env::Isolation::serializable, env::Isolation::snapshot, env::Isolation::read_committed};

/// The writer inserts a row and commits before each request of the builder in turn. `query` finds it if and only if that succeeded.
void commit_at_each_request(std::string_view rebuild, env::Isolation level, bool same_gateway, const char* query) {
  CAPTURE(rebuild);
  CAPTURE(level);
  CAPTURE(same_gateway);
  int both = 0;
  bool more = true;
  for (int request = 0; more; ++request) {
    CAPTURE(request);
    Workshop shop{same_gateway};
    REQUIRE(shop.builder->isolation(level));
    REQUIRE(shop.writer->isolation(level));
    REQUIRE(script(*shop.writer, "BEGIN; INSERT INTO t(id, a) VALUES(2, 80);").empty());
    bool written = false;
    more = shop.interleave(rebuild, request, [&] { written = run(*shop.writer, "COMMIT").empty(); });
    REQUIRE(run(*shop.builder, query) == (written ? "80\n" : ""));
    CHECK((written || shop.built));
    both += written && shop.built ? 1 : 0;
  }
  CHECK(both > 0);
}

}  // namespace

TEST_CASE("SC15: a row that is committed at any moment of a rebuild is in the table afterwards") {
  // Each at read committed, which validates least, and at one of the other levels.
  for (size_t i = 0; i < rebuilds.size(); ++i) {
    const char* const query = "SELECT a FROM t WHERE id = 2";
    commit_at_each_request(rebuilds.at(i), env::Isolation::read_committed, i % 2 == 0, query);
    commit_at_each_request(rebuilds.at(i), levels.at(i / 2 % 2), i % 2 != 0, query);
  }
}

TEST_CASE("SC15: a row is in a copy that a trigger keeps up, whenever it is committed") {
  for (const env::Isolation level : levels)
    commit_at_each_request(
        "CREATE TABLE n(id, a);\nBEGIN;\nCREATE TRIGGER copies AFTER INSERT ON t BEGIN INSERT INTO n VALUES(new.id, new.a); "
        "END;\n"
        "INSERT INTO n SELECT * FROM t;\nCOMMIT;\n",
        level, false,
        "SELECT coalesce((SELECT a FROM n WHERE id = 2), (SELECT a FROM t WHERE id = 2 AND NOT EXISTS "
        "(SELECT 1 FROM sqlite_schema WHERE name = 'copies'))) AS a WHERE a NOT NULL");
}

TEST_CASE("SC15: an UPDATE or DELETE between the copy and the commit fails the rebuild") {
  for (const env::Isolation level : levels) {
    for (const auto& [change, rows] : {std::pair{"UPDATE t SET a = 5", "5\n"}, std::pair{"DELETE FROM t", ""}}) {
      Workshop shop;
      REQUIRE(shop.builder->isolation(level));
      CHECK(script(*shop.builder, "BEGIN; ALTER TABLE t ALTER a TYPE TEXT USING a;").empty());
      CHECK(run(*shop.writer, change).empty());
      const sql::SqlError error = test::error_of(*shop.builder, "COMMIT");
      CHECK(error.error.message == "another transaction wrote to table t after this one had read it");
      CHECK(error.sqlstate == "40001");
      CHECK(run(*shop.builder, "SELECT a FROM t") == rows);
    }
  }
}

TEST_CASE("SC15: a commit that is under way holds the rebuild up") {
  for (const bool same_gateway : {false, true}) {
    Workshop shop{same_gateway};
    CHECK(script(*shop.builder, "BEGIN; ALTER TABLE t ALTER a TYPE TEXT USING a;").empty());
    CHECK(script(*shop.writer, "BEGIN; INSERT INTO t VALUES(2, 80);").empty());
    std::string said;
    bool first = true;
    shop.database.kv.on_request = [&](std::string_view request) -> Result<void> {
      if (request == "commit" && std::exchange(first, false)) said = run(*shop.builder, "COMMIT");
      return {};
    };
    CHECK(run(*shop.writer, "COMMIT").empty());
    shop.database.kv.on_request = nullptr;
    CHECK(said.starts_with("Error: a gateway stays at schema version"));
    CHECK(run(*shop.builder, "SELECT a FROM t WHERE id = 2") == "80\n");
  }
}

TEST_CASE("SC15: writers do not disturb a change that copies nothing from their table") {
  for (const env::Isolation level : levels) {
    Workshop shop;
    REQUIRE(shop.builder->isolation(level));
    CHECK(script(*shop.builder, "BEGIN; ALTER TABLE t ADD COLUMN b; ALTER TABLE t RENAME COLUMN a TO c;").empty());
    CHECK(run(*shop.writer, "INSERT INTO t VALUES(2, 80)").empty());
    CHECK(run(*shop.builder, "COMMIT").empty());
    CHECK(run(*shop.builder, "SELECT c FROM t WHERE id = 2") == "80\n");
  }
}

TEST_CASE("SC15: no table is rebuilt while a gateway lives that would go on writing it") {
  Workshop shop;
  auto& meta = shop.database.meta;
  const auto lease = meta.grant(60'000);
  REQUIRE(lease);
  REQUIRE(meta.txn({}, {{.key = "gateway/old", .value = codec::encode(UINT64_MAX), .end = {}, .lease = *lease},
                        {.key = "knows/old", .value = codec::encode(uint32_t{4}), .end = {}, .lease = *lease}}));
  CHECK(shop.build(rebuilds.front()).contains("gateway old runs a program that is too old for this"));
  REQUIRE(meta.revoke(*lease));
  CHECK(shop.build(rebuilds.front()).empty());
}

TEST_CASE("K13: a statement that was translated for a column's type is not repeated on another type") {
  Workshop shop;
  sql::SessionOptions options;
  options.tells_decimals = true;
  const auto typed = *sql::Session::open(shop.database.kv, *shop.there, options);
  const std::string retype = "ALTER TABLE t ALTER a TYPE BOOLEAN USING a <> 0";
  SUBCASE("in a transaction") {
    CHECK(script(*typed, "BEGIN; INSERT INTO t VALUES(2, 80);").empty());
    CHECK(run(*shop.builder, retype).empty());
    CHECK(test::error_of(*typed, "COMMIT").sqlstate == "40001");
  }
  SUBCASE("by itself") {
    bool first = true;
    shop.database.kv.on_request = [&](const char*) -> Result<void> {
      if (std::exchange(first, false)) CHECK(run(*shop.builder, retype).empty());
      return {};
    };
    CHECK(test::error_of(*typed, "UPDATE t SET a = 80").sqlstate == "40001");
    shop.database.kv.on_request = nullptr;
  }
  CHECK(run(*typed, "SELECT a FROM t") == "1\n");
  CHECK(script(*typed, "BEGIN; INSERT INTO t VALUES(3, 0);").empty());
  CHECK(run(*shop.builder, "ALTER TABLE t DROP CONSTRAINT one").empty());
  CHECK(script(*typed, "COMMIT; SELECT a FROM t WHERE id = 3;") == "0\n");
}

TEST_CASE("SC16: after a rebuild has failed, writers wait for the lock on the definition, for a minute") {
  Workshop shop;
  CHECK(script(*shop.builder, "BEGIN; ALTER TABLE t ALTER a TYPE TEXT USING a;").empty());
  CHECK(run(*shop.writer, "INSERT INTO t VALUES(2, 2)").empty());
  CHECK_FALSE(run(*shop.builder, "COMMIT").empty());
  shop.there->look_soon();
  REQUIRE(shop.there->tick());
  // Whether the writer holds the lock while it commits.
  const auto locks = [&](int id) {
    const auto rival = *shop.database.kv.begin({});
    rival->lock_timeout(Duration{});
    const Bytes key = sql::definition_key(shop.here->schema()->find_table("t")->id);
    bool busy = false;
    shop.database.kv.on_request = [&](std::string_view request) -> Result<void> {
      if (request == "commit") busy = !rival->lock({&key, 1}, env::LockMode::update);
      return {};
    };
    CHECK(run(*shop.writer, "INSERT INTO t VALUES(" + std::to_string(id) + ", 0)").empty());
    shop.database.kv.on_request = nullptr;
    return busy;
  };
  CHECK(locks(3));
  CHECK(locks(4));
  shop.database.meta.advance(std::chrono::minutes{2});
  CHECK(locks(5));
  CHECK_FALSE(locks(6));
}
