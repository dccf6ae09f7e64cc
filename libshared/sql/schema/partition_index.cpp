#include "sql/schema/partition_index.hpp"

#include <algorithm>
#include <vector>

#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// The leading parts of the partition key that are stored columns under their own collation.
std::vector<KeyColumn> plain_partition_columns(const Table& table) {
  std::vector<KeyColumn> columns;
  const auto& key = descriptor_of(table).partition_key;
  for (size_t i = 0; key && i < key->parts.size(); ++i) {
    const Column* const column = key->parts[i].collation.empty() ? table.find_column(key->parts[i].column) : nullptr;
    if (column == nullptr || column->generated != Generated::no || column->collation == Collation::of_program) break;
    columns.push_back({.column = column->id, .collation = column->collation, .expression = {}});
  }
  return columns;
}

const Index* partition_index_of(const Table& table) {
  const auto found = std::ranges::find(table.indexes, IndexOrigin::partitions, &Index::origin);
  return found == table.indexes.end() ? nullptr : &*found;
}

void insert_partition_index(Table& table, uint64_t id, std::vector<KeyColumn> columns) {
  Index index{.id = id,
              .name = table.name + "$partitions",
              .sql = {},
              .origin = IndexOrigin::partitions,
              .columns = std::move(columns),
              .where = {},
              .knows_generated = true};
  index.identity = {ObjectKind::index, table.identity.schema, index.name};
  table.indexes.insert(std::ranges::lower_bound(table.indexes, id, {}, &Index::id), std::move(index));
}

}  // namespace

bool needs_partition_index(const Table& table) {
  const std::vector<KeyColumn> columns = plain_partition_columns(table);
  return !columns.empty() && columns.front().column != table.key_columns().front().column && partition_index_of(table) == nullptr;
}

void add_partition_index(Table& table, uint64_t id) { insert_partition_index(table, id, plain_partition_columns(table)); }

void inherit_partition_index(Table& table, const Table& before) {
  const Index* const former = partition_index_of(before);
  const auto stays = [&](const KeyColumn& part) {
    const Column* const column = table.column(part.column);
    return column != nullptr && column->collation == part.collation;
  };
  if (former != nullptr && std::ranges::all_of(former->columns, stays))
    insert_partition_index(table, former->id, former->columns);
}

}  // namespace ddb::sql
