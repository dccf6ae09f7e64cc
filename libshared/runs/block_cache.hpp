// Keeps the decoded blocks, indexes and filters that were used lately.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "base/memory_budget.hpp"
#include "runs/frame.hpp"

namespace ddb::runs {

/// Nothing is ever invalidated, because an address never gets other contents (LS6). One thread at a time.
///
/// The main queue evicts by CLOCK. What scans have read waits in a probation queue, which keeps a quarter of the cache: so a scan
/// displaces little, and an attempt that is repeated (OV6) need not decompress its blocks again.
class BlockCache {
 public:
  using Value = std::shared_ptr<const void>;

  /// Holds at most `bytes_max`, and grows only while the process's budget has room.
  explicit BlockCache(size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Null: it is not here. The reference is valid until the next insert().
  const Value& find(Address address);
  /// `address` must not be here, and `value` not null.
  void insert(Address address, Value value, size_t bytes, bool is_scanned);
  size_t bytes() const { return memory_.bytes(); }

 private:
  struct Slot {
    Address address{};
    Value value{};  // null: the slot is free
    uint32_t bytes = 0;
    uint32_t hits = 0;  // since it joined its queue
  };

  size_t home_of(Address address) const;
  size_t slot_of(Address address) const;
  void vacate(size_t slot);
  void grow();
  size_t evict_or_requeue(size_t limit);

  const size_t bytes_max_;
  MemoryReservation memory_{MemoryUse::cache};
  /// A hash table with linear probing, at most half full; its size is a power of two. Each written key is looked up once for
  /// each layer, and a table with nodes would take three misses of the processor's cache for that.
  std::vector<Slot> slots_ = std::vector<Slot>(16);
  std::deque<Address> main_;  // oldest first, as the next
  std::deque<Address> probation_;
  size_t probation_bytes_ = 0;
};

/// A cache of any size. A BlockCache pauses in proportion to its size when its table doubles, or CLOCK finds every item used.
/// So each of these has at most a gigabyte.
class ShardedBlockCache {
 public:
  explicit ShardedBlockCache(size_t bytes_max);

  /// The one that may have `address`.
  BlockCache& shard_of(Address address) {
    constexpr uint64_t odd = 0xff51afd7ed558ccd;  // not that of the shards' own hash, whose slots would fill unevenly
    return shards_[((address.run + address.offset) * odd >> 32) * shards_.size() >> 32];
  }

 private:
  std::vector<BlockCache> shards_;
};

}  // namespace ddb::runs
