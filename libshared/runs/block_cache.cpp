#include "runs/block_cache.hpp"

#include <algorithm>
#include <utility>

namespace ddb::runs {

BlockCache::Value BlockCache::find(Address address) {
  const auto found = items_.find(address);
  if (found == items_.end()) return nullptr;
  ++found->second.hits;
  return found->second.value;
}

void BlockCache::insert(Address address, Value value, size_t bytes, bool is_scanned) {
  constexpr size_t overhead_bytes = 224;  // of the nodes here, and of the value's own object
  bytes += overhead_bytes;
  if (bytes > bytes_max_ / 4) return;
  size_t held = memory_.bytes();
  const size_t limit = std::clamp(held + MemoryBudget::of_process().available(), bytes_max_ / 4, bytes_max_);
  while (held + bytes > limit) held -= evict_or_requeue(limit);
  items_.emplace(address, Item{std::move(value), bytes});
  (is_scanned ? probation_ : main_).push_back(address);
  probation_bytes_ += is_scanned ? bytes : 0;
  memory_.resize(held + bytes);
}

/// Takes the oldest item of one queue. Returns the bytes that are freed.
size_t BlockCache::evict_or_requeue(size_t limit) {
  constexpr uint32_t repeats_max = 3;  // hits that a single request may cause
  const bool is_on_probation = main_.empty() || probation_bytes_ > limit / 4;
  std::deque<Address>& queue = is_on_probation ? probation_ : main_;
  const auto oldest = items_.find(queue.front());
  queue.pop_front();
  const size_t bytes = oldest->second.bytes;
  probation_bytes_ -= is_on_probation ? bytes : 0;
  if (std::exchange(oldest->second.hits, 0) > (is_on_probation ? repeats_max : 0)) {
    main_.push_back(oldest->first);
    return 0;
  }
  items_.erase(oldest);
  return bytes;
}

}  // namespace ddb::runs
