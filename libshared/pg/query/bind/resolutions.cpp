#include "pg/query/bind/resolutions.hpp"

#include <algorithm>

#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

Resolutions::ColumnId column_id(const Value& value) {
  return value.op == Op::column ? Resolutions::ColumnId{value.source, value.name} : Resolutions::ColumnId{};
}

/// The name by which `user` can tell this column of `owner` from all others; empty: there is none.
std::string qualifier_for(const Column& column, const Scope& owner, Scope& user) {
  const auto is_it = [&](const Column& other) { return other.name == column.name && same(other.value, column.value); };
  for (const Source& source : owner.sources)
    if (!source.name.empty() && std::ranges::any_of(source.columns, is_it) && user.source(source.name).second == &source)
      return source.name;
  return {};
}

}  // namespace

void Resolutions::add_relation(const Node* node, const std::string& name, const Source& source) {
  if (node != nullptr) relations[node] = {name, source.columns};
  for (const Column& column : source.columns)
    if (column.value.op == Op::column) origins[column_id(column.value)] = {node, name, column.name};
}

void Resolutions::add_column(const Node& reference, Scope& scope) {
  const Node& names = reference["fields"];
  const std::string_view name = names.back().text(), table = names.size() > 1 ? names.at(names.size() - 2).text() : "";
  for (const Scope* owner = &scope; table.empty() && owner != nullptr; owner = owner->outer) {
    if (const Column* const found =
            find_column(std::span{owner->sources}.subspan(owner->first_visible), name, reference.offset())) {
      columns[&reference] = {column_id(found->value), qualifier_for(*found, *owner, scope)};
      return;
    }
  }
  const Source* const source = scope.source(table.empty() ? name : table).second;
  if (source == nullptr || source->columns.empty()) return;
  if (table.empty() || names.back().is("A_Star"))
    columns[&reference] = {column_id(source->columns.front().value), source->name, true};
  else if (const Column* const found = find_column({source, 1}, name, reference.offset(), true))
    columns[&reference] = {column_id(found->value), source->name};
}

void Resolutions::add_merged(const Value& column) { merged.insert(column_id(column)); }

}  // namespace ddb::pg::queries
