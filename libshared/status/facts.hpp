// A cluster's state in the words of ddb-status summary.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "keeper/health.hpp"

namespace ddb::status {

/// The cluster does not let this program in, and may be well.
bool is_unknown(const keeper::ClusterHealth& health);
/// The problems of keeper::diagnose(), unless is_unknown(): then the first one says that.
std::vector<keeper::Problem> as_told(const keeper::ClusterHealth& health, std::vector<keeper::Problem> problems);
/// "WORKS, but 2 things need you". The worst problem is the first.
std::string title_of(const keeper::ClusterHealth& health, const std::vector<keeper::Problem>& problems);

/// "1 node", "2 nodes".
std::string counted(size_t count, const char* noun);
/// "ok", "silent 3m12s", "disk nearly full", "draining" or "drained".
std::string state_of(const keeper::ClusterHealth& health, const keeper::NodeHealth& node);
/// "slow disk".
std::string state_of(const keeper::Fault& fault);
std::string shown_version(const std::string& version);

enum class RangeState : uint8_t { whole, weak, lost };  // weak: it lacks a replica; lost: it has no leader or no quorum
RangeState state_of(const keeper::RangeHealth& range);

/// Numbers of ranges.
struct RangeCounts {
  size_t whole = 0;
  size_t weak = 0;
  size_t lost = 0;
  size_t led = 0;

  size_t all() const { return whole + weak + lost; }
};
RangeCounts count_ranges(const keeper::ClusterHealth& health);
/// Of those that have a replica on each node.
std::map<NodeId, RangeCounts> count_ranges_by_node(const keeper::ClusterHealth& health);

/// A name and a line for each of oracle, ranges, peaks, gateways, upkeep, versions, release, backup and keys, as far as they are known.
std::vector<std::pair<std::string, std::string>> facts_of(const keeper::ClusterHealth& health);
/// That of the last backup.
std::string backup_fact(const keeper::ClusterHealth& health);

}  // namespace ddb::status
