// The keys that a transaction has locked, in their own order and in the order of their locking.
#pragma once

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::txn {

class LockedRows {
 public:
  /// A key that is there keeps its place.
  void add(const Bytes& key) {
    if (keys_.insert(key).second) order_.push_back(key);
  }
  /// Removes all but the first `count` that were added, and returns them.
  std::set<Bytes> take_after(size_t count) {
    if (count == 0) return order_.clear(), std::exchange(keys_, {});
    std::set<Bytes> taken;
    for (; order_.size() > count; order_.pop_back()) taken.insert(keys_.extract(order_.back()));
    return taken;
  }

  const std::set<Bytes>& keys() const { return keys_; }
  size_t size() const { return keys_.size(); }
  bool empty() const { return keys_.empty(); }

 private:
  std::set<Bytes> keys_;
  std::vector<Bytes> order_;
};

}  // namespace ddb::txn
