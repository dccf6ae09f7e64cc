#include "keeper/stop_check.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::keeper {

namespace {

bool is_at_place(const std::string& address, const std::string& place) {
  return address == place || address.starts_with(place + ':');
}

bool is_down(const RangeHealth& group) { return !group.leader && !group.has_quorum(); }

/// The oracle in the form of a range, with the ids of its members as nodes.
RangeHealth oracle_as_range(const ClusterHealth& health) {
  RangeHealth group;
  for (const OracleHealth& oracle : health.oracles) {
    const NodeId member{oracle.id};
    if (!member || !oracle.votes) continue;
    // One member may be listed under two addresses.
    if (group.applied_by.try_emplace(member).second) group.descriptor.replicas.emplace_back().node = member;
    if (oracle.silence) continue;
    group.up.insert(member);
    group.applied_by[member] = LogIndex{oracle.applied};
    if (oracle.full) group.full.insert(member);
    if (oracle.leads) group.leader = member;
  }
  return group;
}

/// The servers of one role that are to stop.
struct PlannedStop {
  Party::Role role;
  const std::vector<Fault>& faults;
  std::set<NodeId> members{};

  bool remains_in(const RangeHealth& group, const Party& party) const {
    return party.role == role && group.up.contains(NodeId{party.id}) && !members.contains(NodeId{party.id});
  }

  /// Why a replica does not count towards a majority; empty: it does.
  std::string weakness(const RangeHealth& earlier, const RangeHealth& group, const proto::ReplicaInfo& replica) const {
    if (!group.up.contains(replica.node)) return "is down";
    if (!DDB_KEEPS("DG20")) return {};
    if (group.full.contains(replica.node)) return "has a full disk";
    if (std::ranges::count(group.damaged_replicas, replica.id) != 0) return "has a damaged replica";
    for (const Fault& fault : faults) {
      if (fault.who.role != role || fault.who.id != replica.node.value || fault.cause == Cause::false_clock) continue;
      if (!fault.peer) return fmt::format("is unhealthy ({})", topic_of(fault.cause));
      if (remains_in(group, *fault.peer)) return "has a bad link to " + fault.peer->name();
    }
    const auto own = group.applied_by.find(replica.node);
    const auto was_ahead = [&](const auto& other) { return other.second > own->second; };
    return own == group.applied_by.end() || std::ranges::any_of(earlier.applied_by, was_ahead) ? "lags" : "";
  }

  Result<void> check(const std::string& name, const RangeHealth& earlier, const RangeHealth& group) const {
    // One look cannot tell a voter that is down from one that answers late.
    if (group.voters() == 1 || (is_down(earlier) && is_down(group))) return {};
    bool is_affected = false;
    std::set<NodeId> healthy;
    std::string reasons;
    for (const proto::ReplicaInfo& replica : group.descriptor.replicas) {
      if (members.contains(replica.node)) {
        // A leader without a visible quorum may owe it to a voter that is silent only to us.
        is_affected |= group.up.contains(replica.node) || !group.has_quorum();
      } else if (const std::string why = weakness(earlier, group, replica); why.empty()) {
        healthy.insert(replica.node);
      } else {
        reasons += fmt::format("{} {} {}", reasons.empty() ? ", because" : " and", Party{role, replica.node.value}.name(), why);
      }
    }
    if (!is_affected || most_voters(group.descriptor, [&](NodeId node) { return healthy.contains(node); })) return {};
    return fail(Code::try_again, name + " would lose its majority" + reasons,
                reasons.empty() ? "stop fewer servers, or add one first" : "see ddb-status");
  }
};

}  // namespace

Result<void> check_stop(const ClusterHealth& earlier, const ClusterHealth& now, const std::vector<std::string>& places) {
  const RangeHealth oracle = oracle_as_range(now);
  if (const auto& error = now.no_metadata ? now.no_metadata : earlier.no_metadata) {
    if (error->code == Code::refused) return std::unexpected(*error);
    if (now.cluster == 0 || !oracle.has_quorum()) return fail(Code::unavailable, "most of the oracle is down", "see ddb-status");
    return fail(Code::try_again, "the state of the ranges is unknown: " + error->message, "see ddb-status");
  }

  PlannedStop oracles{Party::Role::oracle, now.faults}, nodes{Party::Role::node, now.faults};
  for (const std::string& place : places) {
    bool is_known = false;
    const auto add = [&](PlannedStop& stop, NodeId id, const std::string& address) {
      if (!is_at_place(address, place)) return;
      stop.members.insert(id);
      is_known = true;
    };
    for (const OracleHealth& member : now.oracles) add(oracles, NodeId{member.id}, member.address);
    for (const NodeHealth& node : now.nodes) add(nodes, node.info.node, node.info.address);
    if (!is_known)
      return fail(Code::not_found, "no oracle or node is at \"" + place + '"', "ddb-status versions lists their addresses");
  }

  if (auto kept = oracles.check("the oracle", oracle_as_range(earlier), oracle); !kept) return kept;
  for (const auto& [id, range] : now.ranges) {
    if (!range.is_alive()) continue;
    const auto before = earlier.ranges.find(id);
    auto kept = nodes.check(fmt::format("range {}", id.value), before != earlier.ranges.end() ? before->second : range, range);
    if (!kept) return kept;
  }
  return {};
}

}  // namespace ddb::keeper
