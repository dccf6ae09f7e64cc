#include "sql/read/sort_keys.hpp"

#include <algorithm>

#include "sql/condition/index_expressions.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

Bytes SortKey::of(const codec::ValueView& value) const {
  if (nulls_high && codec::is_null(value)) return "\xfe";  // above the first byte of every ascending key part
  Bytes key;
  codec::append_key_part(key, value, {.collation = collation});
  return key;
}

std::string SortKey::name() const { return quote_name(hidden_name((nulls_high ? "$high" : "$low") + std::to_string(position))); }

SortKeys::SortKeys(const Table& table) {
  const size_t first_expression = table.columns.size() + 2;
  first_ = first_expression + index_expressions(table).size();
  for (const KeyPath& path : key_paths(table)) {
    for (const KeyColumn& part : path.parts) {
      const Column* const column = table.column(part.column);
      if ((column == nullptr && !is_expression_id(part.column)) || find(part.column, false)) continue;
      if (first_ + keys_.size() + 2 > columns_max) return;
      const size_t position = column != nullptr ? table.position(part.column) : first_expression + expression_id(0) - part.column;
      for (const bool high : {false, true})
        keys_.push_back({part.column, position, column != nullptr ? column->collation : Collation::binary, high});
    }
  }
}

std::optional<SortKey> SortKeys::find(uint32_t column, bool nulls_high) const {
  const auto found =
      std::ranges::find_if(keys_, [&](const SortKey& key) { return key.column == column && key.nulls_high == nulls_high; });
  return found == keys_.end() ? std::nullopt : std::optional{*found};
}

bool may_be_null(const Table& table, uint32_t column) {
  if (column == rowid_column || column == table.rowid_alias) return false;
  if (!table.has_rowid() && std::ranges::count(table.primary_key, column, &KeyColumn::column) > 0) return false;
  const Column* const declared = table.column(column);
  return declared == nullptr || !declared->not_null;
}

}  // namespace ddb::sql
