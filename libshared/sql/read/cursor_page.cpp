#include "sql/read/cursor_page.hpp"

#include "sql/read/row_selection.hpp"

namespace ddb::sql {

void CursorPage::renew() {
  if (page_.use_count() > 1) {
    page_ = std::make_shared<ReadPage>();
  } else {
    page_->clear();
  }
  position_ = begin_ = 0;
  end_ = SIZE_MAX;
}

bool CursorPage::is_planned(size_t position) const {
  return position < table().columns.size() &&
         std::ranges::find(*plan_->columns, table().columns[position].id) != plan_->columns->end();
}

const Value* CursorPage::value_of(const EntryReader& entry, uint32_t id) const {
  const auto find = [&](const std::vector<KeyColumn>& columns, const std::vector<Value>& values) -> const Value* {
    const auto found = std::ranges::find(columns, id, &KeyColumn::column);
    return found == columns.end() ? nullptr : &values[static_cast<size_t>(found - columns.begin())];
  };
  if (const Value* value = find(index_->columns, entry.index_values)) return value;
  return find(table().key_columns(), entry.key_values);
}

std::vector<std::optional<Value>> CursorPage::peek(size_t i, const std::vector<uint32_t>& columns) const {
  std::vector<std::optional<Value>> values(columns.size());
  if (!has_row(i)) {
    auto entry = entry_at(i);
    if (!entry) return values;
    for (size_t c = 0; c < columns.size(); ++c)
      if (const Value* value = value_of(*entry, columns[c])) values[c] = *value;
    return values;
  }
  const auto given = [&](uint32_t id) {
    return !page_->some_columns || std::ranges::find(*plan_->columns, id) != plan_->columns->end();
  };
  if (std::ranges::all_of(columns, [&](uint32_t id) { return is_stored(table(), id); })) {
    if (!table_.stored.open(row_key_at(i), row_value_at(i))) return values;
    for (size_t c = 0; c < columns.size(); ++c) {
      if (columns[c] != rowid_column && !given(columns[c])) continue;
      if (const auto value = table_.stored.value(columns[c])) values[c] = to_owned(*value);
    }
    return values;
  }
  const auto row = table_.decoder.decode(row_key_at(i), row_value_at(i));
  if (!row) return values;
  for (size_t c = 0; c < columns.size(); ++c)
    if (columns[c] == rowid_column || given(columns[c]))
      values[c] = columns[c] == rowid_column ? Value{row->rowid} : row->values[table().position(columns[c])];
  return values;
}

}  // namespace ddb::sql
