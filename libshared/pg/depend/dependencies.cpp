#include "pg/depend/dependencies.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/cause.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/depend/mentions.hpp"
#include "pg/depend/rule_parts.hpp"
#include "pg/depend/unbound.hpp"
#include "pg/parse/layout.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/translate/definition_heads.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/routine.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/identifier.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::depend {

namespace {

using Use = sql::Reference::Kind;
using Part = Dependent::Kind;

constexpr size_t part_size_max = size_t{1} << 16;  // bounds the work on one expression

sql::Reference object_at(const std::string& name, std::vector<size_t> offsets = {}) {
  return {Use::object, name, "", name, std::move(offsets)};
}

/// The expression behind `expression_head`, over a row of the table. `column`: that stores it, or nullptr.
WriteParts over_row(const sql::Table& table, const sql::Column* column) {
  return [&table, column](const Node& root, const queries::Context& context) {
    queries::bind_part(root["targetList"].at(0)["val"], part_size_max, context,
                       {{bound_row(table, place_of(context.schema, table.name).name, context)}, column});
    return std::string{};
  };
}

/// A table whose only column, VALUE, has the type of a TypeName in `text`.
sql::Table value_of_type(const Node& type, std::string_view text, const queries::Context& context) {
  const auto words = text.substr(type.offset(), behind_type(text, type) - type.offset());
  const pg::Kind kind = queries::is_polymorphic(words) ? pg::Kind{.type = oid::text} : queries::declared_type_of(words, context);
  const auto made = made_type(context.schema, kind.type);
  sql::Table table;
  sql::Column& value = table.columns.emplace_back();
  value.id = 1, value.name = "value";
  value.type = made ? made_declaration(context.schema, made->name, made->array) : as_declared(type_of(kind.type).name);
  return table;
}

/// The DEFAULTs and CHECKs of a domain, or the DEFAULTs of a routine's arguments.
WriteParts typed_parts(const std::string& text) {
  return [&text](const Node& root, const queries::Context& context) {
    const auto write = [&](const Node& value, const Node& type, bool is_default) {
      if (!value) return;
      const sql::Table row = value_of_type(type, text, context);
      queries::bind_part(value, text.size(), context, {{queries::source_of(row, "")}, is_default ? row.columns.data() : nullptr});
    };
    for (const Node& one : root["constraints"])
      write(one["raw_expr"], root["typeName"], one["contype"].text() == "CONSTR_DEFAULT");
    for (const Node& one : root["parameters"])  // a DEFAULT that no call could use does not hide the types
      (void)define::caught([&] { write(one["defexpr"], one["argType"], true); });
    return std::string{};
  };
}

/// The types and functions that the options of CREATE AGGREGATE name.
void add_aggregate_parts(const Routine& routine, const sql::Schema& schema, sql::BoundText& text) {
  const auto tree = Tree::of(text.source);
  if (!tree) return;
  const Routine::Aggregate& aggregate = *routine.aggregate;
  for (const Node& option : tree->root()["definition"]) {
    const Node& value = option["arg"];
    const std::string_view what = option["defname"].text();
    const std::string name = value["names"] ? spelled_name(value["names"]) : "";
    if (what.contains("type") && has_relation(schema, name)) text.references.push_back(object_at(name, {value.offset()}));
    if (!what.contains("func")) continue;
    Routine model = routine.transition();
    if (what == "finalfunc" && !aggregate.final_extra) model.arguments.resize(1);
    auto found = DropFunctionCommand::Name{name, model.signature()}.views_in(schema);
    if (found.empty()) found = DropFunctionCommand::Name{name, std::nullopt}.views_in(schema);
    if (found.size() == 1) text.references.push_back(object_at(found.front(), {value.offset()}));
  }
}

/// SQL that compares labels by their order lists them, also those that its source does not name (../query/rewrite/portable.cpp).
void add_ordered_labels(std::string_view sql, const sql::Schema& schema, std::vector<sql::Reference>& references) {
  const auto uses = sql::ExpressionUses::decode(sql::parse_statement(sql), 0);
  if (!uses.orders_labels && !uses.functions.contains("array_position")) return;
  for (const sql::Reference& use : std::vector{references})
    if (const auto type = use.kind == Use::object ? Enumeration::find(schema, use.object) : std::nullopt)
      for (const std::string& label : type->labels) references.push_back({Use::label, use.object, label, label});
}

void add_column_types(const sql::Table& table, const sql::Schema& schema, std::vector<Dependent>& out) {
  const std::vector<std::string> key = partition_key_columns(table);
  for (const sql::Column& column : table.columns) {
    Dependent part{Part::column, table.name, table.name, column.name};
    auto made = made_type(schema, declared_type(column.type).oid);
    if (!made && schema.find_table(sql::unquote(column.type)) != nullptr) made = made_type(schema, sql::unquote(column.type));
    if (made) part.text.references.push_back(object_at(made->name));
    if (const std::string& domain = descriptor_of(table).column(column.name).domain; !domain.empty())
      part.text.references.push_back(object_at(domain));
    if (const auto* const collation = find_created_collation(schema, declared_type(column.type).collation))
      part.text.references.push_back(object_at(collation->name));
    if (table.id >= temporary_ids) part.form = Dependent::Form::unbound;
    if (!part.text.references.empty()) out.push_back(part);
    if (!is_named(key, column.name)) continue;
    part.kind = Part::partition_key, part.text.references.clear();
    for (const Partition& partition : made ? partitions_of(schema, table.name) : std::vector<Partition>{})
      for (const PartitionBound bound = partition.values(); const auto* const values : {&bound.listed, &bound.from, &bound.to})
        for (const auto& value : *values) part.text.references.push_back({Use::label, made->name, value.text, value.text});
    out.push_back(std::move(part));
  }
}

/// These are no expressions of their index, so they have none of its numbers.
void add_key_collations(const sql::Table& table, const sql::Schema& schema, std::vector<Dependent>& out) {
  for (const sql::Index& index : table.indexes)
    for (const sql::IndexWords::Column& key : descriptor_of(index).words.columns)
      if (const auto* const collation = find_created_collation(schema, key.collation))
        out.push_back({Part::index,
                       table.name,
                       table.name,
                       index.name,
                       SIZE_MAX,
                       Dependent::Form::sql,
                       {"", {object_at(collation->name)}}});
}

void add_foreign_keys(const sql::Table& table, const sql::Schema& schema, std::vector<Dependent>& out) {
  const auto keys = sql::foreign_keys(schema, table);
  if (keys.empty()) return;
  const auto named = sql::named_constraints(table, keys);
  for (size_t i = 0; i < keys.size(); ++i) {
    const sql::Table* const parent = keys[i].parent;
    if (parent == nullptr) continue;
    out.push_back({Part::foreign_key, table.name, table.name, named[named.size() - keys.size() + i].name});
    std::vector<sql::Reference>& references = out.back().text.references;
    references.push_back(object_at(parent->name));
    for (const size_t place : keys[i].mismatch ? std::vector<size_t>{} : keys[i].parent_columns)
      references.push_back({Use::column, parent->name, parent->columns[place].name, parent->columns[place].name});
  }
}

/// The SQL of a rule or of a trigger in SQLite's dialect, and the parts of a source that still means that SQL.
std::vector<Dependent> read_rule(const sql::Trigger& trigger, const Reading& reading) {
  Dependent part{.kind = Part::rule,
                 .holder = trigger.name,
                 .owner = trigger.table,
                 .name = trigger.is_rule() ? define::stored_rule(trigger.identity.name, trigger.table) : trigger.name,
                 .form = Dependent::Form::unbound,
                 .text = {"", suggested_references(trigger.sql, trigger.table, reading.schema)},
                 .is_rule = trigger.is_rule()};
  std::vector out{part};
  if (!define::has_valid_source(trigger, reading.schema, reading.zone)) return out;
  part.form = Dependent::Form::source;
  const auto texts = bound_rule_parts(*descriptor_of(trigger).rule, trigger.table, reading);
  // A new column would change the translation of a star, so such a rule keeps its SQL then.
  part.is_stored_so = texts && std::ranges::any_of(*texts, has_star);
  for (const sql::BoundText& text : texts.value_or(std::vector<sql::BoundText>{})) {
    part.text = text;
    if (!text.source.empty()) out.push_back(part);
    ++part.number;
  }
  return out;
}

/// Whether a function, a type or an array may yield rows of the relation, whose columns a policy then sees without naming it.
bool is_row_type_in_use(const sql::Schema& schema, const std::string& relation, const Candidates& candidates) {
  const auto has_rows = [](const sql::Column& column) { return is_composite_array(declared_type(column.type).oid); };
  for (const auto& [id, one] : schema.objects())
    if ((one.kind() == sql::ObjectKind::routine || is_type_kind(one.kind())) && one.name != relation && candidates.include(one))
      return true;
  return std::ranges::any_of(schema.tables, [&](const auto& entry) {
    return candidates.include(entry.second) && std::ranges::any_of(entry.second.columns, has_rows);
  });
}

}  // namespace

