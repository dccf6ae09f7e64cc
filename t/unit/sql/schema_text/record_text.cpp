#include "sql/schema_text/record_text.hpp"

#include <doctest/doctest.h>

#include <array>
#include <random>

#include "codec/archive.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/change/restated_schema.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"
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
  explicit StoredRecords(const std::vector<SchemaObject>& objects) : StoredRecords{with_records({}, objects).value()} {}
  explicit StoredRecords(Schema whole) : schema{std::move(whole)} {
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

/// What the metadata holds for a trigger.
struct TriggerWithRecord : Trigger {
  std::optional<Policy> policy{};

  static constexpr auto fields() {
    return FieldList<&Trigger::id, &Trigger::name, &Trigger::table, &Trigger::sql, &Trigger::oldest_sqlite, &Trigger::identity,
                     &TriggerWithRecord::policy, &Trigger::record>{};
  }
};

Schema schema_after(const std::vector<std::string>& definitions) {
  const auto shadow = ShadowCatalog::unloaded({});
  for (const std::string& one : definitions) REQUIRE(shadow->execute(one));
  return shadow->schema();
}

const FunctionTrigger audit_call{"CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW WHEN (NEW.x > 0) EXECUTE FUNCTION f()",
                                 {{"NEW", "\"x\""}}};
const RuleSource kept_rows{"old.x > 0", {"SELECT 2"}};
const Bytes audit_key = "schema/trigger/2", rule_key = "schema/trigger/3";

Schema with_trigger_and_rule() {
  return schema_after({"CREATE TABLE t (x)", R"(CREATE TRIGGER "a on t, insert" AFTER INSERT ON t )" + printed_body(audit_call),
                       with_rule_source(R"(CREATE TRIGGER "rule keep on t" AFTER DELETE ON t BEGIN SELECT 2; END)", kept_rows)});
}

const ViewText total_query{.name = "total$query",
                           .query = {"SELECT x FROM t", {{Reference::Kind::object, "t", "", "t", {14}, 3}}},
                           .results = {{"x", 23}},
                           .sql = "SELECT x FROM t"};

Schema with_materialized_view() {
  return schema_after({"CREATE TABLE t (x)", "CREATE TABLE total (x)", printed_view(total_query)});
}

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
    StoredRecords stored{std::vector{record_object(0, one.name, one.record)}};
    const Schema of_text = ShadowCatalog::unloaded({})->execute(one.of_0_5_0).value();
    CHECK(same_objects(stored.schema, of_text));
    CHECK(stored.schema.next_id == of_text.next_id);
    CHECK((codec::decode<SchemaObject>(stored.value(first_object_key)).value().record == one.record));
    CHECK(same_objects(stored.loaded(), stored.schema));
  }
}

TEST_CASE("object records: release 0.5.0 reads the text, and what it writes replaces the fields") {
  StoredRecords stored{std::vector{record_object(0, "mood", {EnumDescriptor{{"sad"}}})}};
  ObjectOf050 old = codec::decode<ObjectOf050>(stored.value(first_object_key)).value();
  CHECK(old.sql == R"(CREATE VIEW "mood" /* kind: enumeration */ (enum_label) AS VALUES ('sad'))");
  old.sql += ", ('ok')";
  stored.write(first_object_key, codec::encode(old));
  const ObjectRecord wanted{EnumDescriptor{{"sad", "ok"}}};
  CHECK((stored.loaded().find_type("mood")->record == wanted));
  CHECK((changed(stored.schema, {.tables = {}, .objects = {old}, .triggers = {}, .gone = {}}).types.at(1).record == wanted));
}

