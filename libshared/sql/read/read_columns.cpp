// What a read cursor's row holds, column by column: from the row, from its key, or from an index entry alone.
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/condition/index_expressions.hpp"
#include "sql/read/read_cursor.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/row_expressions.hpp"

namespace ddb::sql {

bool ReadCursor::read_cell(size_t position, ValueView& value) {
  if (adds_up_ || position >= table().columns.size() || !has_row(position_)) return false;
  const uint32_t id = table().columns[position].id;
  if (id == table().rowid_alias || (page_->some_columns && lacks_columns(position))) return false;
  ReadPage::Decoded& row = page_->decode(position_);
  row.open = row.open || (!whole_ && row.cells.open(row_value_at(position_)));
  if (!row.open || !row.cells.read(id, value)) return false;
  if (!codec::is_null(value)) return true;
  const auto& key = table().key_columns();
  const auto part = static_cast<size_t>(std::ranges::find(key, id, &KeyColumn::column) - key.begin());
  if (part == key.size() || id >= row.cells.cells() || table().columns[position].unsure) return false;
  if (row.key_values.empty() && !key_column(id)) return row.key_values.clear(), false;
  value = to_view(row.key_values[part]);
  return true;
}

Result<ValueView> ReadCursor::column(size_t position) {
  DDB_ASSERT(!at_end());
  if (adds_up_) return ValueView{};
  const auto& columns = table().columns;
  const bool key_wanted = position == columns.size();
  const bool row_wanted = position >= columns.size() + 1;
  if (!has_row(position_)) {
    if (!row_wanted) {
      if (auto done = open_entry(); !done) return std::unexpected(done.error());
      if (key_wanted) {
        scratch_ = row_prefix(table()) + entry_->row_parts;
        return codec::BlobView{scratch_};
      }
      if (const Value* value = value_of(*entry_, columns[position].id)) return to_view(*value);
    }
    if (auto done = load_rows(); !done) return std::unexpected(done.error());
  }
  if (key_wanted) return codec::BlobView{row_key_at(position_)};
  if (page_->some_columns && !whole_ && lacks_columns(position)) {
    if (auto done = load_columns(); !done) return std::unexpected(done.error());
  }
  if (position > columns.size() + 1) return index_expression(position - columns.size() - 2);
  if (row_wanted) return codec::BlobView{row_value_at(position_)};
  return row_column(columns[position], position);
}

/// SQLite has not said that it would want this one.
bool ReadCursor::lacks_columns(size_t position) const {
  return position >= table().columns.size() || std::ranges::find(*plan_->columns, table().columns[position].id) == plan_->columns->end();
}

Result<void> ReadCursor::open_entry() {
  if (entry_) return {};
  auto entry = EntryReader::open(table(), *index_, at(position_).key, at(position_).value);
  if (!entry) return std::unexpected(entry.error());
  entry_ = std::move(*entry);
  return {};
}

/// What the entry tells of a column; nullptr: nothing.
const Value* ReadCursor::value_of(const EntryReader& entry, uint32_t id) const {
  const auto find = [&](const std::vector<KeyColumn>& columns, const std::vector<Value>& values) -> const Value* {
    const auto found = std::ranges::find(columns, id, &KeyColumn::column);
    return found == columns.end() ? nullptr : &values[static_cast<size_t>(found - columns.begin())];
  };
  if (const Value* value = find(index_->columns, entry.index_values)) return value;
  return find(table().key_columns(), entry.key_values);
}

/// Of the current row.
Result<codec::RowReader*> ReadCursor::cells() {
  if (whole_) return &whole_row_;
  ReadPage::Decoded& row = page_->decode(position_);
  if (!row.open && !row.cells.open(row_value_at(position_))) return fail(Code::bad_data, "a row of table " + table().name + " is damaged");
  row.open = true;
  return &row.cells;
}

Result<ValueView> ReadCursor::row_column(const Column& column, size_t position) {
  if (column.id == table().rowid_alias) return key_column(column.id);
  const auto row = cells();
  if (!row) return std::unexpected(row.error());
  if (column.id >= (*row)->cells()) {
    if (column.generated != Generated::no) return computed_column(position);
    return to_view(table_.missing[position]);
  }
  auto cell = (*row)->cell(column.id);
  if (!cell) return fail(Code::bad_data, "a row of table " + table().name + " is damaged");
  if (!codec::is_null(*cell)) return cell;
  if (column.unsure) return computed_column(position);
  const bool in_key = std::ranges::find(table().key_columns(), column.id, &KeyColumn::column) != table().key_columns().end();
  return in_key ? key_column(column.id) : cell;
}

Result<ValueView> ReadCursor::key_column(uint32_t id) {
  const auto& columns = table().key_columns();
  std::vector<Value>& values = page_->decode(position_).key_values;
  if (values.empty()) {
    BytesView key = row_key_at(position_);
    uint64_t ids[2];
    if (auto done = codec::take_key_prefix(key, ids[0], ids[1]); !done) return std::unexpected(done.error());
    for (const auto& column : columns) {
      auto value = take_key_value(key, column, affinity_of(table(), column));
      if (!value) return std::unexpected(value.error());
      values.push_back(std::move(*value));
    }
  }
  const auto found = std::ranges::find(columns, id, &KeyColumn::column);
  DDB_ASSERT(found != columns.end());
  return to_view(values[static_cast<size_t>(found - columns.begin())]);
}

/// Where SQLite does not take xBestIndex's word for the condition.
Result<ValueView> ReadCursor::index_expression(size_t number) {
  if (expressions_.empty()) {
    if (table_.expressions == nullptr) {
      std::vector<std::string> texts;
      for (auto& one : index_expressions(table())) texts.push_back(std::move(one.text));
      auto opened = RowExpressions::open(table(), std::move(texts));
      if (!opened) return std::unexpected(opened.error());
      table_.expressions = *std::move(opened);
    }
    const auto row = table_.decoder.decode(row_key_at(position_), row_value_at(position_));
    if (!row) return std::unexpected(row.error());
    const auto values = views(*row);
    auto computed = table_.expressions->evaluate(RowView{row->rowid, values});
    if (!computed) return std::unexpected(computed.error());
    expressions_ = *std::move(computed);
  }
  return to_view(expressions_[number]);
}

/// A generated column that the row is older than.
Result<ValueView> ReadCursor::computed_column(size_t position) {
  if (computed_.empty()) {
    auto row = table_.decoder.decode(row_key_at(position_), row_value_at(position_));
    if (!row) return std::unexpected(row.error());
    computed_ = std::move(row->values);
  }
  return to_view(computed_[position]);
}

Result<int64_t> ReadCursor::rowid() {
  if (adds_up_) return 0;
  Result<ValueView> value;
  if (table().clustering == Clustering::rowid) {
    const uint32_t id = table().key_columns().back().column;
    if (has_row(position_)) {
      value = key_column(id);
    } else {
      if (auto done = open_entry(); !done) return std::unexpected(done.error());
      value = to_view(*value_of(*entry_, id));
    }
  } else {
    if (!has_row(position_))
      if (auto done = load_rows(); !done) return std::unexpected(done.error());
    const auto row = cells();
    if (!row) return std::unexpected(row.error());
    value = (*row)->cell(rowid_column);
  }
  if (!value) return std::unexpected(value.error());
  const auto* rowid = std::get_if<int64_t>(&*value);
  if (rowid == nullptr) return fail(Code::bad_data, "a row of table " + table().name + " has no rowid");
  return *rowid;
}

std::vector<std::optional<Value>> ReadCursor::peek(size_t i, const std::vector<uint32_t>& columns) const {
  std::vector<std::optional<Value>> values(columns.size());
  if (!has_row(i)) {
    auto entry = EntryReader::open(table(), *index_, at(i).key, at(i).value);
    if (!entry) return values;
    for (size_t c = 0; c < columns.size(); ++c)
      if (const Value* value = value_of(*entry, columns[c])) values[c] = *value;
    return values;
  }
  const auto given = [&](uint32_t id) { return !page_->some_columns || std::ranges::find(*plan_->columns, id) != plan_->columns->end(); };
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
    if (columns[c] == rowid_column || given(columns[c])) values[c] = columns[c] == rowid_column ? Value{row->rowid} : row->values[table().position(columns[c])];
  return values;
}

}  // namespace ddb::sql
