// A snapshot of all nodes and ranges, assembled from the nodes' reports. Upkeep bases its decisions on it (U3, U4).
#pragma once

#include <map>
#include <set>
#include <vector>

#include "policy/load.hpp"
#include "policy/placement.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::policy {

/// Of one round (U2).
struct Figures {
  std::vector<proto::NodeInfo> nodes;     // all that the cluster has
  std::set<NodeId> drained;               // of them
  std::vector<proto::FiguresReply> said;  // by those that answered
};

struct NodeView {
  StoreState store;
  Duration silent{};   // for so long; it answers: zero
  std::string region;  // as its locality says; empty: it does not
  uint64_t leaders = 0;
  uint64_t unmeasured = 0;  // of them, whose figures go back less than a minute; where not all of its ranges are told
  Load load;                // U4: the sum of its ranges' own
  double weight = 0;        // of all its replicas, in ranges of full size
  uint32_t snapshots = 0;   // on their way in and out
};

struct RangeView {
  proto::RangeDescriptor range;
  ReplicaId leader;                              // zero: nobody who answers leads it
  const proto::RangeFigures* figures = nullptr;  // the leader's; null: there is none
  const proto::RangeFigures* busiest = nullptr;  // of its replicas, the one that is asked most; null: none tells a minute
  double past = 0;           // U10: what reads of the past ask of all replicas together, in shares of the thresholds
  std::optional<Load> load;  // nullopt: what is known is too young
  double weight = 0;         // in ranges of full size
  bool busy = false;         // something is under way, or decided
  bool together = false;     // U16: it is led where those are that it is written with, or is to be

  NodeId led_by() const;
  bool has(NodeId node) const;
};

/// U5: the size of a full range doubles while a store has more than 5000 replicas.
uint64_t full_size(const Figures& figures, const Thresholds& limits);

/// U14: the store gets nothing before it is as full as that.
bool is_cramped(const proto::FiguresReply& said, uint64_t range_bytes);

/// Figures must outlive it. Where a store tells some of its ranges only, what the others come to is in its sums (U2).
struct ClusterSnapshot {
  /// `known`: what was found of ranges before, to which this is added. It stands for those whose figures are too young (U4).
  ClusterSnapshot(const Figures& figures, const Thresholds& limits, std::map<RangeId, KnownLoad>& known);

  RangeView* find(RangeId range);
  /// For policy::evacuate().
  std::vector<StoreState> stores() const;

  std::map<NodeId, NodeView> nodes;
  std::vector<RangeView> ranges;  // by key
  uint64_t range_bytes = 0;       // that a full one has
  bool whole = true;              // every store has told all of its ranges

 private:
  std::map<RangeId, size_t> index_;  // of `ranges`
};

}  // namespace ddb::policy
