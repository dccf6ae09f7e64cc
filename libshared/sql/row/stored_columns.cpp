#include "sql/row/stored_columns.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

Result<void> StoredColumns::open(BytesView key, BytesView value) {
  key_ = key;
  key_values_.clear();
  return cells_.open(value);
}

Result<ValueView> StoredColumns::value(uint32_t column) {
  const bool is_rowid = column == rowid_column || column == table_.rowid_alias;
  if (is_rowid && table_.clustering == Clustering::rowid) return key_value(table_.key_columns().back().column);
  if (column >= cells_.cells()) {
    const Column* const declared = table_.column(column);
    if (declared == nullptr || declared->missing.empty()) return ValueView{};
    if (auto opened = missing_.open(declared->missing); !opened) return std::unexpected(opened.error());
    return missing_.cell(0);
  }
  auto cell = cells_.cell(column);
  if (!cell || is_rowid || !codec::is_null(*cell)) return cell;
  return key_value(column);
}

/// NULL: the key has no such column.
Result<ValueView> StoredColumns::key_value(uint32_t column) {
  const std::vector<KeyColumn>& columns = table_.key_columns();
  const auto found = std::ranges::find(columns, column, &KeyColumn::column);
  if (found == columns.end()) return ValueView{};
  if (key_values_.empty()) {
    uint64_t ids[2];
    if (auto taken = codec::take_key_prefix(key_, ids[0], ids[1]); !taken) return std::unexpected(taken.error());
    for (const KeyColumn& part : columns) {
      auto value = take_key_value(key_, part, affinity_of(table_, part));
      if (!value) return std::unexpected(value.error());
      key_values_.push_back(std::move(*value));
    }
  }
  return to_view(key_values_[static_cast<size_t>(found - columns.begin())]);
}

}  // namespace ddb::sql
