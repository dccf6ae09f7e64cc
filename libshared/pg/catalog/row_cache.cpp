#include "pg/catalog/row_cache.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace ddb::pg {

namespace {

constexpr size_t cached_bytes_max = 64 << 20;
constexpr size_t cached_part_of_limit = 16;
constexpr size_t sweep_interval_bytes = 1 << 20;

}  // namespace

Viewpoint Viewpoint::of(const Environment& environment, const std::shared_ptr<const sql::Schema>& seen) {
  return {.schema = {seen},
          .roles = {environment.access ? environment.access() : nullptr},
          .role = environment.role,
          .user = environment.user,
          .database = environment.database,
          .zone = environment.settings->get("TimeZone").value_or("")};
}

RowCache& RowCache::of_thread() {
  thread_local RowCache cache;
  return cache;
}

std::shared_ptr<const PackedRows> RowCache::find(const Key& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  uses_.splice(uses_.end(), uses_, found->second.use);
  return found->second.rows;
}

void RowCache::add(Key key, std::shared_ptr<const PackedRows> rows) {
  rows_added_ += rows->size();
  if (entries_.contains(key)) return;
  const size_t bytes = sizeof(Entries::value_type) + sizeof(PackedRows) + rows->bytes();
  unswept_bytes_ += bytes;
  if (unswept_bytes_ >= sweep_interval_bytes) {
    unswept_bytes_ = 0;
    for (auto at = entries_.begin(); at != entries_.end();)
      at = at->first.viewpoint.schema.object.expired() ? erase(at) : std::next(at);
  }
  const size_t bytes_max = std::min(cached_bytes_max, budget_.limit() / cached_part_of_limit);
  while (!uses_.empty() && (memory_.bytes() + bytes > bytes_max || budget_.available() < bytes))
    erase(entries_.find(*uses_.front()));
  memory_.resize(memory_.bytes() + bytes);
  const auto added = entries_.emplace(std::move(key), Entry{std::move(rows), bytes, {}}).first;
  added->second.use = uses_.insert(uses_.end(), &added->first);
}

RowCache::Entries::iterator RowCache::erase(Entries::iterator entry) {
  memory_.resize(memory_.bytes() - entry->second.bytes);
  uses_.erase(entry->second.use);
  return entries_.erase(entry);
}

}  // namespace ddb::pg
