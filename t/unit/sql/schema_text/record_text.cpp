#include "sql/schema_text/record_text.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/change/restated_schema.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::sql;

namespace {

struct WrittenRecord {
  std::string name;
  std::string of_0_4_0;
  std::string of_0_5_0;
  ObjectRecord record;
};

const std::vector<WrittenRecord>& written_records() {
  static const std::vector<WrittenRecord> all{
      {"f()",
       R"x(CREATE VIEW "f()" (function_text) AS SELECT /* as owner */ 'CREATE FUNCTION f() AS ''x''')x",
       R"x(CREATE VIEW "f()" /* kind: routine */ (function_text) AS SELECT /* as owner */ 'CREATE FUNCTION f() AS ''x''')x",
       {RoutineDescriptor{"CREATE FUNCTION f() AS 'x'", true}}},
      {"mood",
       R"(CREATE VIEW "mood" (enum_label) /* comment: how */ AS VALUES ('sad'), ('ok'))",
       R"(CREATE VIEW "mood" /* kind: enumeration */ (enum_label) /* comment: how */ AS VALUES ('sad'), ('ok'))",
       {EnumDescriptor{{"sad", "ok"}}, "how"}},
      {"pair",
       R"(CREATE VIEW "pair" (attribute_name, attribute_type) AS VALUES ('a', 'int'))",
       R"(CREATE VIEW "pair" /* kind: composite */ (attribute_name, attribute_type) AS VALUES ('a', 'int'))",
       {CompositeDescriptor{{{"a", "int"}}}}},
      {"span",
       R"(CREATE VIEW "span" (range_subtype) AS SELECT 25)",
       R"(CREATE VIEW "span" /* kind: range */ (range_subtype) AS SELECT 25)",
       {RangeTypeDescriptor{25}}},
      {"years",
       R"(CREATE VIEW "years" (domain_definition) AS SELECT 'int NOT NULL')",
       R"(CREATE VIEW "years" /* kind: domain */ (domain_definition) AS SELECT 'int NOT NULL')",
       {DomainDescriptor{"int NOT NULL"}}}};
  return all;
}

/// The fields that release 0.5.0 knows.
struct ObjectOf050 : SchemaObject {
  static constexpr auto fields() {
    return FieldList<&SchemaObject::id, &SchemaObject::name, &SchemaObject::sql, &SchemaObject::oldest_sqlite,
                     &SchemaObject::identity>{};
  }
};

Result<Schema> with_records(const Schema& schema, const std::vector<SchemaObject>& objects) {
  std::vector<Restatement> all;
  all.reserve(objects.size());
  for (const SchemaObject& object : objects) all.push_back(Restatement::of(object));
  return restated_schema(schema, all, schema.next_id);
}

/// A schema in a metadata store.
struct StoredRecords {
  explicit StoredRecords(const std::vector<SchemaObject>& objects) : schema{with_records({}, objects).value()} {
    REQUIRE(store.save(store.load().value(), schema, {}).value());
  }

  Bytes value(const Bytes& key) { return meta.range(key, {}).value().entries.at(0).value; }
  void write(const Bytes& key, Bytes bytes) { REQUIRE(meta.txn({}, {{key, std::move(bytes), {}, {}}})); }
  /// By a gateway that follows the changes, and by one that starts.
  Schema loaded() {
    Schema followed = store.load().value().schema;
    CHECK(same_objects(followed, SchemaStore{meta}.load().value().schema));
    return followed;
  }

  test::MemoryMeta meta;
  SchemaStore store{meta};
  Schema schema;
};

const Bytes first_object_key = "schema/view/1";

}  // namespace

TEST_CASE("object records: the text of each release becomes a record, which is printed as 0.5.0 does") {
  for (const WrittenRecord& one : written_records()) {
    CAPTURE(one.name);
    CHECK(printed_record(one.name, one.record) == one.of_0_5_0);
    for (const std::string& text : {one.of_0_4_0, one.of_0_5_0}) {
      const Schema schema = ShadowCatalog::unloaded({})->execute(text).value();
      CHECK(schema.views.empty());
      CHECK((schema.find_object(one.name)->record == one.record));
      CHECK(schema.find_object(one.name)->sql == text);
    }
  }
}

