#include "runs/block_cache.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace ddb::runs {

const BlockCache::Value& BlockCache::find(Address address) {
  Slot& slot = slots_[slot_of(address)];
  slot.hits += slot.value ? 1 : 0;
  return slot.value;
}

void BlockCache::insert(Address address, Value value, size_t bytes, bool is_scanned) {
  constexpr size_t overhead_bytes = 224;  // of the slots here, and of the value's own object
  bytes += overhead_bytes;
  if (bytes > bytes_max_ / 4) return;
  size_t held = memory_.bytes();
  const size_t limit = std::clamp(held + MemoryBudget::of_process().available(), bytes_max_ / 4, bytes_max_);
  while (held + bytes > limit) held -= evict_or_requeue(limit);
  if (2 * (main_.size() + probation_.size()) >= slots_.size()) grow();
  slots_[slot_of(address)] = {address, std::move(value), static_cast<uint32_t>(bytes)};
  (is_scanned ? probation_ : main_).push_back(address);
  probation_bytes_ += is_scanned ? bytes : 0;
  memory_.resize(held + bytes);
}

/// Takes the oldest item of one queue. Returns the bytes that are freed.
size_t BlockCache::evict_or_requeue(size_t limit) {
  constexpr uint32_t repeats_max = 3;  // hits that a single request may cause
  const bool is_on_probation = main_.empty() || probation_bytes_ > limit / 4;
  std::deque<Address>& queue = is_on_probation ? probation_ : main_;
  const size_t oldest = slot_of(queue.front());
  queue.pop_front();
  const size_t bytes = slots_[oldest].bytes;
  probation_bytes_ -= is_on_probation ? bytes : 0;
  if (std::exchange(slots_[oldest].hits, 0) > (is_on_probation ? repeats_max : 0)) {
    main_.push_back(slots_[oldest].address);
    return 0;
  }
  vacate(oldest);
  return bytes;
}

size_t BlockCache::home_of(Address address) const {
  constexpr uint64_t golden_ratio = 0x9e3779b97f4a7c15;
  return (address.run * golden_ratio ^ address.offset) * golden_ratio >> std::countl_zero(slots_.size() - 1);
}

/// The slot that has the address, or the free one that would get it.
size_t BlockCache::slot_of(Address address) const {
  size_t slot = home_of(address);
  while (slots_[slot].value && slots_[slot].address != address) slot = (slot + 1) & (slots_.size() - 1);
  return slot;
}

/// Moves later items back, because a search ends at the first free slot.
void BlockCache::vacate(size_t slot) {
  const size_t mask = slots_.size() - 1;
  for (size_t next = (slot + 1) & mask; slots_[next].value; next = (next + 1) & mask) {
    if (((next - home_of(slots_[next].address)) & mask) < ((next - slot) & mask)) continue;
    slots_[slot] = std::move(slots_[next]);
    slot = next;
  }
  slots_[slot] = {};
}

void BlockCache::grow() {
  for (Slot& old : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
    Slot& slot = slots_[slot_of(old.address)];
    if (old.value) slot = std::move(old);
  }
}

ShardedBlockCache::ShardedBlockCache(size_t bytes_max) {
  constexpr size_t shards_max = 1024;  // for a process without a limit
  const size_t shards = std::min(1 + (bytes_max >> 30), shards_max);
  shards_.reserve(shards);
  while (shards_.size() < shards) shards_.emplace_back(bytes_max / shards);
}

}  // namespace ddb::runs
