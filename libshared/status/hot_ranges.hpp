// Collects the load of all ranges from their nodes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "keeper/cluster.hpp"
#include "policy/thresholds.hpp"

namespace ddb::status {

struct MeasuredNode {
  proto::NodeInfo info;
  std::optional<proto::FiguresReply> said;  // nullopt: it does not answer, or is too old to measure
};

/// Which limits a range is above, and for how long.
struct Excess {
  std::string by;        // "requests", "cpu", "network", "size", separated by commas; empty: none
  double share = 0;      // of the limit that it comes nearest to, or is furthest above
  uint64_t seconds = 0;  // that it has done too much for, as far as its node knows: 300 at most
};

struct MeasuredRange {
  proto::RangeFigures figures;  // of its leader; of another replica, where nobody who answers leads it
  NodeId leader;                // zero: unknown
  Excess excess;
};

struct Measured {
  std::vector<MeasuredNode> nodes;
  std::vector<MeasuredRange> ranges;    // by key
  std::vector<std::string> complaints;  // about nodes, a line each
  bool complete = true;                 // all that should have answered did
};

/// `all`: also of ranges that do little.
Result<Measured> measure(keeper::Cluster& cluster, const policy::Thresholds& limits, bool all);

/// What the settings say, or the defaults. Adds what is wrong with them to `complaints`.
Result<policy::Thresholds> read_limits(env::Meta& meta, std::vector<std::string>& complaints);

/// As policy::retired_nodes: their silence is no news.
Result<std::set<NodeId>> read_retired_nodes(env::Meta& meta);
/// Zero: the replica is none of the range's.
NodeId node_of(const proto::RangeDescriptor& range, ReplicaId replica);

/// The hottest first.
void sort_by_heat(std::vector<MeasuredRange>& ranges);

/// What it does a second: a mean of ten, or of as many as there have been since it began anew.
struct Rates {
  double requests = 0;
  double rows = 0;
  double bytes_in = 0;
  double bytes_out = 0;
  double cores = 0;
};
Rates rates_of(const MeasuredRange& range);
Rates rates_of(const proto::LoadStep& step);

}  // namespace ddb::status
