#include "sql/catalog/stored_access.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "codec/archive.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "sql/catalog/schema_store.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

/// A gateway whose metadata counts the bytes that it reads and writes, those of the journal included.
struct RoleCluster : env::Meta {
  RoleCluster() {
    memory.advance(std::chrono::hours{1});
    sql::CatalogOptions options;
    options.now = [this] { return memory.now(); };
    options.sleep = [this](Duration by) { memory.advance(by); };
    options.cluster_level = [this] { return level; };
    catalog = sql::Catalog::open(journal, kv, options).value();
    session = sql::Session::open(kv, *catalog, {}).value();
    run("CREATE TABLE t(a)");
  }
  ~RoleCluster() override {
    session.reset();
    catalog.reset();
  }

  Result<env::MetaRange> range(BytesView key, BytesView end) override {
    auto found = memory.range(key, end);
    bytes += codec::encode(found.value()).size();
    return found;
  }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override {
    bytes += codec::encode(ops).size();
    return memory.txn(std::move(compares), std::move(ops));
  }
  Result<LeaseId> grant(uint64_t ttl_ms) override { return memory.grant(ttl_ms); }
  Result<void> keep_alive(LeaseId lease) override { return memory.keep_alive(lease); }
  Result<void> revoke(LeaseId lease) override { return memory.revoke(lease); }

  /// Returns the bytes that the statements have moved.
  size_t run(const std::string& statements) {
    bytes = 0;
    REQUIRE_MESSAGE(test::script(*session, statements).empty(), statements);
    return bytes;
  }
  /// Each with a grant, which are not in the order of the roles.
  void add_roles(int count) {
    run("INSERT INTO t VALUES (1)");  // advances the clock, by which the journal names its entries
    REQUIRE(catalog->change_access([&](const sql::Schema& schema, sql::Access& access) {
      for (int i = 0; i < count; ++i) {
        const uint64_t id = access.next_role++;
        access.roles.push_back({.id = id, .name = fmt::format("r{}", id)});
        access.grants.insert(access.grants.begin(), {.object = schema.find_table("t")->id, .role = id, .rights = 1});
      }
      return Result<void>{};
    }));
  }
  /// Also checks that another gateway would load what this one has.
  bool is_split() {
    const sql::StoredSchema stored = sql::SchemaStore{memory}.load().value();
    CHECK(*stored.schema.access == *catalog->schema()->access);
    CHECK(stored.has_split_access == (stored.level.number == sql::split_access_level().number));
    CHECK(stored.has_split_access == memory.range(sql::SchemaStore::access_key, {})->entries.empty());
    return stored.has_split_access;
  }

  uint32_t level = sql::split_access_cluster_level;
  size_t bytes = 0;
  test::MemoryMeta memory;
  test::MemoryKv kv;
  sql::JournaledMeta journal{*this, kv};
  std::unique_ptr<sql::Catalog> catalog;
  std::unique_ptr<sql::Session> session;
};

}  // namespace

TEST_CASE("stored roles: a change moves at most twice the bytes with 100 times the roles") {
  for (const int roles : {2, 40}) {
    RoleCluster few, many;
    few.add_roles(roles);
    many.add_roles(100 * roles);
    for (const std::string change :
         {"CREATE ROLE ada LOGIN PASSWORD 'x'", "ALTER ROLE ada RENAME TO bob", "GRANT r1 TO bob", "GRANT INSERT ON t TO r2",
          "BEGIN; CREATE TABLE u(a); INSERT INTO t VALUES (1); GRANT SELECT ON u TO r1; COMMIT", "DROP ROLE bob"})
      CHECK_MESSAGE(many.run(change) <= 2 * few.run(change), change);
    CHECK(few.is_split() == (roles == 40));
    CHECK(many.is_split());
    CHECK(many.catalog->schema()->access->grants.size() == static_cast<size_t>(100 * roles + 1));
  }
}

TEST_CASE_FIXTURE(RoleCluster, "stored roles: they stay whole while an earlier release may read them (UP3, SC11)") {
  --level;
  add_roles(100);
  CHECK_FALSE(is_split());
  ++level;
  REQUIRE(memory.txn(
      {}, {{"gateway/old", codec::encode(uint64_t{1000}), {}, {}}, {"knows/old", codec::encode(uint32_t{13}), {}, {}}}));
  run("CREATE ROLE ada");
  CHECK_FALSE(is_split());
  REQUIRE(memory.txn({}, {{"gateway/old", std::nullopt, {}, {}}}));
  run("BEGIN; CREATE TABLE u(a); INSERT INTO t VALUES (1); GRANT SELECT ON u TO ada; COMMIT");
  CHECK(is_split());
  run("DROP TABLE u; BEGIN; CREATE TABLE v(a); ROLLBACK");
  CHECK(is_split());
}

TEST_CASE_FIXTURE(RoleCluster, "stored roles: the journal and the copy for recovery have them (N7)") {
  add_roles(1);
  SUBCASE("the oracle has missed the split") {}
  SUBCASE("it has seen it") { add_roles(100); }
  test::MemoryMeta survivor;
  const env::MetaRange known = memory.range("schema/", "schema0").value();
  for (const env::MetaEntry& entry : known.entries) REQUIRE(survivor.txn({}, {{entry.key, entry.value, {}, {}}}));
  REQUIRE(survivor.txn({}, {{proto::schema_doubt_key, codec::encode(catalog->schema()->version), {}, {}}}));
  add_roles(100);
  run("DELETE FROM t; DROP OWNED BY r1; INSERT INTO t VALUES (1); DROP ROLE r1");
  REQUIRE(sql::SchemaCopy{memory, kv}.update());
  REQUIRE(sql::SchemaCopy{survivor, kv}.recover());
  CHECK(sql::same_access(sql::SchemaStore{survivor}.load().value().schema, *catalog->schema()));

  test::MemoryMeta replayed;
  const auto records = sql::read_journal(memory, {}).value();
  for (const sql::JournalRecord& record : records) REQUIRE(replayed.txn({}, record.entry.ops));
  CHECK(sql::same_access(sql::SchemaStore{replayed}.load().value().schema, *catalog->schema()));
}
