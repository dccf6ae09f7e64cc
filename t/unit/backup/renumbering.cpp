// New ids for what is restored: J13.
#include "backup/renumbering.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "codec/key.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/policy_text.hpp"

using namespace ddb;

namespace {

Bytes stored_key(uint64_t table, uint64_t part) {
  Bytes key;
  codec::append_key_prefix(key, table, part);
  return key + "rest";
}

}  // namespace

TEST_CASE("J13: objects, keys and rights get the same new ids, and what belongs to none is left out") {
  const auto shadow = sql::ShadowCatalog::open({});
  REQUIRE(shadow);
  for (const char* ddl : {"CREATE TABLE gone (a)", "CREATE TABLE t (a UNIQUE)", "CREATE VIEW v AS SELECT 1", "DROP TABLE gone"})
    REQUIRE((*shadow)->execute(ddl));
  sql::Schema saved = (*shadow)->schema();
  const uint64_t table = saved.find_table("t")->id, index = saved.find_table("t")->indexes.at(0).id;
  sql::OpenMigration& open = saved.open.emplace_back();
  open.next.tables = {*saved.find_table("t")};
  open.next.tables[0].rows = 50;
  open.passages = {{.table = table}};
  saved.access = std::make_shared<const sql::Access>(sql::Access{.grants = {{.object = 1}, {.object = table}, {}}});

  backup::Renumbering ids{saved};
  CHECK(ids.count() == 4);
  ids.begin_at(1000);
  const sql::Schema restored = ids.objects(3, Timestamp{77});
  CHECK(restored.tables.at(1000).indexes.at(0).id == 1001);
  CHECK(restored.tables.at(1000).readable_since(0) == Timestamp{77});
  CHECK(restored.views.at(1002).name == "v");
  CHECK(restored.open.at(0).next.tables.at(0).rows == 1003);
  CHECK(restored.open.at(0).passages.at(0).table == 1000);
  CHECK(restored.access->grants == std::vector<sql::Grant>{{.object = 1000}, {}});

  CHECK(ids.key(stored_key(table, 0)) == stored_key(1000, 0));
  CHECK(ids.key(stored_key(table, index)) == stored_key(1000, 1001));
  CHECK(ids.key(stored_key(table, 50)) == stored_key(1000, 1003));
  CHECK_FALSE(ids.key(stored_key(table, 49)));
  CHECK_FALSE(ids.key(stored_key(1, 0)));
  CHECK(ids.prefix(stored_key(table, 0).substr(0, 1)) == stored_key(1000, 0).substr(0, 3));
}

TEST_CASE("J13: whoever adds a field to a descriptor has to say whether it holds an id, a version or a timestamp") {
  CHECK(sql::Table::fields().size == 27);
  CHECK(sql::TableGroup::fields().size == 4);
  CHECK(sql::Index::fields().size == 15);
  CHECK(sql::OpenMigration::fields().size == 10);
  CHECK(sql::Access::fields().size == 11);
}

TEST_CASE("J13: a policy follows its table to the new id") {
  const auto shadow = sql::ShadowCatalog::unloaded({});
  REQUIRE(shadow->execute("CREATE TABLE t (a)"));
  const sql::Policy policy = sql::new_policy({.name = "p", .roles = {"public"}}, shadow->schema(), "t");
  REQUIRE(shadow->execute(as_trigger(policy, shadow->schema()).sql));
  backup::Renumbering ids{shadow->schema()};
  ids.begin_at(1000);
  const sql::Schema restored = ids.objects(3, Timestamp{77});
  CHECK(restored.policies.at(1001).table == 1000);
  CHECK(restored.policies_on("t").size() == 1);
}
