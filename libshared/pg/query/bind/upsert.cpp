#include "pg/query/bind/upsert.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

Upsert upsert_by(const sql::Table& table, const sql::Index& index) {
  Upsert out{.keys = key_values(table, index.columns)};
  if (!index.where.empty()) out.index_where = stored_expression(index.where);
  return out;
}

Upsert upsert_by_constraint(const sql::Table& table, std::string_view name, size_t offset, bool strict) {
  const auto is_it = [&](const std::string& stored) { return sql::same_name(sql::name_within(table, stored), name); };
  for (const sql::Index& index : table.indexes) {
    if (strict && index.identity.kind != sql::ObjectKind::constraint) continue;
    if (sql::same_name(index.identity.name, name) || is_it(index.name)) return upsert_by(table, index);
  }
  if (is_it(table.name + "_pkey") || is_it(table.primary_key_index_name) || is_it(descriptor_of(table).primary_key().name))
    return {.keys = key_values(table, table.declared_key())};
  stop("42704", fmt::format("constraint \"{}\" for table \"{}\" does not exist", name, table.name), offset);
}

/// Stored expressions are in SQLite's words and are not compared, so only one index with expressions may come into question.
Upsert upsert_by_keys(const sql::Table& table, const Node& target, const Scope& scope) {
  Upsert by_names;
  std::vector<uint32_t> columns;
  for (const Node& part : target["indexElems"]) {
    const sql::Column* const column = part["name"] ? &changed_column(table, part, scope) : nullptr;
    columns.push_back(column != nullptr ? column->id : sql::expression_column);
    if (column != nullptr) by_names.keys.push_back(column_value({}, column->name));
  }
  target.skip();
  const bool has_expression = by_names.keys.size() < columns.size(), partial = bool{target["whereClause"]};
  std::vector<const sql::Index*> candidates;
  for (const sql::Index& index : table.indexes) {
    if (!index.unique || (!partial && !index.where.empty())) continue;
    std::vector<uint32_t> keys;
    for (const sql::KeyColumn& key : declared_keys(table, index)) keys.push_back(key.column);
    if (!has_expression && has_equal_nulls(index) && std::ranges::is_permutation(keys, columns)) return upsert_by(table, index);
    if (index.where.empty() != partial && keys == columns) candidates.push_back(&index);
  }
  if (!has_expression && (!partial || candidates.empty())) return by_names;
  if (candidates.size() != 1)
    stop("42P10", "there is no single unique index that matches the ON CONFLICT specification", target.offset());
  return upsert_by(table, *candidates.front());
}

}  // namespace

Upsert bind_upsert(Binder& binder, const Node& clause, const sql::Table& table, Scope& scope) {
  const Node& target = clause["infer"];
  if (scope.sources.front().is_view && (target || clause["targetList"]))
    unsupported("this ON CONFLICT of a view", clause.offset(), "insert into its table");
  Upsert out = !target             ? Upsert{}
               : target["conname"] ? upsert_by_constraint(table, target["conname"].text(), target.offset(), binder.context.strict)
                                   : upsert_by_keys(table, target, scope);
  if (clause["action"].text() == "ONCONFLICT_NOTHING") return out;
  Source& excluded = scope.sources.emplace_back(source_of(table, excluded_source));
  // PostgreSQL finds a name without a table ambiguous; to SQLite it is the stored row's.
  excluded.name = excluded_source, excluded.joined = true;
  out.assignments = bind_assignments(binder, clause["targetList"], table, scope);
  if (const Node& where = clause["whereClause"]) out.where = bind_condition(binder, where, scope);
  scope.sources.pop_back();
  return out;
}

}  // namespace ddb::pg::queries
