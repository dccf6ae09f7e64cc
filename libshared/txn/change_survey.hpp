// Combines the answers of stores into the spans that a scan for changes has to read (J38, J40).
//
//   ranges     a          b          c          d
//   store 1    unchanged  changed    behind
//   store 2               behind     unchanged  behind
//
// One replica's promise is enough, so a and c are passed over. b is read. d is undecided: it is read unless a later answer settles it.
// The map of ranges plays no part, so a lost, late or repeated answer can only leave more to read.
#pragma once

#include <map>
#include <vector>

#include "proto/changed_ranges.hpp"

namespace ddb::txn {

class ChangeSurvey {
 public:
  /// Starts over, for the versions in (since, until]. The stores' spans are kept, so that they need not be sent again.
  void begin(const env::KeySpan& span, Timestamp since, Timestamp until);

  proto::ChangedRangesRequest request(NodeId node) const;
  /// Takes the reply to any request, also to one from before begin().
  void take(NodeId node, proto::ChangedRangesReply reply);
  /// False if the node has answered, and none of its replicas was behind.
  bool may_learn_from(NodeId node) const;

  /// All keys that may have changed: ascending and disjoint.
  const std::vector<env::KeySpan>& to_read() const { return to_read_; }
  /// The parts of to_read() that no store has reported as changed.
  const std::vector<env::KeySpan>& undecided() const { return undecided_; }

 private:
  struct Store {
    uint64_t spans_hash = 0;
    std::vector<env::KeySpan> spans;
    bool has_told_all = false;
  };

  proto::ChangedRangesRequest question_;
  std::map<NodeId, Store> stores_;
  std::vector<env::KeySpan> to_read_;
  std::vector<env::KeySpan> undecided_;
};

}  // namespace ddb::txn
