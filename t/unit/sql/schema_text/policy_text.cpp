#include "sql/schema_text/policy_text.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/row_security.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::sql;

namespace {

// As release 0.5.0 writes them.
const std::string enabling_trigger =
    R"(CREATE TRIGGER "row security on t" AFTER UPDATE OF row_security_note ON "t" BEGIN SELECT 'enabled'; END)";
const std::string policy_trigger = R"(CREATE TRIGGER "policy p on t" AFTER UPDATE OF row_security_note ON "t" )"
                                   R"(BEGIN SELECT 'policy', 'p', 'update', 'restrictive', 'a = ''x''', '', 'public'; END)";

Schema defined_further(Schema schema, const std::vector<std::string>& definitions) {
  for (const std::string& ddl : definitions) schema = ShadowCatalog::unloaded(schema)->execute(ddl).value();
  return schema;
}

Schema secured_schema() { return defined_further({}, {"CREATE TABLE t (a)", enabling_trigger, policy_trigger}); }

/// secured_schema() in a metadata store.
struct StoredPolicies {
  StoredPolicies() { REQUIRE(store.save(store.load().value(), schema, {}).value()); }

  /// Trigger has the fields that release 0.5.0 knows.
  Trigger read_as_0_5_0() { return codec::decode<Trigger>(value()).value(); }
  Bytes value() { return meta.range(key, {}).value().entries.at(0).value; }
  void write(const Bytes& at, std::optional<Bytes> bytes) { REQUIRE(meta.txn({}, {{at, std::move(bytes), {}, {}}})); }
  /// By a gateway that follows the changes, and by one that starts.
  Schema loaded() {
    Schema followed = store.load().value().schema;
    CHECK(same_objects(followed, SchemaStore{meta}.load().value().schema));
    return followed;
  }

  test::MemoryMeta meta;
  SchemaStore store{meta};
  Schema schema = secured_schema();
  Policy policy = policies_of(schema, "t").at(0);
  Bytes key = "schema/trigger/" + std::to_string(policy.id);
};

}  // namespace

TEST_CASE("policy records: a dump's triggers become policies, and are printed as they were") {
  const Schema schema = secured_schema();
  CHECK(schema.triggers.empty());
  CHECK(RowSecurity::of(schema, "T").enabled);
  CHECK(!RowSecurity::of(schema, "t").forced);
  const Policy wanted{3, 1, "policy p on t", Policy::Kind::policy, "p", "update", false, "a = 'x'", "", {"public"}};
  CHECK((policies_of(schema, "t") == std::vector{wanted}));
  CHECK(stored_triggers(schema).at(2).sql == enabling_trigger);
  CHECK(stored_triggers(schema).at(3).sql == policy_trigger);
  CHECK(level_of(schema).number == 7);
}

TEST_CASE("policy records: a trigger that only resembles one stays a trigger") {
  for (const std::string body : {"'other'", "'policy', 'p'", "'enabled', 1"}) {
    const Schema schema = defined_further(
        {}, {"CREATE TABLE t (a)", "CREATE TRIGGER x AFTER UPDATE OF row_security_note ON t BEGIN SELECT " + body + "; END"});
    CHECK(schema.policies.empty());
    CHECK(schema.triggers_of("t").size() == 1);
  }
}

TEST_CASE("policy records: they outlast a rename unchanged, share their names with triggers, and end with their table") {
  const Schema schema = secured_schema();
  const Schema renamed = defined_further(schema, {"ALTER TABLE t RENAME TO u", "CREATE TABLE t (b)"});
  CHECK((renamed.policies == schema.policies));
  CHECK(renamed.policies_on("t").empty());
  CHECK(stored_triggers_on(renamed, "u").size() == 2);
  CHECK(!ShadowCatalog::unloaded(renamed)->execute(enabling_trigger));
  CHECK(defined_further(renamed, {R"(DROP TRIGGER "POLICY p on t")"}).policies.size() == 1);
  CHECK(defined_further(renamed, {"DROP TABLE u"}).policies.empty());
}

