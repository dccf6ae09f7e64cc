#include "sql/row/entry_maker.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "codec/selection.hpp"
#include "sql/row/stored_columns.hpp"

namespace ddb::sql {

namespace {

Table with_one_index(Table table, const Index& index) {
  table.indexes = {index};
  table.second.clear();
  return table;
}

/// Expressions may speak of any column, and so may what is generated.
bool is_stored(const Table& table, const KeyColumn& part) {
  const Column* column = table.column(part.column);
  return part.column == rowid_column || (column != nullptr && column->generated == Generated::no);
}

Bytes selection_for(const Table& table, const Index& index) {
  const bool plain =
      index.where.empty() && std::ranges::all_of(index.columns, [&](const KeyColumn& part) { return is_stored(table, part); });
  if (!plain) return {};
  std::vector<uint32_t> columns;
  for (const KeyColumn& part : index.columns) columns.push_back(part.column);
  for (const KeyColumn& part : table.key_columns()) columns.push_back(part.column);
  codec::Selection selection;
  selection.cells = cells_of(table, columns);
  return codec::encode(selection);
}

}  // namespace

EntryMaker::EntryMaker(const Table& table, const Index& index)
    : table_{with_one_index(table, index)}, select_{selection_for(table, index)} {}

Result<std::unique_ptr<EntryMaker>> EntryMaker::open(const Table& table, const Index& index) {
  std::unique_ptr<EntryMaker> maker{new EntryMaker{table, index}};
  auto writer = RowWriter::open(maker->table_);
  if (!writer) return std::unexpected(writer.error());
  maker->writer_ = *std::move(writer);
  return maker;
}

Result<std::vector<IndexEntry>> EntryMaker::entries(const env::KeyValue& stored) {
  // A row without some of its columns looks older than those that are generated: nobody asks for them.
  const auto row = select_.empty() ? decoder_.decode(stored.key, stored.value) : decode_stored(table_, stored.key, stored.value);
  if (!row) return std::unexpected(row.error());
  const auto values = views(*row);
  return writer_->entries({row->rowid, values});
}

Result<void> EntryMaker::add(const std::vector<env::KeyValue>& rows, Sorter& to) {
  const Index& index = table_.indexes.front();
  if (!select_.empty() && index.tokens == Tokens::none && index.has_entries()) return add_stored(rows, to);
  for (const env::KeyValue& stored : rows) {
    const auto made = entries(stored);
    if (!made) return std::unexpected(made.error());
    for (const IndexEntry& entry : *made)
      if (auto added = to.add(entry.key, entry.value); !added) return added;
  }
  return {};
}

/// Of an index whose columns are all stored: nothing is allocated for a row, and no other column is decoded.
Result<void> EntryMaker::add_stored(const std::vector<env::KeyValue>& rows, Sorter& to) {
  const Index& index = table_.indexes.front();
  const size_t prefix = row_prefix(table_).size();
  StoredColumns stored{table_};
  std::vector<ValueView> values(index.columns.size());
  std::vector<ValueView> cells(table_.columns.size());
  IndexEntry entry;
  for (const auto& [key, value] : rows) {
    bool whole = stored.open(key, value).has_value();
    const auto read = [&](uint32_t column, ValueView& into) {
      const auto found = whole ? stored.value(column) : ValueView{};
      whole = whole && found;
      if (whole) into = *found;
    };
    for (size_t i = 0; i < values.size(); ++i) read(index.columns[i].column, values[i]);
    // A rowid is exact in every key, so its value does not matter.
    for (const KeyColumn& part : table_.key_columns())
      if (part.column != table_.rowid_alias) read(part.column, cells[table_.position(part.column)]);
    if (!whole) return fail(Code::bad_data, "a row of table " + table_.name + " is damaged");
    if (auto made = make_entry(table_, index, values, {.rowid = 0, .values = cells}, BytesView{key}.substr(prefix), entry); !made)
      return made;
    if (auto added = to.add(entry.key, entry.value); !added) return added;
  }
  return {};
}

}  // namespace ddb::sql
