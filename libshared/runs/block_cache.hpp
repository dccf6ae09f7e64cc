// Keeps the decoded blocks, indexes and filters that were used lately.
#pragma once

#include <deque>
#include <memory>
#include <unordered_map>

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

  /// Null: it is not here.
  Value find(Address address);
  /// `address` must not be here.
  void insert(Address address, Value value, size_t bytes, bool is_scanned);
  size_t bytes() const { return memory_.bytes(); }

 private:
  struct Item {
    Value value;
    size_t bytes;
    uint32_t hits = 0;  // since it joined its queue
  };
  struct Hash {
    size_t operator()(Address address) const noexcept { return address.run * 0x9e3779b97f4a7c15 + address.offset; }
  };

  size_t evict_or_requeue(size_t limit);

  const size_t bytes_max_;
  MemoryReservation memory_{MemoryUse::cache};
  std::unordered_map<Address, Item, Hash> items_;
  std::deque<Address> main_;  // oldest first, as the next
  std::deque<Address> probation_;
  size_t probation_bytes_ = 0;
};

}  // namespace ddb::runs
