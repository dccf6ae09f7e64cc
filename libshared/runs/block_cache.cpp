#include "runs/block_cache.hpp"

#include <algorithm>
#include <utility>

namespace ddb::runs {

BlockCache::Value BlockCache::find(Address address) {
  const auto found = by_address_.find(address);
  if (found == by_address_.end()) return nullptr;
  items_.splice(items_.begin(), items_, found->second);
  return found->second->value;
}

void BlockCache::insert(Address address, Value value, size_t bytes, bool is_scanned) {
  constexpr size_t overhead_bytes = 224;  // of the nodes here, and of the value's own object
  bytes += overhead_bytes;
  if (bytes > bytes_max_ / 4) return;
  size_t held = memory_.bytes();
  const size_t limit = std::clamp(held + MemoryBudget::of_process().available(), bytes_max_ / 4, bytes_max_);
  for (; held + bytes > limit; items_.pop_back()) {
    held -= items_.back().bytes;
    by_address_.erase(items_.back().address);
  }
  by_address_.emplace(address, items_.insert(is_scanned ? items_.end() : items_.begin(), {address, std::move(value), bytes}));
  memory_.resize(held + bytes);
}

}  // namespace ddb::runs
