// A snapshot of all nodes and ranges, assembled from the nodes' reports. Upkeep bases its decisions on it (U3, U4).
#pragma once

#include <map>
#include <set>
#include <vector>

#include "policy/load.hpp"
#include "policy/placement.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::policy {

/// The input of one round of upkeep (U2).
struct Figures {
  std::vector<proto::NodeInfo> nodes;     // all nodes of the cluster
  std::set<NodeId> drained;               // a subset of `nodes`
  std::vector<proto::FiguresReply> said;  // the reports of the nodes that answered
};

struct NodeView {
  StoreState store;
  Duration silent{};   // time without an answer; zero if it answers
  Duration slow{};     // SK14: for how long it has been; zero if it is not
  std::string region;  // from its locality; may be empty
  uint64_t leaders = 0;
  uint64_t unmeasured = 0;  // leaders with less than a minute of figures, if the report is partial
  Load load;                // U4: the sum of its ranges' loads
  Load unlisted;            // the part of it from ranges that are not reported individually (U2)
  double weight = 0;        // of all its replicas, in ranges of full size
  uint32_t copies = 0;      // that it sends or receives: under way, or planned in this round
  uint64_t copy_bytes = 0;  // of these
};

struct RangeView {
  proto::RangeDescriptor range;
  ReplicaId leader;                              // zero: no reachable replica leads
  const proto::RangeFigures* figures = nullptr;  // the leader's; null: there is none
  const proto::RangeFigures* busiest = nullptr;  // the replica with most requests; null: none has a minute of figures
  double past = 0;                               // U10: reads of the past on all replicas, as a fraction of the thresholds
  std::optional<Load> load;                      // nullopt: not measured for long enough
  double weight = 0;                             // in ranges of full size
  bool busy = false;                             // a change is in progress or planned
  bool scattering = false;                       // GR3: a part of a split whose moves are in progress
  bool together = false;                         // U16: its leader is, or will be, on the node that leads its tied ranges
  bool postponed = false;                        // U22: a copy is due, and left to a later round

  uint64_t bytes() const { return figures == nullptr ? 0 : figures->bytes; }
  NodeId led_by() const;
  bool has(NodeId node) const;
};

/// U5: the size of a full range doubles while a store has more than 5000 replicas.
uint64_t full_size(const Figures& figures, const Thresholds& limits);

/// U14: whether the store is too close to full to receive replicas.
bool is_cramped(const proto::FiguresReply& said, uint64_t range_bytes);

/// `figures` must outlive the snapshot. Ranges that a store does not report individually count through its totals (U2).
struct ClusterSnapshot {
  /// `known` holds the loads of earlier rounds, and is updated. It is used for ranges that were not measured for long enough
  /// (U4).
  ClusterSnapshot(const Figures& figures, const Thresholds& limits, std::map<RangeId, KnownLoad>& known);

  RangeView* find(RangeId range);
  /// The voters of the range whose nodes answer.
  uint64_t count_living(const proto::RangeDescriptor& range) const;
  /// For policy::evacuate().
  std::vector<StoreState> stores() const;

  std::map<NodeId, NodeView> nodes;
  std::vector<RangeView> ranges;  // by key
  uint64_t range_bytes = 0;       // the size of a full range
  bool whole = true;              // every store reported all its ranges

 private:
  std::map<RangeId, size_t> index_;  // positions in `ranges`
};

}  // namespace ddb::policy
