#include "sql/read/sort_keys.hpp"

#include <algorithm>

#include "sql/condition/index_expressions.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

Bytes SortKey::of(const codec::ValueView& value) const {
  if (nulls_high && codec::is_null(value)) return "\xfe";  // above the first byte of every ascending key part
  Bytes key;
  codec::append_key_part(key, value, order);
  return key;
}

std::string SortKey::name() const {
  const std::string suffix = language == 0 ? "" : "_" + std::to_string(language);
  return quote_name(hidden_name((nulls_high ? "$high" : "$low") + std::to_string(position) + suffix));
}

SortKeys::SortKeys(const Table& table) {
  const size_t first_expression = table.columns.size() + 2;
  first_ = first_expression + index_expressions(table).size();
  for (const KeyPath& path : key_paths(table)) {
    for (const KeyColumn& part : path.parts) {
      const Column* const column = table.column(part.column);
      if (column == nullptr && !is_expression_id(part.column)) continue;
      const size_t position = column != nullptr ? table.position(part.column) : first_expression + expression_id(0) - part.column;
      const auto add = [&](codec::KeyOrder order, size_t language) {
        if (find(part.column, false, order.of_type) || first_ + keys_.size() + 2 > columns_max) return;
        for (const bool high : {false, true}) keys_.push_back({part.column, position, order, high, language});
      };
      add({column != nullptr ? column->collation : Collation::binary}, 0);
      if (LanguageName::parse(part.type_order)) add({part.collation, false, part.order().of_type}, keys_.size());
    }
  }
}

std::optional<SortKey> SortKeys::find(uint32_t column, bool nulls_high, const codec::TextOrder* language) const {
  const auto found = std::ranges::find_if(keys_, [&](const SortKey& key) {
    return key.column == column && key.nulls_high == nulls_high && key.order.of_type == language;
  });
  return found == keys_.end() ? std::nullopt : std::optional{*found};
}

bool may_be_null(const Table& table, uint32_t column) {
  if (column == rowid_column || column == table.rowid_alias) return false;
  if (!table.has_rowid() && std::ranges::count(table.primary_key, column, &KeyColumn::column) > 0) return false;
  const Column* const declared = table.column(column);
  return declared == nullptr || !declared->not_null;
}

}  // namespace ddb::sql