TEST_CASE("policy records: changes carry them as triggers, and conflict with a rename of their table") {
  const Schema schema = secured_schema();
  const auto all = codec::decode<SchemaChanges>(codec::encode(difference({}, schema))).value();
  CHECK(all.triggers.at(1).sql == policy_trigger);
  CHECK(same_objects(changed({}, all), schema));

  const SchemaChanges drop = difference(schema, defined_further(schema, {R"(DROP TRIGGER "policy p on t")"}));
  CHECK(merge(schema, drop, schema).value().policies.size() == 1);
  CHECK(!merge(schema, drop, defined_further(schema, {"ALTER TABLE t RENAME TO u"})));
}

TEST_CASE_FIXTURE(StoredPolicies, "policy records: release 0.5.0 reads a trigger, also after a rename") {
  CHECK(same_objects(loaded(), schema));
  CHECK((read_as_0_5_0() == Trigger{policy.id, "policy p on t", "t", policy_trigger, 0, {ObjectKind::policy, "public", "p"}}));
  REQUIRE(store.save(store.load().value(), defined_further(schema, {"ALTER TABLE t RENAME TO u"}), {}).value());
  CHECK(read_as_0_5_0().table == "u");
  CHECK(read_as_0_5_0().sql.contains(R"( ON "u" )"));
  REQUIRE(store.save(store.load().value(), defined_further(loaded(), {"DROP TABLE u"}), {}).value());
  CHECK(meta.range(key, {}).value().entries.empty());
}

TEST_CASE_FIXTURE(StoredPolicies, "policy records: the stored fields count, and the text only where they are missing") {
  Bytes record = value();
  record.replace(record.find("''x''"), 5, "''y''");
  write(key, record);
  CHECK(loaded().policies.at(policy.id).visible == "a = 'x'");
  write(key, codec::encode(read_as_0_5_0()));
  policy.visible = "a = 'y'";
  CHECK((loaded().policies.at(policy.id) == policy));
}

TEST_CASE_FIXTURE(StoredPolicies, "policy records: a table that an earlier release puts in the place of theirs gets them") {
  (void)loaded();
  Table successor = *schema.find_table("t");
  successor.id = 9;
  CHECK(changed(schema, {.tables = {successor}, .objects = {}, .triggers = {}, .gone = {1}}).policies_on("t").size() == 2);
  write("schema/table/1", std::nullopt);
  write("schema/table/9", codec::encode(successor));
  CHECK(loaded().policies.at(policy.id).table == 9);
}

TEST_CASE_FIXTURE(StoredPolicies, "policy records: they stay with the name when an earlier release gives it to another table") {
  (void)loaded();
  Table renamed = *schema.find_table("t"), successor = renamed;
  renamed.name = renamed.identity.name = "t_old";
  successor.id = 9;
  const Schema swapped = changed(schema, {.tables = {renamed, successor}, .objects = {}, .triggers = {}, .gone = {}});
  CHECK(swapped.policies_on("t").size() == 2);
  CHECK(swapped.policies_on("t_old").empty());
  // Without a successor they are triggers on no table, which SQLite refuses. So none is added while a migration renames its table.
  CHECK(changed(schema, {.tables = {renamed}, .objects = {}, .triggers = {}, .gone = {}}).policies_on("t_old").empty());
  write("schema/table/1", codec::encode(renamed));
  write("schema/table/9", codec::encode(successor));
  CHECK(loaded().policies.at(policy.id).table == 9);
}

TEST_CASE_FIXTURE(StoredPolicies, "policy records: none is saved without its table, or loaded without roles") {
  Schema broken = schema;
  broken.tables.erase(policy.table);
  CHECK(store.save(store.load().value(), broken, {}).error().code == Code::internal);
  broken = schema;
  broken.policies.at(policy.id).roles.clear();
  REQUIRE(store.save(store.load().value(), broken, {}).value());
  CHECK(SchemaStore{meta}.load().error().code == Code::bad_data);
}
