// Keeps the decoded blocks, indexes and filters that were used last.
#pragma once

#include <list>
#include <memory>
#include <unordered_map>

#include "base/memory_budget.hpp"
#include "runs/frame.hpp"

namespace ddb::runs {

/// Nothing is ever invalidated, because an address never gets other contents (LS6). One thread at a time.
class BlockCache {
 public:
  using Value = std::shared_ptr<const void>;

  /// Holds at most `bytes_max`, and grows only while the process's budget has room.
  explicit BlockCache(size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Null: it is not here.
  Value find(Address address);
  /// `address` must not be here. What a scan has read is evicted first, so that scans do not displace what lookups need.
  void insert(Address address, Value value, size_t bytes, bool is_scanned);
  size_t bytes() const { return memory_.bytes(); }

 private:
  struct Item {
    Address address;
    Value value;
    size_t bytes;
  };
  struct Hash {
    size_t operator()(Address address) const noexcept { return address.run * 0x9e3779b97f4a7c15 + address.offset; }
  };

  const size_t bytes_max_;
  MemoryReservation memory_{MemoryUse::cache};
  std::list<Item> items_;  // the last one is evicted next
  std::unordered_map<Address, std::list<Item>::iterator, Hash> by_address_;
};

}  // namespace ddb::runs
