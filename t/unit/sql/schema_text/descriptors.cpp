#include <doctest/doctest.h>

#include <random>
#include <thread>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::sql {

namespace {

/// Texts of the pieces that marks and SQL are made of.
struct AwkwardTexts {
  std::string operator()() {
    static const std::vector<std::string> pieces{"*/",
                                                 "/*",
                                                 "\\",
                                                 "'",
                                                 "\"",
                                                 " ",
                                                 "a",
                                                 ",",
                                                 "\n",
                                                 "--",
                                                 "(",
                                                 ")",
                                                 "enum_label",
                                                 "/* as owner */ ",
                                                 " /* constraint */",
                                                 "(/* not valid */ ",
                                                 "/* pg: x */"};
    std::string text;
    for (size_t count = 1 + random() % 4; count > 0; --count) text += pieces[random() % pieces.size()];
    return text;
  }
  std::mt19937 random{1};
};

template <class Descriptor>
bool decodes_to(const Descriptor& wanted, const std::string& name, const std::string& create) {
  const View view{.name = name, .sql = create};
  const auto* const found = object_as<Descriptor>(view);
  return found != nullptr && *found == wanted;
}

}  // namespace

TEST_CASE("descriptors: each kind of object keeps any names and texts") {
  AwkwardTexts text;
  for (uint32_t i = 0; i < 300; ++i) {
    const std::string name = text() + "()";
    const auto survives = [&](const auto& object) {
      const std::string comment = text(), create = with_object_comment(object.encode(name), comment);
      return decodes_to(object, name, create) && ObjectDescriptor::decode(name, create).comment == comment;
    };
    const auto is_read_again = [&](ObjectRecord::Definition definition) {
      const ObjectRecord record{std::move(definition), i % 4 == 0 ? "" : text()};
      const std::string create = printed_record(name, record);
      return record_in(name, create, ObjectDescriptor::decode(name, create).kind) == record;
    };
    CAPTURE(i);
    REQUIRE(is_read_again(EnumDescriptor{std::vector(i % 3, text())}));
    REQUIRE(is_read_again(CompositeDescriptor{std::vector(i % 3, CompositeDescriptor::Attribute{text(), text()})}));
    REQUIRE(is_read_again(RangeTypeDescriptor{i}));
    REQUIRE(is_read_again(DomainDescriptor{text()}));
    REQUIRE(is_read_again(RoutineDescriptor{text(), i % 2 == 0}));
    REQUIRE(survives(PartitionDescriptor{
        text(), text(), partition_condition("a = " + quote_text(text())), {text()}, {{text(), text()}}, i % 2 == 0}));
    const NamespaceDescriptor space{text()};
    REQUIRE(decodes_to(space, space.name + ".", space.encode()));
    const ExtensionDescriptor extension{text(), text()};
    REQUIRE(decodes_to(extension, extension.stored_name(), extension.encode()));
    const ViewText view{.name = name, .columns = {text()}, .sql = "SELECT " + quote_text(text())};
    REQUIRE(decodes_to(view, name, printed_view(view)));
  }
}

TEST_CASE("descriptors: an index keeps its facts, and a literal states none") {
  AwkwardTexts text;
  for (int i = 0; i < 300; ++i) {
    const Uniqueness uniqueness{static_cast<Uniqueness::Role>(i % 5), i % 2 == 0};
    const IndexWords words{text(), {{text(), true}}, {text()}, {text()}};
    const std::string comment = text(), source = text(), where = "b <> " + quote_text(text());
    const std::string plain = "CREATE INDEX " + quote_name(text()) + " ON t (" + with_source("f(a)", source) + " DESC" +
                              uniqueness.encode() + words.encode() + ") WHERE " + where;
    CAPTURE(plain);
    const IndexDescriptor index = IndexDescriptor::decode(with_comment(parse_statement(plain), "", comment));
    REQUIRE((index.uniqueness == uniqueness && index.words == words));
    REQUIRE((index.comment == comment && index.where == where));
    REQUIRE((index.uses.sources == std::vector{source} && source_of_expression(index.columns.at(0)) == source));
  }
}

TEST_CASE("descriptors: a table keeps its facts, and a literal states none") {
  AwkwardTexts text;
  for (int i = 0; i < 300; ++i) {
    const std::string column = text(), name = text(), comment = text(), expression = "(1 <> " + quote_text(text()) + ")";
    const PartitionCheck own{partition_condition(expression), i % 3 == 0 ? "" : expression};
    const std::string plain = "CREATE TABLE t (" + quote_name(column) + " " + domain_clause("a\"b") + "INT " +
                              "CONSTRAINT \"partition by range\" CHECK " +
                              PartitionColumns{.parts = {{quote_name(column)}}}.encode("1") + ", " + own.encode() + ", " +
                              with_validity("CONSTRAINT " + quote_name(name) + " CHECK " + expression, i % 2 == 0) + ")";
    CAPTURE(plain);
    const TableDescriptor table = TableDescriptor::decode(with_comment(parse_statement(plain), column, comment));
    REQUIRE((table.column(column).comment == comment && table.column(column).domain == "a\"b"));
    REQUIRE((table.partition_key.value().columns == std::vector{column}));
    REQUIRE(table.checks.at(1).partition.value().encode() == own.encode());
    const TableDescriptor::Check& check = table.checks.at(2);
    REQUIRE((check.name == name && check.valid == (i % 2 == 0) && !check.serves_partitions && !table.uses.is_translated));
  }
}

