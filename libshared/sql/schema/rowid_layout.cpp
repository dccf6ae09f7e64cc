#include "sql/schema/rowid_layout.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::sql {

bool can_store_by_rowid(const Table& table) { return table.clustering == Clustering::primary_key && !table.group; }

void store_by_rowid(Table& table, uint64_t index_id) {
  DDB_ASSERT(can_store_by_rowid(table));
  DDB_ASSERT(index_id != 0);
  table.clustering = Clustering::rowid;
  add_key_index(table, index_id, table.primary_key_index_name);
}

void store_by_key(Table& table) {
  if (!table.has_key_beside_rowid()) return;
  table.clustering = Clustering::primary_key;
  std::erase_if(table.indexes, [](const Index& index) { return index.origin == IndexOrigin::primary_key; });
}

void inherit_layout(Table& table, const Table& before) {
  store_by_key(table);
  if (!before.has_key_beside_rowid() || !can_store_by_rowid(table)) return;
  const auto index = std::ranges::find(before.indexes, IndexOrigin::primary_key, &Index::origin);
  DDB_ASSERT(index != before.indexes.end());
  store_by_rowid(table, index->id);
}

}  // namespace ddb::sql
