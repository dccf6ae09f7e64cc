// Applies a split on a store, by creating the right half's replica (A5, C1, S1, S2, S3).
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "replica/lifecycle.hpp"
#include "replica/log_recovery.hpp"

namespace ddb::replica {

class Splits {
 public:
  /// Has the log say that what the replica has applied is committed (A5), in the batch that is being gathered.
  using LogCommit = std::function<void(Replica&)>;

  Splits(const StoreTurn& turn, Replicas& replicas, Lifecycle& lifecycle, StoreId self, LogCommit log_commit)
      : turn_{turn}, replicas_{replicas}, lifecycle_{lifecycle}, self_{self}, log_commit_{std::move(log_commit)} {}

  /// After `left` has applied something: what it has split off begins to live.
  void look_at(Replica& left);

  /// After a start: the log has something of that replica, but the split that it came from is still to be applied (A5).
  void expect(RecoveredReplica right);
  bool expects(RangeId range) const { return expected_.contains(range); }
  /// One of those that are expected.
  std::optional<RangeId> any_expected() const;

 private:
  void create_right_half(Replica& left, const proto::RangeDescriptor& right);

  const StoreTurn& turn_;
  Replicas& replicas_;
  Lifecycle& lifecycle_;
  const StoreId self_;
  const LogCommit log_commit_;
  std::map<RangeId, RecoveredReplica> expected_;
};

}  // namespace ddb::replica