const std::vector<Dependent>& Dependencies::parts_of(uint64_t id) {
  if (const auto known = parts_.find(id); known != parts_.end()) return known->second;
  if (stored_.objects().contains(id)) return parts_[id] = read(stored_.objects().at(id));
  if (stored_.triggers.contains(id)) return parts_[id] = read(stored_.triggers.at(id));
  if (stored_.policies.contains(id)) return parts_[id] = read(stored_.policies.at(id));
  return parts_[id] = read((id < temporary_ids ? stored_ : schema()).tables.at(id));
}

std::vector<const Dependent*> Dependencies::dependents(const std::string& object, bool in_tables) {
  const Candidates candidates{schema(), object};
  // A text that has no binding uses a type by any column or function that has it.
  const bool is_type =
      stored_.find_type(object) != nullptr && stored_.find_table(object) == nullptr && made_type(stored_, object);
  std::vector<const Dependent*> out;
  const auto look_at = [&](uint64_t id) {
    const auto is_it = [&](const sql::Reference& one) { return sql::same_name(one.object, object); };
    for (const Dependent& part : parts_of(id))
      if (std::ranges::any_of(part.text.references, is_it)) out.push_back(&part);
  };
  for (const auto& [id, table] : stored_.tables)
    if (in_tables && candidates.include(table)) look_at(id);
  for (const auto& [id, table] : schema().tables)
    if (in_tables && stored_.find_type(object) != nullptr && id >= temporary_ids && !table.sql.empty()) look_at(id);
  for (const auto& [id, view] : stored_.objects())
    if (is_type || candidates.include(view)) look_at(id);
  const bool has_unnamed_rows =
      !is_type && stored_.find_routine(object) == nullptr && is_row_type_in_use(stored_, object, candidates);
  std::set<uint64_t> attached;  // messages list triggers and policies in order of creation
  for (const auto& [id, trigger] : stored_.triggers)
    if (is_type || candidates.include(trigger)) attached.insert(id);
  for (const auto& [id, policy] : stored_.policies)
    if (is_type || has_unnamed_rows || candidates.include(policy, stored_.relation_name(policy.table))) attached.insert(id);
  for (const uint64_t id : attached) look_at(id);
  return out;
}