TEST_CASE("object records: the fields count where there are any, and those of another kind are damage") {
  StoredRecords stored{std::vector{record_object(0, "mood", {EnumDescriptor{{"sad"}}})}};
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

TEST_CASE("trigger records: a trigger and a rule are stored as fields, and are listed apart") {
  StoredRecords stored{with_trigger_and_rule()};
  const TriggerRecord trigger{.event = "INSERT", .function = audit_call, .relation = "t"};
  const TriggerRecord rule{.event = "DELETE", .rule = kept_rows, .relation = "t"};
  CHECK((codec::decode<TriggerWithRecord>(stored.value(audit_key)).value().record == trigger));
  CHECK((codec::decode<TriggerWithRecord>(stored.value(rule_key)).value().record == rule));
  const Schema schema = stored.loaded();
  CHECK(same_objects(schema, stored.schema));
  CHECK((schema.triggers_of("t") == std::vector{&schema.triggers.at(2)}));
  CHECK((schema.rules_of("t") == std::vector{&schema.triggers.at(3)}));
  CHECK(schema.triggers_and_rules_of("t").size() == 2);
}

TEST_CASE("trigger records: the fields count where there are any, and what release 0.5.0 writes replaces them") {
  StoredRecords stored{with_trigger_and_rule()};
  auto entry = codec::decode<TriggerWithRecord>(stored.value(audit_key)).value();
  entry.sql = placed_trigger(entry.sql, "t", {.state = TriggerState::disabled});
  stored.write(audit_key, codec::encode(entry));
  CHECK(descriptor_of(stored.loaded().triggers.at(2)).marks.state == TriggerState::origin);
  stored.write(audit_key, codec::encode(codec::decode<Trigger>(stored.value(audit_key)).value()));
  CHECK(stored.loaded().triggers.at(2).record.value().marks.state == TriggerState::disabled);
  entry.record->marks.states["p"] = TriggerState{9};
  stored.write(audit_key, codec::encode(entry));
  CHECK(stored.store.load().error().code == Code::bad_data);
}

TEST_CASE("trigger records: after any changes of its marks, the text of a trigger says what its record says") {
  std::mt19937 random{120};
  const auto state = [&] { return static_cast<TriggerState>(random() % 4); };
  const auto partition = [&] { return std::array{"", "p", "q */ 'r"}.at(random() % 3); };
  Schema schema = with_trigger_and_rule();
  for (int i = 0; i < 200; ++i) {
    const uint64_t id = 2 + random() % 2;
    TriggerMarks marks{.state = state(), .partition = partition()};
    for (size_t count = random() % 3; count > 0; --count) marks.states[std::string{"of "} + partition()] = state();
    const Trigger trigger = with_marks(schema.triggers.at(id), "t", marks);
    CAPTURE(trigger.sql);
    REQUIRE((trigger.record == trigger_record_in(parse_statement(trigger.sql))));
    schema = restated_schema(schema, std::vector{Restatement::of(trigger)}, schema.next_id).value();
    for (const auto& [name, wanted] : marks.states) REQUIRE(descriptor_of(schema.triggers.at(id)).marks.state_in(name) == wanted);
  }
  StoredRecords stored{schema};
  CHECK((stored.loaded().triggers.at(2).record == schema.triggers.at(2).record));
  CHECK((schema.triggers.at(3).record->rule == kept_rows));
}

TEST_CASE("trigger records: they do not keep a transaction from fitting that fits without them") {
  const std::string source(env::meta_txn_bytes_max / 32, 'x');
  const Schema triggered = schema_after({"CREATE TABLE t (x)", R"(CREATE TRIGGER "a on t, insert" AFTER INSERT ON t )" +
                                                                   printed_body(FunctionTrigger{audit_call.source + source})});
  const std::string rest(env::meta_txn_bytes_max - source.size() * 3 / 2, 'x');
  StoredRecords stored{with_records(triggered, {record_object(0, "f()", {RoutineDescriptor{rest}})}).value()};
  CHECK(stored.value(audit_key).size() + stored.value("schema/view/3").size() < env::meta_txn_bytes_max);
  CHECK((stored.loaded().triggers.at(2).record == triggered.triggers.at(2).record));
}

TEST_CASE("records follow a rename in SQLite's dialect") {
  const Schema triggered = ShadowCatalog::open(with_trigger_and_rule()).value()->execute("ALTER TABLE t RENAME x TO y").value();
  CHECK(unquote(triggered.triggers.at(2).record.value().function.value().columns.at(0).name) == "y");
  const Schema viewed = ShadowCatalog::open(with_materialized_view()).value()->execute("ALTER TABLE t RENAME TO u").value();
  CHECK(std::get<MaterializedQuery>(viewed.views.at(3).record.value().definition).text.query.references.at(0).object == "u");
}

TEST_CASE("object records: the query of a materialized view is stored as fields, which are checked when they are loaded") {
  StoredRecords stored{with_materialized_view()};
  const ObjectRecord record{MaterializedQuery{"total", total_query}};
  CHECK((codec::decode<SchemaObject>(stored.value("schema/view/3")).value().record == record));
  CHECK((query_of(stored.loaded().views.at(3)) == total_query));
  CHECK(printed_record("total$query", record) == stored.schema.views.at(3).sql);
  stored.write("schema/view/3", codec::encode(codec::decode<ObjectOf050>(stored.value("schema/view/3")).value()));
  CHECK((stored.loaded().views.at(3).record == record));
  SchemaObject damaged = stored.schema.views.at(3);
  std::get<MaterializedQuery>(damaged.record->definition).text.query.references.at(0).offsets = {99};
  stored.write("schema/view/3", codec::encode(damaged));
  CHECK(stored.store.load().error().code == Code::bad_data);
}
