#include "sql/catalog/index_ref.hpp"

#include <algorithm>

namespace ddb::sql {

const Index* find_index(const Schema& schema, IndexRef ref) {
  const auto at = schema.tables.find(ref.table);
  const Index* const found = at == schema.tables.end() ? nullptr : at->second.index(ref.index);
  if (found != nullptr || schema.open.empty()) return found;
  const auto& next = schema.open.front().next.tables;
  const auto table = std::ranges::find(next, ref.table, &Table::id);
  return table == next.end() ? nullptr : table->index(ref.index);
}

}  // namespace ddb::sql
