#include "sql/schema_text/old_definitions.hpp"

#include <algorithm>
#include <set>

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

/// The tables and views that the SQL names, and with `columns` those of their columns, in lower case.
static std::set<std::string> objects_in(std::string_view sql, const Schema& schema, bool columns) {
  const ParsedStatement s = parse_statement(sql);
  std::set<std::string> names, out;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_identifier(i) && !s.symbol(i + 1, ".")) names.insert(to_lower(s.name(i)));
  for (const std::string& name : names) {
    const Table* const table = schema.find_table(name);
    if (table != nullptr || schema.find_object(name) != nullptr) out.insert(name);
    for (size_t i = 0; columns && table != nullptr && i < table->columns.size(); ++i)
      if (std::string column = to_lower(table->columns[i].name); names.contains(column)) out.insert(std::move(column));
  }
  return out;
}

/// Its tokens in lower case, without an AS that repeats the name of a column.
static std::vector<std::string> telling_words(std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  std::vector<std::string> out;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.is(i, "AS") && s.symbol(i - 2, ".") && s.at(i - 1) == s.at(i + 1)) ++i;
    else out.push_back(s.is_identifier(i) ? to_lower(s.name(i)) : std::string{s.at(i)});
  }
  return out;
}

/// Other releases wrote other SQL for the source.
/// But SQLite puts new names into the SQL alone: then that names an object which the source does not, or the same ones in other places.
bool still_means(const ViewText& view, const std::string& again, const Schema& schema, bool has_stars) {
  const std::vector<std::string> was = telling_words(view.sql), is = telling_words(again);
  if (was == is || view.query.source.empty()) return was == is;
  const std::set<std::string> named = objects_in(again, schema, !has_stars);
  const auto is_alike = [&](const std::string& a, const std::string& b) {
    return a == b || (named.contains(a) && named.contains(b));
  };
  return std::ranges::includes(named, objects_in(view.sql, schema, !has_stars)) && !std::ranges::equal(was, is, is_alike);
}

}  // namespace ddb::sql
