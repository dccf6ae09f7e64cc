// Ranges that transactions write together (U16).
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <vector>

#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "policy/round.hpp"

namespace ddb::policy {

namespace {

constexpr uint64_t joint_min = 600;       // prepares in a minute; fewer are not worth an election
constexpr double joint_share_min = 0.02;  // of a range's requests, that tie it to one other
// Of the core time that one range may have, for the node that leads them all.
constexpr double gather_core_max = 0.8;
constexpr double keep_core_max = 1.0;

using Group = std::vector<RangeView*>;

/// Places in `ranges` of those that have the anchors of enough of this range's transactions.
std::set<size_t> partners_of(const std::vector<RangeView>& ranges, const RangeView& range) {
  std::set<size_t> partners;
  if (range.figures == nullptr) return partners;
  for (const Bytes& anchor : range.figures->anchors) {
    const auto next =
        std::ranges::upper_bound(ranges, anchor, {}, [](const RangeView& one) -> const Bytes& { return one.range.span.start; });
    if (next != ranges.begin()) partners.insert(static_cast<size_t>(next - ranges.begin()) - 1);
  }
  std::erase_if(partners, [&](size_t other) { return tying_prepares(range, ranges[other]) == 0; });
  return partners;
}

/// Rules say themselves where ranges are led (Y2).
std::map<size_t, Group> find_groups(Round& round) {
  std::vector<RangeView>& ranges = round.snapshot.ranges;
  std::vector<size_t> parent(ranges.size());
  std::iota(parent.begin(), parent.end(), size_t{0});
  const auto root = [&](size_t at) {
    while (parent[at] != at) at = parent[at] = parent[parent[at]];
    return at;
  };
  const auto may_go = [&](size_t at) {
    return ranges[at].load && ranges[at].leader && !round.places.at(ranges[at].range.span.start).rule;
  };
  for (size_t i = 0; i < ranges.size(); ++i) {
    for (const size_t other : partners_of(ranges, ranges[i])) {
      if (may_go(i) && may_go(other)) parent[root(other)] = root(i);
    }
  }
  std::map<size_t, Group> groups;
  for (size_t i = 0; i < ranges.size(); ++i) {
    if (root(i) != i) groups.try_emplace(root(i), Group{&ranges[root(i)]}).first->second.push_back(&ranges[i]);
  }
  return groups;
}

const proto::ReplicaInfo* voter_on(const RangeView& range, NodeId node) {
  const auto found = std::ranges::find(range.range.replicas, node, &proto::ReplicaInfo::node);
  return found != range.range.replicas.end() && found->role == proto::ReplicaRole::voter ? &*found : nullptr;
}

/// Of the nodes that could lead all of them, the one to which the least load has to move; zero: none has the time.
NodeId find_host(const Round& round, const Group& group) {
  NodeId best;
  double least = 0;
  for (const auto& [id, node] : round.snapshot.nodes) {
    bool votes = takes_leaders(node.store);
    bool leads_all = true;
    double more = 0;
    for (const RangeView* range : group) {
      votes = votes && voter_on(*range, id) != nullptr;
      leads_all = leads_all && range->led_by() == id;
      more += range->led_by() == id ? 0 : range->load.value_or(Load{}).core;
    }
    if (!votes || node.load.core + more > (leads_all ? keep_core_max : gather_core_max) || (best && more >= least)) continue;
    best = id;
    least = more;
  }
  return best;
}

}  // namespace

double tying_prepares(const RangeView& range, const RangeView& other) {
  const proto::RangeFigures* const said = range.figures;
  if (said == nullptr || said->steps.size() < steps_to_split || said->joint < joint_min || said->anchors.empty()) return 0;
  const auto there =
      std::ranges::count_if(said->anchors, [&](const Bytes& key) { return codec::contains(other.range.span, key); });
  const double prepares =
      static_cast<double>(said->joint) * static_cast<double>(there) / static_cast<double>(said->anchors.size());
  return prepares >= joint_share_min * requests_of_minute(said->steps) ? prepares : 0;
}

void gather_leaders(Round& round) {
  for (const auto& [root, group] : find_groups(round)) {
    const NodeId host = find_host(round, group);
    if (!host) continue;
    const std::string why = fmt::format(
        "it is one of {} ranges that transactions write together, which node {} has the time to lead", group.size(), host.value);
    for (RangeView* range : group) {
      range->together = true;
      if (range->led_by() == host) {
        if (round.is_asked(*range)) round.tell(Job::balance, *range, "no: " + why);
      } else if (const Duration left = hold_left(round, round.memory.leads, *range); left > Duration{}) {
        if (round.is_asked(*range)) round.tell(Job::balance, *range, fmt::format("in {}: {}", text_of(left), why));
      } else if (round.is_free(Job::balance, *range)) {
        round.act(Job::balance, *range, why, LeadAction{voter_on(*range, host)->id, host});
      }
    }
  }
}

}  // namespace ddb::policy