TEST_CASE("object records: a new record gives the schema that its text gives, and is stored as fields") {
  for (const WrittenRecord& one : written_records()) {
    CAPTURE(one.name);
    StoredRecords stored{{record_object(0, one.name, one.record)}};
    const Schema of_text = ShadowCatalog::unloaded({})->execute(one.of_0_5_0).value();
    CHECK(same_objects(stored.schema, of_text));
    CHECK(stored.schema.next_id == of_text.next_id);
    CHECK((codec::decode<SchemaObject>(stored.value(first_object_key)).value().record == one.record));
    CHECK(same_objects(stored.loaded(), stored.schema));
  }
}

TEST_CASE("object records: release 0.5.0 reads the text, and what it writes replaces the fields") {
  StoredRecords stored{{record_object(0, "mood", {EnumDescriptor{{"sad"}}})}};
  ObjectOf050 old = codec::decode<ObjectOf050>(stored.value(first_object_key)).value();
  CHECK(old.sql == R"(CREATE VIEW "mood" /* kind: enumeration */ (enum_label) AS VALUES ('sad'))");
  old.sql += ", ('ok')";
  stored.write(first_object_key, codec::encode(old));
  const ObjectRecord wanted{EnumDescriptor{{"sad", "ok"}}};
  CHECK((stored.loaded().find_type("mood")->record == wanted));
  CHECK((changed(stored.schema, {.tables = {}, .objects = {old}, .triggers = {}, .gone = {}}).types.at(1).record == wanted));
}

TEST_CASE("object records: the fields count where there are any, and those of another kind are damage") {
  StoredRecords stored{{record_object(0, "mood", {EnumDescriptor{{"sad"}}})}};
  SchemaObject object = stored.schema.types.at(1);
  object.sql = "CREATE VIEW mood AS SELECT 1";
  stored.write(first_object_key, codec::encode(object));
  const Schema schema = stored.loaded();
  CHECK(object_as<EnumDescriptor>(schema.types.at(1))->labels.at(0) == "sad");
  object.record->definition = DomainDescriptor{"int"};
  stored.write(first_object_key, codec::encode(object));
  CHECK(stored.store.load().error().code == Code::bad_data);
}

TEST_CASE("object records: a statement in SQLite's dialect leaves a record as it is") {
  const Schema before = with_records({}, {record_object(0, "mood", {EnumDescriptor{{"sad"}}})}).value();
  const Schema after = ShadowCatalog::open(before).value()->execute("CREATE VIEW v AS SELECT * FROM mood").value();
  CHECK((after.types == before.types));
}

TEST_CASE("object records: a name that SQLite has given to anything is refused") {
  const auto shadow = ShadowCatalog::unloaded({});
  for (const char* const ddl : {"CREATE TABLE t (a)", "CREATE INDEX i ON t (a)", "CREATE VIRTUAL TABLE doc USING fts5(a)"})
    REQUIRE(shadow->execute(ddl));
  const auto takes = [&](const std::string& name) {
    return with_records(shadow->schema(), {record_object(0, name, {EnumDescriptor{}})}).has_value();
  };
  for (const char* const name : {"T", "i", "doc_data", "sqlite_x", "t$w"}) CHECK_MESSAGE(!takes(name), name);
  CHECK(takes("doc_kind"));
}

TEST_CASE("object records: a transaction can define as many bytes of functions as in 0.5.0") {
  const std::string source(env::meta_txn_bytes_max / 4, 'x');
  std::vector objects{record_object(0, "mood", {EnumDescriptor{}})};
  for (const char* const name : {"f()", "g()", "h()"}) objects.push_back(record_object(0, name, {RoutineDescriptor{source}}));
  StoredRecords stored{objects};
  size_t bytes = 0;
  for (const auto& [id, object] : stored.schema.objects()) bytes += stored.value("schema/view/" + std::to_string(id)).size();
  CHECK(bytes < env::meta_txn_bytes_max);
  CHECK(same_objects(stored.loaded(), stored.schema));
}