Dependent Dependencies::bound(Dependent part, const std::string& text, const WriteParts& write, std::string_view sql) const {
  const std::vector<std::string> callees = callees_in(sql);
  Reading reading = reading_;
  reading.text = text;
  if (part.kind == Part::check || part.kind == Part::default_value)
    reading.callees = &callees;  // the others may have a copy of a body
  const auto calls_the_same = [&](const SqlResult<sql::BoundText>& one) {
    return one && std::ranges::all_of(callees, [&](const std::string& callee) {
             return reading.callees == nullptr || is_named(callees_of(*one, reading.schema), callee);
           });
  };
  auto found = bound_text(reading, write, sql);
  if (!sql.empty() && !calls_the_same(found)) {  // earlier releases kept names as a search path had found them
    reading.path.emplace();
    for (const std::string& name : callees) reading.path->emplace_back(place_of(schema(), name).schema);
    reading.path->emplace_back(place_of(schema(), part.owner).schema);
    found = bound_text(reading, write, sql);
  }
  const bool lacks_label = !found && found.error().error.cause == Cause::no_such_label;
  if (lacks_label || (!found && part.kind == Part::policy)) part.damage = found.error().error.message;
  if (found && part.kind != Part::routine) add_sequences(*found, schema());
  if (calls_the_same(found)) part.text = *std::move(found);
  else
    part.form = Dependent::Form::unbound,
    part.text.references = suggested_references(sql.empty() ? text : sql, part.owner, schema());
  part.is_stored_so = part.text.source == text;
  return part;
}

std::vector<Dependent> Dependencies::read(const sql::Table& table) const {
  std::vector<Dependent> out;
  add_column_types(table, schema(), out);
  if (table.id >= temporary_ids) return out;
  add_foreign_keys(table, stored_, out);
  add_key_collations(table, stored_, out);
  for (const TableExpression& expression : expressions_of(table)) out.push_back(read(expression, table));
  return out;
}

Dependent Dependencies::read(const TableExpression& expression, const sql::Table& table) const {
  const auto source = expression.source(table);
  const bool of_column = expression.kind == Part::default_value || expression.kind == Part::generated;
  Dependent out = bound({expression.kind, table.name, table.name, expression.name, expression.number,
                         source ? Dependent::Form::source : Dependent::Form::sql},
                        fmt::format("{}{}", expression_head, source.value_or(std::string{expression.sql})),
                        over_row(table, of_column ? table.find_column(expression.name) : nullptr), expression.sql);
  if (out.form == Dependent::Form::source) add_ordered_labels(expression.sql, schema(), out.text.references);
  return out;
}

