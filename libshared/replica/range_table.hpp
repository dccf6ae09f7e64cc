// A hash table by range id, for lookups on the path of each request.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/ids.hpp"

namespace ddb::replica {

/// Open addressing with linear probing, so a lookup misses the processor's cache once. It cannot be iterated, so no decision
/// depends on its order. References are valid until the next insertion or erasure.
template <class Value>
class RangeTable {
 public:
  /// Adds a default value if there is none. `range` is not zero.
  Value& operator[](RangeId range) {
    DDB_ASSERT(range);
    if (Entry& known = entries_[place_of(range)]; known.range) return known.value;
    if (2 * ++size_ > entries_.size()) {
      for (Entry& entry : std::exchange(entries_, std::vector<Entry>(2 * entries_.size()))) put(std::move(entry));
    }
    return put({range, {}}).value;
  }
  void erase(RangeId range) {
    size_t at = place_of(range);
    if (!entries_[at].range) return;
    entries_[at] = {};
    --size_;
    // The gap would hide the entries behind it.
    for (at = wrap(at + 1); entries_[at].range; at = wrap(at + 1)) put(std::exchange(entries_[at], {}));
  }
  /// Null if there is none.
  const Value* find(RangeId range) const {
    const Entry& entry = entries_[place_of(range)];
    return entry.range ? &entry.value : nullptr;
  }

 private:
  struct Entry {
    RangeId range{};  // zero: free
    Value value{};
  };

  size_t wrap(size_t at) const { return at & (entries_.size() - 1); }
  /// Where the range is, or would be added.
  size_t place_of(RangeId range) const {
    size_t at = wrap(range.value * 0x9e3779b97f4a7c15 >> 32);  // Fibonacci hashing
    while (entries_[at].range && entries_[at].range != range) at = wrap(at + 1);
    return at;
  }
  Entry& put(Entry entry) {
    Entry& place = entries_[place_of(entry.range)];
    return place = std::move(entry);
  }

  std::vector<Entry> entries_ = std::vector<Entry>(8);  // a power of two, at most half of them used
  size_t size_ = 0;
};

}  // namespace ddb::replica
