#include "sql/catalog/level_cache.hpp"

#include <algorithm>

namespace ddb::sql {

/// A schema has the highest level of its objects, so its highest table can stand for all tables.
SchemaLevel LevelCache::of(const Schema& schema) {
  const std::scoped_lock lock{mutex_};
  auto known = tables_.begin();
  for (const auto& [id, table] : schema.tables) {
    for (; known != tables_.end() && known->first < id; ++known) levels_.erase(known->first);
    if (known != tables_.end() && known->first == id && shared_or_equal((known++)->second, table)) continue;
    Schema alone;
    alone.tables.share(schema.tables, id);
    if (const uint32_t level = level_of(alone).number; level > 0) levels_[id] = level;
    else levels_.erase(id);
  }
  for (; known != tables_.end(); ++known) levels_.erase(known->first);

  Schema reduced = schema;
  tables_ = std::exchange(reduced.tables, {});
  const auto highest = std::ranges::max_element(levels_, {}, [](const auto& entry) { return entry.second; });
  if (highest != levels_.end()) reduced.tables.share(tables_, highest->first);
  return level_of(reduced);
}

}  // namespace ddb::sql
