#include "sql/row/entry_maker.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "codec/selection.hpp"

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
  for (const env::KeyValue& stored : rows) {
    const auto made = entries(stored);
    if (!made) return std::unexpected(made.error());
    for (const IndexEntry& entry : *made)
      if (auto added = to.add(entry.key, entry.value); !added) return added;
  }
  return {};
}

}  // namespace ddb::sql
