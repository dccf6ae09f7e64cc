// Adds missing replicas, and moves those that are damaged, or on nodes that are dead, slow, full or drained.
#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"
#include "policy/round.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

constexpr Duration region_patience = std::chrono::hours{1};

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

/// SK14: a slow replica is better than a missing one. A disk that hangs would never finish its copy.
std::vector<StoreState> admit_slow(const Round& round, std::vector<StoreState> stores) {
  for (StoreState& store : stores) {
    if (!store.slow || !DDB_KEEPS("SK14.spare")) continue;
    const auto said = std::ranges::find(round.figures.said, store.place.store, &proto::FiguresReply::store);
    store.slow = said->vitals.ailment == proto::Ailment::stalled_disk;
  }
  return stores;
}

enum class Distance : uint8_t { any, kept };  // of a new replica from the others, compared with the one that it replaces

/// What the node has of the range goes to another one, as `ddb-split drain` would have it.
bool replace(Round& round, Job job, RangeView& range, const Place& from, const std::string& why,
             Distance distance = Distance::any) {
  const RangeState state{range.range, range.leader, {}, {}};
  const auto& rule = round.places.at(range.range.span.start).rule;
  const StoreId leaver = from.store;
  const auto stores = bar_others(round.snapshot.stores(), rule, leaver);
  auto goal = evacuate(state, leaver, stores);
  if (!goal && job == Job::repair && distance == Distance::any) goal = evacuate(state, leaver, admit_slow(round, stores));
  if (!goal) {
    round.tell(job, range, fmt::format("{}: {}: {}", why, goal.error().message, goal.error().hint));
    return false;
  }
  if (goal->present.empty()) return false;  // a learner, which goes with the next change
  const Place to = goal->present.front();
  if (distance == Distance::kept && !keeps_apart(state, leaver, to.store, stores)) {
    round.tell(job, range, why + ": a move would bring replicas closer together: start another node in its locality");
    return false;
  }
  if (!round.can_copy(range, to.node)) {
    round.postpone(job, range);
    return false;
  }
  round.act(job, range, why, MoveAction{from, to, readers_of(round, range)});
  return true;
}

/// Why a node does not answer, and how long its replicas still wait for it.
struct Absence {
  std::string reason;
  Duration left{};
};

/// Returns nullopt if the node answers.
std::optional<Absence> absence_of(const Round& round, NodeId id) {
  const auto found = round.snapshot.nodes.find(id);
  if (found == round.snapshot.nodes.end()) return Absence{fmt::format("node {} is written off", id.value)};  // N4
  const NodeView& node = found->second;
  if (node.store.answers) return std::nullopt;
  if (round.replacements.contains(id))  // U20
    return Absence{fmt::format("node {} is replaced by node {}", id.value, round.replacements.at(id).value)};
  const Duration patience =
      is_region_silent(round.snapshot, node) ? std::max(region_patience, round.limits.repair_after) : round.limits.repair_after;
  return Absence{fmt::format("node {} is silent for {}", id.value, text_of(node.silent)), patience - node.silent};
}

void replace_absent(Round& round, RangeView& range) {
  for (const auto& replica : range.range.replicas) {
    const auto absence = absence_of(round, replica.node);
    if (!absence || replica.role == proto::ReplicaRole::learner) continue;
    const std::string& silent = absence->reason;
    const uint64_t living = round.snapshot.count_living(range.range), voters = count_voters(range.range);
    if (absence->left > Duration{}) {
      if (round.is_asked(range))
        round.tell(Job::repair, range, fmt::format("{}: copied elsewhere in {}", silent, text_of(absence->left)));
    } else if (living * 2 <= voters) {
      round.tell(
          Job::repair, range,
          fmt::format("{}: {} of {} replicas are left, too few to agree: start their nodes, or see ddb-split recover-quorum",
                      silent, living, voters));
      return;
    } else if (!round.is_free(Job::repair, range, true) ||
               replace(round, Job::repair, range, {replica.store, replica.node}, silent)) {
      return;
    }
  }
}

/// A change that was given up halfway leaves a learner. On a node that is gone it keeps the range awake, and its log long, until some
/// other change, which may never come.
void forget_learner(Round& round, RangeView& range) {
  std::string gone;
  for (const auto& replica : range.range.replicas) {
    if (replica.role != proto::ReplicaRole::learner) continue;
    const auto found = round.snapshot.nodes.find(replica.node);
    const bool is_listed = found != round.snapshot.nodes.end();
    if (is_listed && found->second.silent < round.limits.repair_after && !round.replacements.contains(replica.node))
      return;  // somebody may be at it
    gone = is_listed ? "silent for " + text_of(found->second.silent) : "written off";
  }
  if (gone.empty() || !readers_of(round, range).empty()) return;
  if (!round.is_free(Job::repair, range)) return;
  round.act(Job::repair, range, "a replica that never voted is on a node that is " + gone, ReadersAction{});
}

