#include "sql/schema_text/old_definitions.hpp"

#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

std::string_view without_twin_mark(std::string_view name) {
  for (const std::string_view mark : twin_marks)
    if (name.starts_with(mark)) return name.substr(mark.size());
  return name;
}

bool leaves_out(const SchemaObject& space, std::string_view stored) {
  const auto mark = mark_text(space.sql, names_outside_begin);
  if (!mark) return false;
  const std::string list = unescaped_from_mark(*mark);
  const ParsedStatement names = parse_statement(list);
  for (size_t i = 0; i < names.tokens.size(); ++i) {
    const std::string name = names.name(i);
    if (!same_name(stored.substr(0, name.size()), name)) continue;
    if (stored.size() == name.size() || std::string_view{"_$("}.contains(stored[name.size()])) return true;
  }
  return false;
}

bool is_unmarked_unique(const Index& index) {
  return index.unique && !index.has_expressions() && descriptor_of(index).uniqueness.role == Uniqueness::Role::unstated;
}

}  // namespace

ObjectKind implied_kind(std::string_view create, const ViewText& view) {
  using Kind = ObjectKind;
  static constexpr std::pair<std::string_view, ObjectKind> by_first_column[]{
      {"enum_label", Kind::enumeration},   {"attribute_name", Kind::composite}, {"range_subtype", Kind::range},
      {"domain_definition", Kind::domain}, {"function_text", Kind::routine},    {"version", Kind::extension}};
  if (view.name.ends_with(materialized_query_suffix)) return Kind::materialized_query;
  if (!view.query.source.empty()) return Kind::view;
  if (view.name.ends_with('.')) return Kind::schema;
  if (view.columns.empty()) return has_mark(create, partition_condition_mark) ? Kind::partition : Kind::module_table;
  for (const auto& [column, kind] : by_first_column)  // as releases have spelled it
    if (view.columns.front() == column && create.contains(quote_name(view.name) + " (" + std::string{column})) return kind;
  return Kind::view;
}

ObjectKind implied_kind(const Table& table, const Index& index) {
  if (!is_unmarked_unique(index)) return ObjectKind::index;
  std::string usual = table.name;
  for (const KeyColumn& key : index.columns)
    if (const Column* const column = table.column(key.column)) usual += "_" + column->name;
  return same_name(index.name, usual + "_key") ? ObjectKind::constraint : ObjectKind::index;
}

ObjectIdentity implied_identity(const Trigger& trigger) {
  constexpr std::string_view rule = "rule ";
  const TriggerDescriptor& declared = descriptor_of(trigger);
  if (!declared.note.empty()) return {ObjectKind::policy, "", declared.note.size() > 1 ? declared.note[1] : trigger.name};
  size_t on = trigger.name.rfind(" on " + trigger.table);        // "audit on item, insert", "rule keep on item"
  if (on == std::string::npos) on = trigger.name.rfind(" on ");  // SQLite has renamed the table
  if (declared.function) return {ObjectKind::trigger, "", trigger.name.substr(0, on)};
  if (on == std::string::npos || !trigger.name.starts_with(rule)) return {ObjectKind::trigger, "", trigger.name};
  return {ObjectKind::rule, "", trigger.name.substr(rule.size(), on - rule.size())};
}

bool may_imply_constraint(std::string_view name) { return to_lower(name).ends_with("_key"); }

bool may_be_old_constraint(const Table& table, const Index& index) {
  return table.id < temporary_ids && !descriptor_of(table).is_typed && is_unmarked_unique(index);
}

std::string_view implied_schema(std::string_view stored) {
  const size_t dot = stored.find('.');
  return dot == stored.npos || without_twin_mark(stored) != stored ? std::string_view{} : stored.substr(0, dot);
}

ObjectPlace implied_place(const Schema& schema, std::string_view stored) {
  if (stored.starts_with(temporary_prefix)) return {temporary_schema, stored.substr(temporary_prefix.size())};
  const std::string_view prefix = implied_schema(stored);
  if (!prefix.empty() && prefix.size() + 1 == stored.size()) return {"", prefix};
  const SchemaObject* const space = prefix.empty() ? nullptr : schema.find_namespace(prefix);
  if (space == nullptr || leaves_out(*space, stored)) return {"public", without_twin_mark(stored)};
  return {space->identity.name, without_twin_mark(stored.substr(prefix.size() + 1))};
}

std::string_view name_within(const Table& table, std::string_view stored) {
  const std::string_view prefix = implied_schema(stored);
  const bool is_of_table = !prefix.empty() && table.identity.schema != "public" && same_name(prefix, implied_schema(table.name));
  return without_twin_mark(is_of_table ? stored.substr(prefix.size() + 1) : stored);
}

std::string_view without_arguments(std::string_view stored) {
  int depth = 0;
  for (size_t at = stored.size(); at-- > 0;) {
    if (stored[at] == ')') ++depth;
    if (stored[at] == '(' && --depth == 0) return stored.substr(0, at);
  }
  return stored;
}

std::string with_names_outside(std::string_view create, const std::vector<std::string>& names) {
  constexpr size_t own_name = 2;  // CREATE VIEW name
  std::string list;
  for (const std::string& name : names) list += (list.empty() ? "" : " ") + quote_name(name);
  return with_mark_behind(parse_statement(create), own_name, names_outside_begin, list);
}

bool misleads_earlier_releases(const SchemaObject& object) {
  if (object.kind() == ObjectKind::schema) return has_mark(object.sql, names_outside_begin);
  return object.name.ends_with('.') ||
         (object.name.ends_with(materialized_query_suffix) && object.kind() != ObjectKind::materialized_query);
}

}  // namespace ddb::sql
