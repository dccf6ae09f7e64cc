#include "sql/read/current_row.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/condition/index_expressions.hpp"
#include "sql/row/row_expressions.hpp"

namespace ddb::sql {

void CurrentRow::reset() {
  whole_.reset();
  entry_.reset();
  computed_.clear();
  expressions_.clear();
}

bool CurrentRow::read_cell(const CursorPage& page, size_t position, ValueView& value) {
  const Table& table = page.table();
  if (position >= table.columns.size() || !page.has_row(page.position())) return false;
  const uint32_t id = table.columns[position].id;
  if (id == table.rowid_alias || page.lacks_column(position)) return false;
  ReadPage::Decoded& row = page.rows().decode(page.position());
  row.open = row.open || (!whole_ && row.cells.open(page.row_value_at(page.position())));
  if (!row.open || !row.cells.read(id, value)) return false;
  if (!codec::is_null(value)) return true;
  const auto& key = table.key_columns();
  const auto part = static_cast<size_t>(std::ranges::find(key, id, &KeyColumn::column) - key.begin());
  if (part == key.size() || id >= row.cells.cells() || table.columns[position].unsure) return false;
  if (row.key_values.empty() && !key_column(page, id)) return row.key_values.clear(), false;
  value = to_view(row.key_values[part]);
  return true;
}

Result<bool> CurrentRow::read_from_entry(const CursorPage& page, size_t position, ValueView& value) {
  const auto& columns = page.table().columns;
  if (position > columns.size()) return false;
  if (auto done = open_entry(page); !done) return std::unexpected(done.error());
  if (position == columns.size()) {
    scratch_ = row_prefix(page.table()) + entry_->row_parts;
    value = codec::BlobView{scratch_};
    return true;
  }
  const Value* const found = page.value_of(*entry_, columns[position].id);
  if (found != nullptr) value = to_view(*found);
  return found != nullptr;
}

Result<ValueView> CurrentRow::column(const CursorPage& page, size_t position) {
  const size_t count = page.table().columns.size();
  if (position < count) return row_column(page, position);
  DDB_ASSERT(position > count);
  if (position == count + 1) return codec::BlobView{row_value(page)};
  return index_expression(page, position - count - 2);
}

Result<void> CurrentRow::set_whole(Bytes value) {
  whole_ = std::move(value);
  return whole_row_.open(*whole_);
}

Result<void> CurrentRow::open_entry(const CursorPage& page) {
  if (entry_) return {};
  auto entry = page.entry_at(page.position());
  if (!entry) return std::unexpected(entry.error());
  entry_ = std::move(*entry);
  return {};
}

Result<codec::RowReader*> CurrentRow::cells(const CursorPage& page) {
  if (whole_) return &whole_row_;
  ReadPage::Decoded& row = page.rows().decode(page.position());
  if (!row.open && !row.cells.open(row_value(page)))
    return fail(Code::bad_data, "a row of table " + page.table().name + " is damaged");
  row.open = true;
  return &row.cells;
}

Result<ValueView> CurrentRow::row_column(const CursorPage& page, size_t position) {
  const Table& table = page.table();
  const Column& column = table.columns[position];
  if (column.id == table.rowid_alias) return key_column(page, column.id);
  const auto row = cells(page);
  if (!row) return std::unexpected(row.error());
  if (column.id >= (*row)->cells()) {
    if (column.generated != Generated::no) return computed_column(page, position);
    return to_view(page.read_table().missing[position]);
  }
  auto cell = (*row)->cell(column.id);
  if (!cell) return fail(Code::bad_data, "a row of table " + table.name + " is damaged");
  if (!codec::is_null(*cell)) return cell;
  if (column.unsure) return computed_column(page, position);
  const bool in_key = std::ranges::find(table.key_columns(), column.id, &KeyColumn::column) != table.key_columns().end();
  return in_key ? key_column(page, column.id) : cell;
}

Result<ValueView> CurrentRow::key_column(const CursorPage& page, uint32_t id) {
  const auto& columns = page.table().key_columns();
  std::vector<Value>& values = page.rows().decode(page.position()).key_values;
  if (values.empty()) {
    BytesView key = page.row_key_at(page.position());
    uint64_t ids[2];
    if (auto done = codec::take_key_prefix(key, ids[0], ids[1]); !done) return std::unexpected(done.error());
    for (const auto& column : columns) {
      auto value = take_key_value(key, column, affinity_of(page.table(), column));
      if (!value) return std::unexpected(value.error());
      values.push_back(std::move(*value));
    }
  }
  const auto found = std::ranges::find(columns, id, &KeyColumn::column);
  DDB_ASSERT(found != columns.end());
  return to_view(values[static_cast<size_t>(found - columns.begin())]);
}

/// Where SQLite does not take xBestIndex's word for the condition.
Result<ValueView> CurrentRow::index_expression(const CursorPage& page, size_t number) {
  ReadTable& read_table = page.read_table();
  if (const auto known = expressions_.find(number); known != expressions_.end()) return to_view(known->second);
  std::unique_ptr<RowExpressions>& expression = read_table.expressions[number];  // alone, because another may fail for this row
  if (expression == nullptr) {
    auto opened = RowExpressions::open(page.table(), {index_expressions(page.table())[number].text});
    if (!opened) return std::unexpected(opened.error());
    expression = *std::move(opened);
  }
  const auto row = read_table.decoder.decode(page.row_key_at(page.position()), row_value(page));
  if (!row) return std::unexpected(row.error());
  const auto values = views(*row);
  auto computed = expression->evaluate(RowView{row->rowid, values});
  if (!computed) return std::unexpected(computed.error());
  return to_view(expressions_[number] = std::move(computed->front()));
}

/// A generated column that the row is older than.
Result<ValueView> CurrentRow::computed_column(const CursorPage& page, size_t position) {
  if (computed_.empty()) {
    auto row = page.read_table().decoder.decode(page.row_key_at(page.position()), row_value(page));
    if (!row) return std::unexpected(row.error());
    computed_ = std::move(row->values);
  }
  return to_view(computed_[position]);
}

Result<int64_t> CurrentRow::rowid(const CursorPage& page) {
  const Table& table = page.table();
  Result<ValueView> value;
  if (table.clustering == Clustering::rowid) {
    const uint32_t id = table.key_columns().back().column;
    if (page.has_row(page.position())) {
      value = key_column(page, id);
    } else {
      if (auto done = open_entry(page); !done) return std::unexpected(done.error());
      value = to_view(*page.value_of(*entry_, id));
    }
  } else {
    const auto row = cells(page);
    if (!row) return std::unexpected(row.error());
    value = (*row)->cell(rowid_column);
  }
  if (!value) return std::unexpected(value.error());
  const auto* rowid = std::get_if<int64_t>(&*value);
  if (rowid == nullptr) return fail(Code::bad_data, "a row of table " + table.name + " has no rowid");
  return *rowid;
}

Result<Bytes> CurrentRow::order_key(const CursorPage& page) {
  const auto row = page.read_table().decoder.decode(page.row_key_at(page.position()), row_value(page));
  if (!row) return std::unexpected(row.error());
  const auto values = views(*row);
  Bytes by;
  for (const auto& term : page.plan().order) {
    const auto value = is_expression_id(term.column) ? index_expression(page, expression_id(0) - term.column)
                                                     : column_value(page.table(), RowView{row->rowid, values}, term.column);
    if (!value) return std::unexpected(value.error());
    codec::append_key_part(by, *value, term.order);
  }
  return by;
}

}  // namespace ddb::sql