std::vector<Dependent> Dependencies::read(const sql::SchemaObject& view) const {
  std::vector<Dependent> out;
  switch (view.kind()) {
    case sql::ObjectKind::view:
    case sql::ObjectKind::materialized_query: out.push_back(read_query(view)); break;
    case sql::ObjectKind::routine:
      if (Routine::of(view)) out.push_back(read_routine(view));
      break;
    case sql::ObjectKind::domain: {
      const std::string text = fmt::format("{}{}", domain_head, Domain::of(view)->definition);
      out.push_back(bound({Part::domain, view.name, view.name}, text, typed_parts(text)));
      break;
    }
    case sql::ObjectKind::composite:
      for (const Composite type = Composite::of(view).value(); const Composite::Attribute& attribute : type.attributes) {
        const std::string text = fmt::format("{}{}", type_head, attribute.type);
        out.push_back(bound({Part::attribute, view.name, view.name, attribute.name}, text, typed_parts(text)));
      }
      break;
    case sql::ObjectKind::partition:
      if (const sql::Table* const table = schema().find_table(view.name))
        for (const Partition own = Partition::of(view).value(); const TableExpression& one : expressions_of(*table))
          if (one.kind == Part::default_value && own.defaults.contains(one.name)) out.push_back(read(one, *table));
      break;
    default: break;  // it uses nothing
  }
  return out;
}

Dependent Dependencies::read_query(const sql::View& view) const {
  const std::string_view table = materialized_by(view);
  Dependent out{Part::view, view.name, table.empty() ? view.name : std::string{table}};
  sql::ViewText text = as_view(view);
  if (text.is_bound()) {
    out.text = std::move(text.query);
  } else if (auto adopted = adopted_view(text, reading_)) {
    out.text = std::move(adopted->query);
    out.is_stored_so = out.text.source == text.query.source;
    if (text.query.source.empty() || lists_all_columns(text.query.source)) out.form = Dependent::Form::open;
  } else {
    out.form = Dependent::Form::unbound;
    if (!text.query.source.empty()) out.damage = "its source no longer means what it runs";
    const auto read =
        reading_.describe ? reading_.describe("SELECT * FROM " + sql::quote_name(view.name)) : std::vector<sql::ColumnInfo>{};
    if (read || is_named({"42501", "0A000"}, read.error().sqlstate))  // one that is broken needs nothing
      out.text.references = suggested_references(view.sql, "", schema());
  }
  add_sequences(out.text, schema());
  return out;
}

Dependent Dependencies::read_routine(const sql::SchemaObject& view) const {
  const Routine routine = Routine::of(view).value();
  Dependent out = bound({Part::routine, view.name, view.name}, routine.definition, typed_parts(routine.definition));
  out.text.references.push_back(object_at(view.name, {CommandLayout::of(SourceText{out.text.source}).object.begin}));
  if (routine.aggregate) add_aggregate_parts(routine, schema(), out.text);
  return out;
}

std::vector<Dependent> Dependencies::read(const sql::Trigger& trigger) const {
  if (trigger_command(trigger)) return {read_trigger(trigger)};
  return read_rule(trigger, reading_);
}

std::vector<Dependent> Dependencies::read(const sql::Policy& policy) const {
  std::vector<Dependent> out;
  const sql::Table* const table = schema().find_table(stored_.relation_name(policy.table));
  for (size_t number = 0; number < 2 && table != nullptr; ++number) {
    const std::string& expression = number == 0 ? policy.visible : policy.check;
    if (expression.empty()) continue;
    out.push_back(bound({Part::policy, policy.trigger, table->name, policy.name, number},
                        fmt::format("{}{}", expression_head, expression), over_row(*table, nullptr)));
  }
  return out;
}

Dependent Dependencies::read_trigger(const sql::Trigger& trigger) const {
  const TriggerCommand command = trigger_command(trigger).value();
  const std::string& partition = descriptor_of(trigger).marks.partition;
  const std::string& relation = partition.empty() ? trigger.table : partition;
  const sql::Table* const table = schema().find_table(relation);
  const auto write = [&](const Node& root, const queries::Context& context) {
    if (root["whenClause"] && table != nullptr)
      queries::bind_part(root["whenClause"], part_size_max, context,
                         {{bound_row(*table, "new", context), bound_row(*table, "old", context)}});
    return std::string{};
  };
  Dependent out =
      bound({Part::trigger, trigger.name, relation, command.name}, present_definition(command, relation, stored_), write);
  const TriggerLayout names = TriggerLayout::of(SourceText{out.text.source});
  std::vector<sql::Reference>& references = out.text.references;
  references.push_back(object_at(relation, {names.table.begin}));
  references.push_back(object_at(command.function + "()", {names.function.begin}));
  for (const PlacedName& one : names.columns) references.push_back({Use::column, relation, one.name, one.name, {one.begin}});
  return out;
}

}  // namespace ddb::pg::depend