TEST_CASE("descriptors: constraints in all of SQLite's forms") {
  const TableDescriptor table = TableDescriptor::decode(
      "CREATE TABLE t (id INTEGER CONSTRAINT int4 NOT NULL CONSTRAINT k PRIMARY KEY ASC ON CONFLICT FAIL AUTOINCREMENT, "
      "a DECIMAL(4, 2) REFERENCES p ON DELETE SET DEFAULT ON INSERT CASCADE NOT NULL, \"check\" AS ((a) + 1) UNIQUE, "
      "UNIQUE (a DESC, id COLLATE NOCASE) CHECK (((a > id))) FOREIGN KEY (a, id) REFERENCES q (x, y)" +
      full_match_clause() + " ON UPDATE NO ACTION DEFERRABLE INITIALLY DEFERRED)");
  CHECK(table.columns.size() == 3);
  CHECK((table.rowid_type == "int4"));
  CHECK(table.column("CHECK").generation == "((a) + 1)");
  CHECK(table.primary_key().name + " " + table.primary_key().sql == "k PRIMARY KEY ASC ON CONFLICT FAIL AUTOINCREMENT");
  CHECK((table.keys.at(2).columns == std::vector<std::string>{"a", "id"}));
  CHECK(table.checks.at(0).expression == "(a > id)");
  const auto &first = table.foreign_keys.at(0), &second = table.foreign_keys.at(1);
  CHECK((first.on_delete == KeyAction::set_default && first.on_update == KeyAction::no_action && !first.deferrable));
  CHECK((second.full && second.deferred && second.parent_columns.back() == "y"));
}

static TriggerRecord record_of(const std::string& create) { return trigger_record_in(parse_statement(create)); }

TEST_CASE("descriptors: triggers") {
  AwkwardTexts text;
  for (int i = 0; i < 100; ++i) {
    const FunctionTrigger function{"CREATE TRIGGER 'x'", {{"NEW", quote_name(text())}, {"old", "b"}}};
    const auto trigger = record_of("CREATE TRIGGER \"BEGIN /* a */\" AFTER DELETE ON t " + printed_body(function));
    REQUIRE((trigger.function == function && trigger.event == "DELETE"));
  }
}

TEST_CASE("descriptors: a comment in a trigger's body is a function's source only if ddb has named the trigger") {
  const std::string source = "CREATE TRIGGER a AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION f()";
  const auto function_of = [&](const std::string& name) {
    const std::string body = " BEGIN /* " + source + " */ DELETE FROM u; END";
    return record_of("CREATE TRIGGER " + quote_name(name) + " AFTER DELETE ON t" + body).function;
  };
  CHECK(!function_of("a"));
  CHECK((function_of("a on t, delete") == FunctionTrigger{source}));
}

TEST_CASE("descriptors: copies and threads share one, until the text changes") {
  const View view{.name = "mood", .sql = "CREATE VIEW mood AS SELECT 'sad'"};
  const ObjectDescriptor* of_thread = nullptr;
  std::thread thread{[&] { of_thread = &descriptor_of(view); }};
  const ObjectDescriptor* const own = &descriptor_of(view);
  thread.join();
  View copy = view;
  CHECK((of_thread == own && &descriptor_of(copy) == own));
  copy.sql = "CREATE VIEW mood AS SELECT 'mad'";
  CHECK(query_of(copy).sql == "SELECT 'mad'");
  CHECK(query_of(view).sql == "SELECT 'sad'");
}

TEST_CASE("descriptors: a policy is read from its printed trigger as it was") {
  AwkwardTexts text;
  for (int i = 0; i < 100; ++i) {
    Schema schema;
    schema.put({.id = 1, .name = text(), .sql = {}, .identity = {ObjectKind::partition}});
    Table table;
    table.id = 2, table.name = "t" + text();
    schema.tables.emplace(table.id, table);
    const uint64_t relation = 1 + (i % 2);
    for (const Policy& policy :
         {Policy{3, relation, text(), Policy::Kind::policy, text(), text(), i % 3 == 0, text(), text(), {text(), text()}},
          Policy{4, relation, text(), Policy::Kind::policy, text(), "all", true, "", "", {"public"}},
          Policy{5, relation, text(), Policy::Kind::enabled}, Policy{6, relation, text(), Policy::Kind::forced}}) {
      put_trigger(schema, as_trigger(policy, schema));
      REQUIRE((schema.policies.at(policy.id) == policy));
    }
    REQUIRE(schema.triggers.empty());
  }
}

}  // namespace ddb::sql
