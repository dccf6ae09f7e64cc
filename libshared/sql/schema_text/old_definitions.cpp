#include "sql/schema_text/old_definitions.hpp"

#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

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

bool misleads_earlier_releases(const SchemaObject& object) {
  if (object.kind() == ObjectKind::schema) return has_mark(object.sql, names_outside_begin);
  return object.name.ends_with('.') ||
         (object.name.ends_with(materialized_query_suffix) && object.kind() != ObjectKind::materialized_query);
}

}  // namespace ddb::sql
