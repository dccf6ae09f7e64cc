// Replicas that have to go elsewhere: of dead nodes, of full stores, of nodes that are drained.
#include <fmt/format.h>

#include <algorithm>

#include "policy/round.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

constexpr Duration region_patience = std::chrono::hours{1};

uint64_t count_living(const ClusterSnapshot& snapshot, const proto::RangeDescriptor& range) {
  return static_cast<uint64_t>(std::ranges::count_if(range.replicas, [&](const proto::ReplicaInfo& replica) {
    const auto node = snapshot.nodes.find(replica.node);
    return replica.role != proto::ReplicaRole::learner && node != snapshot.nodes.end() && node->second.store.answers;
  }));
}

uint64_t count_voters(const proto::RangeDescriptor& range) {
  return static_cast<uint64_t>(
      std::ranges::count_if(range.replicas, [](const auto& replica) { return replica.role != proto::ReplicaRole::learner; }));
}

/// U13: a whole region that is silent is more likely cut off than lost, and its copies would fill what is left.
bool is_region_silent(const ClusterSnapshot& snapshot, const NodeView& node) {
  if (node.region.empty()) return false;
  bool others = false;
  for (const auto& [id, other] : snapshot.nodes) {
    if (other.region == node.region && other.store.answers) return false;
    others = others || other.region != node.region;
  }
  return others;
}

/// What the node has of the range goes to another one, as `ddb-split drain` would have it.
bool replace(Round& round, Job job, RangeView& range, const NodeView& from, const std::string& why) {
  const RangeState state{range.range, range.leader, {}, {}};
  const auto& rule = round.places.at(range.range.span.start).rule;
  const StoreId leaver = from.store.place.store;
  const auto goal = evacuate(state, leaver, bar_others(round.snapshot.stores(), rule, leaver));
  if (!goal) {
    round.tell(job, range, fmt::format("{}: {}: {}", why, goal.error().message, goal.error().hint));
    return false;
  }
  if (goal->present.empty()) return false;  // a learner, which goes with the next change
  const Place to = goal->present.front();
  if (!round.can_copy(range, to.node)) {
    round.explain(job, range, "due when other copies are done: two at a time go in and out of a node");
    return false;
  }
  round.act(job, range, why, MoveAction{from.store.place, to, readers_of(round, range)});
  return true;
}

void repair_one(Round& round, RangeView& range) {
  for (const auto& replica : range.range.replicas) {
    const auto found = round.snapshot.nodes.find(replica.node);
    if (found == round.snapshot.nodes.end() || found->second.store.answers || replica.role == proto::ReplicaRole::learner)
      continue;
    const NodeView& node = found->second;
    const Duration patience =
        is_region_silent(round.snapshot, node) ? std::max(region_patience, round.limits.repair_after) : round.limits.repair_after;
    const bool replaced = round.replacements.contains(replica.node);  // U20
    const std::string silent =
        replaced ? fmt::format("node {} is replaced by node {}", replica.node.value, round.replacements.at(replica.node).value)
                 : fmt::format("node {} is silent for {}", replica.node.value, text_of(node.silent));
    const uint64_t living = count_living(round.snapshot, range.range), voters = count_voters(range.range);
    if (node.silent < patience && !replaced) {
      if (round.is_asked(range))
        round.tell(Job::repair, range, fmt::format("{}: copied elsewhere in {}", silent, text_of(patience - node.silent)));
    } else if (living * 2 <= voters) {
      round.tell(
          Job::repair, range,
          fmt::format("{}: {} of {} replicas are left, too few to agree: start their nodes, or see ddb-split recover-quorum",
                      silent, living, voters));
      return;
    } else if (!round.is_free(Job::repair, range, true) || replace(round, Job::repair, range, node, silent)) {
      return;
    }
  }
}

/// A change that was given up halfway leaves a learner. On a node that is gone it keeps the range awake, and its log long, until some
/// other change, which may never come.
void forget_learner(Round& round, RangeView& range) {
  const NodeView* gone = nullptr;
  for (const auto& replica : range.range.replicas) {
    if (replica.role != proto::ReplicaRole::learner) continue;
    const auto found = round.snapshot.nodes.find(replica.node);
    if (found == round.snapshot.nodes.end()) return;
    if (found->second.silent < round.limits.repair_after && !round.replacements.contains(replica.node))
      return;  // somebody may be at it
    gone = &found->second;
  }
  if (gone == nullptr || !readers_of(round, range).empty()) return;
  if (!round.is_free(Job::repair, range)) return;
  round.act(Job::repair, range,
            fmt::format("a replica that never voted is on a node that is silent for {}", text_of(gone->silent)), ReadersAction{});
}

/// The coldest first.
std::vector<RangeView*> ranges_on(Round& round, NodeId node) {
  std::vector<RangeView*> ranges;
  for (RangeView& range : round.snapshot.ranges) {
    if (range.has(node)) ranges.push_back(&range);
  }
  std::ranges::stable_sort(ranges, {}, [](const RangeView* range) { return range->load.value_or(Load{}).most(); });
  return ranges;
}

}  // namespace

void repair_ranges(Round& round) {
  std::vector<std::pair<uint64_t, RangeView*>> order;
  for (RangeView& range : round.snapshot.ranges) {
    const uint64_t living = count_living(round.snapshot, range.range);
    if (living < count_voters(range.range)) {
      order.emplace_back(living, &range);
      continue;
    }
    forget_learner(round, range);
    if (!range.busy) round.explain(Job::repair, range, "no: all its replicas are on nodes that answer");
  }
  std::ranges::stable_sort(order, {}, [](const auto& one) { return one.first; });
  for (const auto& [living, range] : order) repair_one(round, *range);
}

void make_room(Round& round) {
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.answers || !node.store.full) continue;
    const std::string why = fmt::format("the disk of node {} is nearly full", id.value);
    for (RangeView* range : ranges_on(round, id)) {
      if (node.snapshots >= snapshots_max) break;
      // Where one finds no place, no other would.
      if (round.is_free(Job::room, *range) && !replace(round, Job::room, *range, node, why)) break;
    }
  }
}

void drain_nodes(Round& round) {
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.draining || !node.store.answers) continue;
    for (RangeView* range : ranges_on(round, id)) {
      if (round.is_free(Job::drain, *range))
        replace(round, Job::drain, *range, node, fmt::format("node {} is drained", id.value));
    }
  }
}

}  // namespace ddb::policy
