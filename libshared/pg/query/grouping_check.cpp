#include "pg/query/grouping_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/refusal.hpp"
#include "pg/query/scope.hpp"

namespace ddb::pg::queries {

void GroupingCheck::note_key(const Node* node, const std::string& sql) {
  keys_.insert(sql);
  if (const auto column = columns_.find(node); column != columns_.end()) keys_.insert(column->second);
  else if (node != nullptr) key_nodes_.push_back(node);
}

void GroupingCheck::note_expression(const Node& node, const std::string& sql) {
  if (keys_.contains(sql)) covered_.insert(&node);
}

void GroupingCheck::check(const Node& select, std::span<const Source> sources, const sql::Schema& schema, const IsSame& is_same) {
  for (const Source& source : sources) {
    const sql::Table* const table = schema.tables.contains(source.table) ? &schema.tables.at(source.table) : nullptr;
    const auto is_grouped = [&](const sql::KeyColumn& key) {
      return keys_.contains(source.columns.at(table->position(key.column)).sql);
    };
    if (table != nullptr && !table->primary_key.empty() && std::ranges::all_of(table->primary_key, is_grouped)) continue;
    if (source.name.empty() || source.table == system_table)
      continue;  // a join repeats its sides; the keys of catalogs are not known
    for (const Column& column : source.columns)
      if (!keys_.contains(column.sql)) ungrouped_.emplace(column.sql, source.name + "." + column.name);
  }
  for (const char* const clause : {"targetList", "havingClause", "sortClause", "distinctClause", "windowClause"})
    visit(select.peek(clause), &is_same);
}

/// `is_same`: nullptr within a subquery, whose expressions are never keys of this query.
void GroupingCheck::visit(const Node& node, const IsSame* is_same) const {
  if (covered_.contains(&node)) return;
  for (auto [column, end] = columns_.equal_range(&node); column != end; ++column)
    if (const auto name = ungrouped_.find(column->second); name != ungrouped_.end())
      stop("42803",
           fmt::format("column \"{}\" must appear in the GROUP BY clause or be used in an aggregate function", name->second),
           node.offset());
  const auto is_key = [&](const Node* key) { return (*is_same)(node, *key); };
  if (node.is("ColumnRef") || (is_same != nullptr && std::ranges::any_of(key_nodes_, is_key))) return;
  for (const Node& child : node) visit(child, child.member() == "subselect" ? nullptr : is_same);
}

}  // namespace ddb::pg::queries
