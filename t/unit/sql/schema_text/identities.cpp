#include "sql/schema_text/identities.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::sql;

namespace {

Schema after_definitions(Schema schema, const std::vector<std::string>& definitions) {
  for (const std::string& ddl : definitions) schema = ShadowCatalog::unloaded(schema)->execute(ddl).value();
  return schema;
}

}  // namespace

TEST_CASE("identities: a dump of 0.4.0 and its records give the same ones, at no new level") {
  const Schema loaded = after_definitions(
      {}, {R"(CREATE TABLE "shop.item" (a))", R"(CREATE UNIQUE INDEX "shop.item_a_key" ON "shop.item" (a))",
           R"(CREATE VIEW "shop.mood" (enum_label) AS VALUES ('a'))", R"(CREATE VIEW "shop." (schema_name) AS SELECT 'shop')"});
  CHECK(loaded.find_table("shop.item")->identity == ObjectIdentity{ObjectKind::table, "shop", "item"});
  CHECK(loaded.find_index("shop.item_a_key")->identity == ObjectIdentity{ObjectKind::constraint, "shop", "item_a_key"});
  CHECK(loaded.views.empty());
  CHECK(level_of(loaded).number == 0);
  CHECK(level_of(after_definitions(loaded, {R"(CREATE TABLE "~2~shop.item" (a))"})).number == 14);

  std::vector<env::MetaEntry> records;
  const auto add = [&](const std::string& prefix, auto object) {
    object.identity = {};
    records.emplace_back().key = prefix + std::to_string(object.id);
    records.back().value = codec::encode(object);
  };
  Table table = *loaded.find_table("shop.item");
  table.indexes.front().identity = {};
  add("schema/table/", table);
  for (const auto& [id, object] : loaded.objects()) add("schema/view/", object);
  CHECK(same_objects(decode_schema(records).value().schema, loaded));

  const Schema dropped = after_definitions(loaded, {R"(DROP VIEW "shop.")"});
  CHECK(dropped.find_table("shop.item")->identity == ObjectIdentity{ObjectKind::table, "public", "shop.item"});
}

TEST_CASE("identities: a new schema leaves a table in public, in either order of a dump, and takes level 14") {
  const std::string table = R"(CREATE TABLE "audit.2024" (a))", space = new_namespace(after_definitions({}, {table}), "audit");
  for (const Schema& schema : {after_definitions({}, {table, space}), after_definitions({}, {space, table})}) {
    CHECK(schema.find_table("audit.2024")->identity.schema == "public");
    CHECK(level_of(schema).number == 14);
  }
}

TEST_CASE("identities: a transaction conflicts with another that changes what its names mean") {
  const Schema with_space = after_definitions({}, {NamespaceDescriptor{"audit"}.encode()});
  Schema base;
  base.next_id = with_space.next_id;
  const auto merges = [&](const std::string& ddl) {
    return merge(base, difference(base, after_definitions(base, {ddl})), with_space).has_value();
  };
  CHECK(merges(R"(CREATE TABLE "other.2024" (a))"));
  CHECK(!merges(R"(CREATE TABLE "audit.2024" (a))"));
}

TEST_CASE("identities: an object gets the one that its statement states, unless a dump would lose its schema") {
  test::Database db;
  StatedIdentities stated{{"shop.item", {ObjectKind::table, "shop", "Item"}}};
  std::string& named = stated.front().identity.schema;
  const auto session = db.session({.identities = &stated});
  SUBCASE("alone") {}
  SUBCASE("in a transaction") { REQUIRE(session->execute("BEGIN")); }
  const std::string create = R"(CREATE TABLE "shop.item" (a))";
  CHECK(test::error_of(*session, create).sqlstate == "3F000");
  REQUIRE(session->execute(NamespaceDescriptor{"shop"}.encode()));
  named = "public";
  CHECK(test::error_of(*session, create).sqlstate == "40001");
  named = "shop";
  REQUIRE(session->execute(create));
  REQUIRE(session->execute(R"(CREATE INDEX "shop.item_a_idx" ON "shop.item" (a))"));
  const auto schema = session->schema().value();
  CHECK(schema->find_table("shop.item")->identity == stated.front().identity);
  CHECK(schema->find_index("shop.item_a_idx")->identity == ObjectIdentity{ObjectKind::index, "shop", "Item_a_idx"});
}
