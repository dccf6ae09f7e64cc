// Reports splits to the map of ranges without reading that map (D4).
//
// Range 1 has [a, z) at split version 4, and splits at m. If the map's entry of range 1 still shows [a, z) at version 4, the two
// halves replace exactly that entry, and no other one matters. In any other case this class writes nothing, and Reporter compares
// the halves with the whole map.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "replica/oracle_calls.hpp"
#include "replica/range_map.hpp"

namespace ddb::replica {

/// Writes one batch of splits at a time, in their order, so a half that splits again finds its own entry.
class SplitReporter {
 public:
  explicit SplitReporter(OracleCalls& calls) : calls_{calls} {}

  /// `left` has the id of the range that was split.
  void report(proto::RangeInfo left, proto::RangeInfo right);
  /// Whether the range is a half of a split that is still queued.
  bool has(RangeId range) const { return halves_.contains(range); }

 private:
  struct Split {
    proto::RangeInfo left;
    proto::RangeInfo right;
  };
  void begin_batch();
  void write_batch();
  void end_batch(bool succeeded);

  OracleCalls& calls_;
  std::deque<Split> queue_;
  std::multiset<RangeId> halves_;           // of all splits in `queue_`
  size_t batch_ = 0;                        // how many splits at the front of `queue_` are being reported
  size_t reads_ = 0;                        // unanswered
  int failures_ = 0;                        // of this batch
  std::map<RangeId, MappedRange> entries_;  // that the batch has read
};

}  // namespace ddb::replica
