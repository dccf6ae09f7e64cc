// A hash table by range id, for lookups on the path of each request.
#pragma once

#include <unordered_map>

#include "base/ids.hpp"

namespace ddb::replica {

/// It cannot be iterated, so no decision depends on its order. References are valid until their entry is erased.
template <class Value>
class RangeTable {
 public:
  /// Adds a default value if there is none.
  Value& operator[](RangeId range) { return values_[range.value]; }
  void erase(RangeId range) { values_.erase(range.value); }
  /// Null if there is none.
  const Value* find(RangeId range) const {
    const auto found = values_.find(range.value);
    return found == values_.end() ? nullptr : &found->second;
  }

 private:
  std::unordered_map<uint64_t, Value> values_;
};

}  // namespace ddb::replica
