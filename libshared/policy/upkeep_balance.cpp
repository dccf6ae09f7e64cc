// Nodes that have more to do, or to keep, than others (U9).
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "policy/round.hpp"
#include "proto/process.hpp"

namespace ddb::policy {

namespace {

constexpr double load_min = 0.25;       // less on one node is no trouble
constexpr double excess_min = 1.0 / 3;  // of its own that the busiest has more than the idlest
constexpr int moves_max = 10;           // in a round

/// Whoever looks only once sees a moment: it has to have been so for a while.
bool has_lasted(Round& round, const std::string& what, bool is_uneven) {
  if (!is_uneven) {
    round.memory.uneven.erase(what);
    return false;
  }
  return time_since(round.memory.uneven.try_emplace(what, round.now).first->second, round.now) >= round.limits.balance_after;
}

/// Nodes that even out among themselves: all of them what has no rule, and those of a region what rules keep there (Y2). So do nodes with
/// equal labels, because Y1 may forbid every move from the fullest node of the cluster to the emptiest.
struct Pool {
  std::string region{};  // both empty: all
  Locality labels{};

  bool has(const NodeView& node) const {
    return labels.empty() ? region.empty() || region_of(node.store.locality) == region : node.store.locality == labels;
  }
  bool has(const Round& round, const RangeView& range) const {
    return !labels.empty() || round.places.at(range.range.span.start).rule.has_value() != region.empty();
  }
  /// Y5: a range has one replica there, so its load can only move together with it.
  bool is_process() const { return proto::share_process(labels, labels); }
  std::string of(std::string_view what) const {
    return region.empty() && labels.empty() ? std::string{what} : fmt::format("{} in {}{}", what, region, labels);
  }
};

std::vector<Pool> pools_of(const Round& round) {
  std::vector<Pool> pools{{}};
  std::set<std::string> regions;
  std::map<Locality, size_t> nodes;
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (!round.places.empty()) regions.insert(region_of(node.store.locality));
    ++nodes[node.store.locality];
  }
  regions.erase(std::string{});
  for (const std::string& region : regions) pools.push_back({.region = region});
  for (const auto& [labels, count] : nodes) {
    if (!labels.empty() && count > 1 && nodes.size() > 1) pools.push_back({.labels = labels});
  }
  return pools;
}

/// One measure at a time, by which a node is the fullest.
using Measure = double (*)(const NodeView&);
using RangeMeasure = double (*)(const RangeView&);

struct Gap {
  NodeView* from = nullptr;
  NodeView* to = nullptr;
  double excess = 0;
  bool uneven = false;
};

template <class Takes>
Gap find_gap(Round& round, const Pool& pool, Measure measure, double min, Takes takes) {
  Gap gap;
  for (auto& [id, node] : round.snapshot.nodes) {
    if (!node.store.answers || !pool.has(node)) continue;
    if (gap.from == nullptr || measure(node) > measure(*gap.from)) gap.from = &node;
    if (takes(node) && (gap.to == nullptr || measure(node) < measure(*gap.to))) gap.to = &node;
  }
  if (gap.from == nullptr || gap.to == nullptr || gap.from == gap.to) return gap;
  gap.excess = measure(*gap.from) - measure(*gap.to);
  gap.uneven = measure(*gap.from) >= min && gap.excess > excess_min * measure(*gap.from);
  return gap;
}

bool votes_on(const RangeView& range, NodeId node) {
  return std::ranges::any_of(range.range.replicas, [&](const auto& replica) {
    return replica.node == node && replica.role == proto::ReplicaRole::voter;
  });
}

/// Y1: whose replica may go from one node to the other without standing closer to the rest.
auto apart(const Round& round, const Place& from, const Place& to) {
  return [stores = round.snapshot.stores(), from, to](const RangeView& range) {
    return keeps_apart({range.range, range.leader, {}, {}}, from.store, to.store, stores);
  };
}

/// The largest that is at most half of the difference: so it never goes back for the same reason. What has less than a tenth of `mean`, of
/// the ranges there, would only lose its leader. `suits` is asked of few.
template <class Fits>
RangeView* choose(
    Round& round, const Pool& pool, const std::map<RangeId, Moves>& known, const Gap& gap, RangeMeasure measure, double mean,
    Fits fits, const std::function<bool(const RangeView&)>& suits = [](const RangeView&) { return true; }) {
  RangeView* best = nullptr;
  for (RangeView& range : round.snapshot.ranges) {
    const double size = measure(range);
    if (size <= mean / 10 || size > gap.excess / 2 || !fits(range) || (best != nullptr && size <= measure(*best))) continue;
    if (hold_left(round, known, range) == Duration{} && pool.has(round, range) && suits(range) &&
        round.is_free(Job::balance, range))
      best = &range;
  }
  return best;
}

struct Kind {
  const char* name;
  Measure of_node;
  RangeMeasure of_range;
};
constexpr Kind kinds[] = {
    {"requests", [](const NodeView& node) { return node.load.requests; },
     [](const RangeView& range) { return range.load ? range.load->requests : 0; }},
    {"core time", [](const NodeView& node) { return node.load.core; },
     [](const RangeView& range) { return range.load ? range.load->core : 0; }},
    {"traffic", [](const NodeView& node) { return node.load.network; },
     [](const RangeView& range) { return range.load ? range.load->network : 0; }},
};
double weight_of(const NodeView& node) { return node.weight; }
double weight_in_ranges(const RangeView& range) { return range.weight; }

std::string compare_text(const char* what, const Gap& gap, double from, double to) {
  return fmt::format("node {} has {:.0f} % of a full range's {}, node {} {:.0f} %", gap.from->store.place.node.value, 100 * from,
                     what, gap.to->store.place.node.value, 100 * to);
}

/// Whose replica goes when one comes to `to`: of those that would not stand farther from the rest, and do not lead, the fullest node's.
const NodeView* find_leaver(const Round& round, const Pool& pool, const RangeView& range, const Place& to,
                            const std::vector<StoreState>& stores) {
  const NodeView* leaver = nullptr;
  for (const auto& replica : range.range.replicas) {
    const auto node = round.snapshot.nodes.find(replica.node);
    const bool stays = replica.node == range.led_by() && range.range.replicas.size() > 1 && !pool.is_process();
    if (node == round.snapshot.nodes.end() || stays) continue;
    if (!pool.has(node->second) || (leaver != nullptr && node->second.weight <= leaver->weight)) continue;
    if (keeps_apart({range.range, range.leader, {}, {}}, replica.store, to.store, stores)) leaver = &node->second;
  }
  return leaver;
}

/// A leader goes where a replica is; else a replica is made where a leader could go.
bool even_out_load(Round& round, const Pool& pool, const Kind& kind) {
  const Gap gap = find_gap(round, pool, kind.of_node, load_min, [](const NodeView& node) { return takes_leaders(node.store); });
  if (!has_lasted(round, pool.of(kind.name), gap.uneven)) return false;
  const NodeId from = gap.from->store.place.node;
  const Place to = gap.to->store.place;
  const std::string why = compare_text(kind.name, gap, kind.of_node(*gap.from), kind.of_node(*gap.to));
  const double mean = kind.of_node(*gap.from) / static_cast<double>(std::max<uint64_t>(gap.from->leaders, 1));
  if (RangeView* range = choose(round, pool, round.memory.leads, gap, kind.of_range, mean, [&](const RangeView& one) {
        return one.led_by() == from && !one.together && votes_on(one, to.node);
      })) {
    const auto heir = std::ranges::find(range->range.replicas, to.node, &proto::ReplicaInfo::node);
    round.act(Job::balance, *range, why, LeadAction{heir->id, to.node});
    return true;
  }
  if (!takes_replicas(gap.to->store)) return false;
  const auto stores = round.snapshot.stores();
  const auto fits = [&](const RangeView& one) {
    return one.led_by() == from && !one.together && !one.has(to.node) && round.can_copy(one, to.node);
  };
  const auto suits = [&](const RangeView& one) { return find_leaver(round, pool, one, to, stores) != nullptr; };
  RangeView* range = choose(round, pool, round.memory.moves, gap, kind.of_range, mean, fits, suits);
  if (range == nullptr) return false;
  const Place leaver = find_leaver(round, pool, *range, to, stores)->store.place;
  round.act(Job::balance, *range, why, MoveAction{leaver, to, readers_of(round, *range)});
  return true;
}

/// U19: those that share a range with the node.
std::set<NodeId> partner_nodes(const ClusterSnapshot& snapshot, NodeId node) {
  std::set<NodeId> partners;
  for (const RangeView& range : snapshot.ranges) {
    if (!range.has(node)) continue;
    for (const auto& replica : range.range.replicas) partners.insert(replica.node);
  }
  return partners;
}

bool even_out_weight(Round& round, const Pool& pool) {
  const Gap gap = find_gap(round, pool, weight_of, 0, [](const NodeView& node) { return takes_replicas(node.store); });
  if (!has_lasted(round, pool.of("replicas"), gap.uneven)) return false;
  const NodeId from = gap.from->store.place.node;
  const Place to = gap.to->store.place;
  // The fewest new partners first (U19), and then followers: nobody notices when they go.
  const auto cost = [from, partners = partner_nodes(round.snapshot, to.node)](const RangeView& range) {
    const auto is_new = [&](const auto& replica) { return replica.node != from && !partners.contains(replica.node); };
    return std::pair{std::ranges::count_if(range.range.replicas, is_new), range.led_by() == from};
  };
  const auto fits = [&](const RangeView& range) {
    return votes_on(range, from) && !range.has(to.node) && round.can_copy(range, to.node);
  };
  const auto suits = [&round, stays_apart = apart(round, gap.from->store.place, to)](const RangeView& range) {
    return stays_apart(range) && !awaits_merge(round, range);
  };
  const double mean = gap.from->weight / static_cast<double>(std::max<uint64_t>(gap.from->store.replicas, 1));
  std::set<std::pair<std::ptrdiff_t, bool>> costs;
  for (const RangeView& one : round.snapshot.ranges) {
    if (fits(one)) costs.insert(cost(one));
  }
  RangeView* range = nullptr;
  for (auto least = costs.begin(); range == nullptr && least != costs.end(); ++least) {
    const auto is_cheapest = [&](const RangeView& one) { return fits(one) && cost(one) == *least; };
    range = choose(round, pool, round.memory.moves, gap, weight_in_ranges, mean, is_cheapest, suits);
  }
  if (range == nullptr) return false;
  round.act(Job::balance, *range,
            fmt::format("node {} keeps as much as {:.1f} full ranges, node {} {:.1f}", from.value, gap.from->weight,
                        to.node.value, gap.to->weight),
            MoveAction{gap.from->store.place, to, readers_of(round, *range)});
  return true;
}

void explain_balance(Round& round, const RangeView& range) {
  if (!round.is_asked(range) || range.busy || range.together) return;
  const auto node = round.snapshot.nodes.find(range.led_by());
  if (node == round.snapshot.nodes.end()) return round.tell(Job::balance, range, "no: nobody leads it");
  if (const Duration left = hold_left(round, round.memory.leads, range); left > Duration{}) {
    return round.tell(Job::balance, range, fmt::format("no: its leader has moved, and stays for {}", text_of(left)));
  }
  const Load load = range.load.value_or(Load{});
  round.tell(Job::balance, range,
             fmt::format("no: it is {:.0f} % of what node {}, which leads it, has to do; no move would even out the nodes",
                         node->second.load.most() > 0 ? 100 * load.most() / node->second.load.most() : 0, node->first.value));
}

/// U4: whoever leads since a moment ago would look idle. Of very many ranges some always are: there those count that are asked much.
bool matters(const Round& round, const RangeView& range) {
  if (!range.leader || range.load) return false;
  return round.snapshot.whole ||
         (range.figures != nullptr && range.figures->requests_per_1000s > 10 * round.limits.split_requests);
}

/// Empty: now.
std::string why_not_now(const Round& round) {
  if (const NodeView* doubtful = find_doubtful(round))
    return fmt::format("not now: node {} is silent for {}, and may be back", doubtful->store.place.node.value,
                       text_of(doubtful->silent));
  for (const auto& [id, node] : round.snapshot.nodes) {
    if (node.unmeasured > node.leaders / 20)
      return fmt::format("not now: the figures of {} ranges that node {} leads are younger than a minute", node.unmeasured,
                         id.value);
  }
  for (const RangeView& range : round.snapshot.ranges) {
    if (matters(round, range))
      return fmt::format("not now: the figures of range {} are younger than a minute", range.range.id.value);
  }
  return {};
}

}  // namespace

Duration hold_left(const Round& round, const std::map<RangeId, Moves>& known, const RangeView& range) {
  const auto moves = known.find(range.range.id);
  if (moves == known.end()) return {};
  return std::max(Duration{}, hold_of(moves->second.times) - time_since(moves->second.last, round.now));
}

void balance_nodes(Round& round) {
  const std::string wait = why_not_now(round);
  if (wait.empty()) gather_leaders(round);
  for (const Pool& pool : pools_of(round)) {
    for (const Kind& kind : kinds) {
      for (int i = 0; i < moves_max && wait.empty() && even_out_load(round, pool, kind); ++i) {
      }
    }
    for (int i = 0; i < moves_max && find_doubtful(round) == nullptr && even_out_weight(round, pool); ++i) {
    }
  }
  for (const RangeView& range : round.snapshot.ranges) {
    if (!round.is_asked(range)) continue;
    if (wait.empty()) explain_balance(round, range);
    else round.tell(Job::balance, range, wait);
  }
}

}  // namespace ddb::policy