/// U26.
void undo_interrupted_move(Round& round, RangeView& range) {
  if (!round.memory.moving.contains(range.range.id) || !DDB_KEEPS("U26") || !round.is_free(Job::repair, range)) return;
  if (count_voters(range.range) + readers_of(round, range).size() == range.range.replicas.size())
    round.memory.moving.erase(range.range.id);
  else round.act(Job::repair, range, "an interrupted move has left a replica that never voted", ReadersAction{});
}

/// U21. Returns false if the range has enough voters.
bool add_missing(Round& round, RangeView& range) {
  const WantedReplicas wanted = round.wanted(range);
  const uint64_t voters = count_voters(range.range);
  if (voters >= wanted.voters) return false;
  const RangeState state{range.range, range.leader, {}, {}};
  const auto stores = round.snapshot.stores();
  const auto& rule = round.places.at(range.range.span.start).rule;
  // Y4 leaves a range alone whose rule cannot be kept, but not with fewer copies than it would have without the rule.
  if (!round.places.borders(range.range.span).empty() ||
      (rule && (voters >= round.limits.replicas || arrange(state, *rule, stores)))) {
    round.explain(Job::repair, range, "it has too few replicas, and a rule places them: see the next line");
    return true;
  }
  const std::string why = fmt::format("it has {} of the {} replicas that {} asks for", voters, wanted.voters, wanted.source);
  ReplicaGoal goal{spare_places(state, wanted.voters - voters, stores, rule)};
  if (goal.present.empty()) goal.present = spare_places(state, wanted.voters - voters, admit_slow(round, stores), rule);
  keep_readers(round, range, goal);
  if (goal.present.empty()) {
    round.tell(Job::repair, range, why + ", and no node can take another: start a node, undrain one, or make room on one");
  } else if (!can_copy_all(round, range, goal)) {
    round.postpone(Job::repair, range);
  } else if (round.is_free(Job::repair, range, true)) {
    round.act(Job::repair, range, why,
              PlaceAction{.voters = wanted.voters, .goal = std::move(goal), .by_rule = rule.has_value()});
  }
  return true;
}

/// H1. Returns false if no voter is damaged.
bool replace_damaged(Round& round, RangeView& range) {
  if (range.figures == nullptr) return false;
  for (const ReplicaId id : range.figures->damaged) {
    const auto* replica = proto::find_replica(range.range, id);
    if (replica == nullptr || replica->role == proto::ReplicaRole::learner) continue;
    if (round.is_free(Job::repair, range, true))
      replace(round, Job::repair, range, {replica->store, replica->node},
              fmt::format("its replica on node {} is damaged", replica->node.value));
    return true;
  }
  return false;
}

/// SK14. A slow replica still holds its copy, so it is not traded for one that stands closer to the others (Y1).
/// Returns false if no voter is on a slow store.
bool replace_slow(Round& round, RangeView& range) {
  bool has_slow = false;
  for (const auto& replica : range.range.replicas) {
    if (replica.role == proto::ReplicaRole::learner) continue;
    const NodeView& node = round.snapshot.nodes.at(replica.node);
    if (!node.store.slow) continue;
    has_slow = true;
    const std::string why = fmt::format("node {} is much slower than others for {}", replica.node.value, text_of(node.slow));
    if (const Duration left = round.limits.repair_after - node.slow; left > Duration{}) {
      if (round.is_asked(range)) round.tell(Job::repair, range, fmt::format("{}: moved elsewhere in {}", why, text_of(left)));
    } else if (!round.is_free(Job::repair, range) || replace(round, Job::repair, range, node.store.place, why, Distance::kept)) {
      break;
    }
  }
  return has_slow;
}

void repair_one(Round& round, RangeView& range, uint64_t living) {
  if (living < count_voters(range.range)) return replace_absent(round, range);
  const bool is_weak = replace_damaged(round, range) || add_missing(round, range) || replace_slow(round, range);
  if (!range.busy) forget_learner(round, range);
  if (!range.busy) undo_interrupted_move(round, range);
  if (is_weak || range.busy || !round.is_asked(range)) return;
  const WantedReplicas wanted = round.wanted(range);
  round.tell(Job::repair, range,
             fmt::format("no: all its replicas are on nodes that answer, and {} asks for {}", wanted.source, wanted.voters));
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
  for (RangeView& range : round.snapshot.ranges) order.emplace_back(round.snapshot.count_living(range.range), &range);
  std::ranges::stable_sort(order, {}, [](const auto& one) { return one.first; });
  for (const auto& [living, range] : order) repair_one(round, *range, living);
}

void make_room(Round& round) {
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.answers || !node.store.full) continue;
    const std::string why = fmt::format("the disk of node {} is nearly full", id.value);
    for (RangeView* range : ranges_on(round, id)) {
      // Where one finds no place, no other would.
      if (round.is_free(Job::room, *range) && !replace(round, Job::room, *range, node.store.place, why)) break;
    }
  }
}

void drain_nodes(Round& round) {
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.draining || !node.store.answers) continue;
    for (RangeView* range : ranges_on(round, id)) {
      if (round.is_free(Job::drain, *range))
        replace(round, Job::drain, *range, node.store.place, fmt::format("node {} is drained", id.value));
    }
  }
}

}  // namespace ddb::policy
