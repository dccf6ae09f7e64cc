// Chooses the nodes to which the parts of a range move, right after it is split for load (GR3).
#pragma once

#include <map>
#include <set>
#include <vector>

#include "policy/round.hpp"

namespace ddb::policy {

/// Lives for one round, which must outlive it. Each plan counts for the following ones.
class Scatter {
 public:
  explicit Scatter(const Round& round);

  /// Returns a part for each share of the cut, in the same order. The range must have a leader.
  std::vector<SplitPart> plan(const RangeView& range, const LoadCut& cut);

 private:
  /// Loads are multiples of the threshold.
  struct Usage {
    double led = 0;             // the load of the ranges that the node leads
    double stored = 0;          // and of all its replicas
    std::set<NodeId> partners;  // nodes with which it shares a range (U19)
  };

  double recent_load(const RangeView& range) const;
  void count(const proto::RangeDescriptor& range, NodeId leader, double load);
  bool may_copy(const RangeView& range) const;
  bool may_move(const RangeState& state, const proto::ReplicaInfo& from, const StoreState& to) const;
  void choose_leader(RangeState& state, NodeId present, bool copies, SplitPart& part);
  void choose_followers(RangeState& state, SplitPart& part);

  const Round& round_;
  const std::vector<StoreState> stores_;
  std::map<NodeId, Usage> usage_;
};

}  // namespace ddb::policy
