// A priority queue of ranges, by the time at which each needs attention.
#pragma once

#include <absl/container/btree_set.h>

#include <utility>
#include <vector>

#include "env/clock.hpp"
#include "replica/range_table.hpp"

namespace ddb::replica {

/// At most one deadline for each range.
class Deadlines {
 public:
  /// Sets the deadline of `range`, unless it has an earlier one.
  void advance(RangeId range, Instant due) {
    if (const Instant* known = by_range_.find(range); known != nullptr && *known <= due) return;
    erase(range);
    by_range_[range] = due;
    by_time_.emplace(due, range);
  }
  void erase(RangeId range) {
    if (const Instant* due = by_range_.find(range)) by_time_.erase({*due, range});
    by_range_.erase(range);
  }
  /// Removes and returns the ranges whose deadlines are at or before `now`.
  std::vector<RangeId> take_due(Instant now) {
    std::vector<RangeId> ranges;
    while (next() <= now) erase(ranges.emplace_back(by_time_.begin()->second));
    return ranges;
  }
  Instant next() const { return by_time_.empty() ? Instant::max() : by_time_.begin()->first; }
  size_t size() const { return by_time_.size(); }

 private:
  RangeTable<Instant> by_range_;
  absl::btree_set<std::pair<Instant, RangeId>> by_time_;
};

}  // namespace ddb::replica
