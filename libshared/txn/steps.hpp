// Where what was read can be cut, so that to look at a part of it again is about as much work as one page was.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <vector>

#include "env/kv.hpp"

namespace ddb::txn {

class Steps {
 public:
  static constexpr size_t keys_max = 4'096;  // beyond, every second one is forgotten: steps grow with what was read

  /// A long page ended here.
  void add(Bytes key);
  std::vector<Bytes> keys() const { return {keys_.begin(), keys_.end()}; }
  size_t size() const { return keys_.size(); }

  /// Spans that are in order and disjoint, in parts: at least one, and none empty unless there are no spans.
  std::vector<std::vector<env::KeySpan>> cut(std::vector<env::KeySpan> spans) const;

 private:
  std::set<Bytes, std::less<>> keys_;
};

}  // namespace ddb::txn
