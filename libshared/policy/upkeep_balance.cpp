// Nodes that have more to do, or to keep, than others (U9).
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "policy/round.hpp"
#include "proto/process.hpp"

namespace ddb::policy {

namespace {

constexpr double load_min = 0.25;       // less on one node is no trouble
constexpr double excess_min = 1.0 / 3;  // of its own that the busiest has more than the idlest
// Moves for one kind of load in a round: so many, and one more for so many ranges that were reported.
constexpr size_t load_moves_min = 10;
constexpr size_t ranges_per_load_move = 10;
constexpr size_t weight_steps_max = 100;  // in a round; each looks at all reported ranges
constexpr double weight_step = 1.0 / 8;   // of the difference, before the fullest and the emptiest node are found again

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

/// At most half of the difference: so it never goes back for the same reason. What has less than a tenth of `mean`, of the ranges
/// there, would only lose its leader.
bool is_worth_moving(double size, double mean, double excess) { return size > mean / 10 && size <= excess / 2; }

/// The largest that is worth moving. `suits` is asked of few.
template <class Fits>
RangeView* choose(
    Round& round, const Pool& pool, const std::map<RangeId, Moves>& known, const Gap& gap, RangeMeasure measure, double mean,
    Fits fits, const std::function<bool(const RangeView&)>& suits = [](const RangeView&) { return true; }) {
  RangeView* best = nullptr;
  for (RangeView& range : round.snapshot.ranges) {
    const double size = measure(range);
    if (!is_worth_moving(size, mean, gap.excess) || !fits(range) || (best != nullptr && size <= measure(*best))) continue;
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

/// Plans the moves that even out the data of one pool.
class WeightBalance {
 public:
  WeightBalance(Round& round, const Pool& pool) : round_{round}, pool_{pool} {}

  void run() {
    // Asked before any move is planned: those that still wait in the queue are planned anew by the next round.
    if (!has_lasted(round_, pool_.of("replicas"), gap().uneven)) return;
    for (const RangeView& range : round_.snapshot.ranges) {
      for (const auto& replica : range.range.replicas) add_partners(range, {}, replica.node);
    }
    for (size_t i = 0; i < weight_steps_max && step(gap()); ++i) {
    }
    if (planned_.copies > 0 && gap().uneven) count_rest();
  }

 private:
  Gap gap() const {
    return find_gap(round_, pool_, weight_of, 0, [](const NodeView& node) { return takes_replicas(node.store); });
  }

  void add_partners(const RangeView& range, NodeId from, NodeId to) {
    for (const auto& replica : range.range.replicas) {
      if (replica.node != from) partners_.emplace(std::minmax(replica.node, to));
    }
  }

  /// The fewest new partners first (U19), then followers, because nobody notices when they go, then the largest.
  auto candidates(NodeId from, NodeId to) const {
    const auto is_new = [&](const auto& replica) {
      return replica.node != from && !partners_.contains(std::minmax(replica.node, to));
    };
    std::vector<std::tuple<std::ptrdiff_t, bool, double, RangeView*>> order;
    for (RangeView& range : round_.snapshot.ranges) {
      if (!range.busy && votes_on(range, from) && !range.has(to))
        order.emplace_back(std::ranges::count_if(range.range.replicas, is_new), range.led_by() == from, -range.weight, &range);
    }
    std::ranges::sort(order);
    return order;
  }

  bool may_move(const RangeView& range, const Place& from, const Place& to) const {
    return round_.can_copy(range, to.node) && hold_left(round_, round_.memory.moves, range) == Duration{} &&
           pool_.has(round_, range) && keeps_apart({range.range, range.leader, {}, {}}, from.store, to.store, stores_) &&
           !awaits_merge(round_, range) && round_.is_free(Job::balance, range);
  }

  /// Returns false if nothing moves.
  bool step(const Gap& widest) {
    if (!widest.uneven) return false;
    const NodeView &full = *widest.from, &empty = *widest.to;
    const Place from = full.store.place, to = empty.store.place;
    const double mean = full.weight / static_cast<double>(std::max<uint64_t>(full.store.replicas, 1));
    const uint64_t before = planned_.copies;
    for (const auto& [new_partners, leads, size, range] : candidates(from.node, to.node)) {
      if (!is_worth_moving(range->weight, mean, full.weight - empty.weight) || !may_move(*range, from, to)) continue;
      round_.act(Job::balance, *range,
                 fmt::format("node {} keeps as much as {:.1f} full ranges, node {} {:.1f}", from.node.value, full.weight,
                             to.node.value, empty.weight),
                 MoveAction{from, to, readers_of(round_, *range)});
      add_partners(*range, from.node, to.node);
      planned_.add(range->bytes());
      planned_weight_ += range->weight;
      if (new_partners > 0 || full.weight - empty.weight <= (1 - weight_step) * widest.excess) break;
    }
    return planned_.copies > before;
  }

  /// U24. Balancing ends when the full nodes are down to some level, and the empty ones up to two thirds of it. Bisection finds
  /// the level at which these take what those give. The ranges are assumed to be like the planned ones.
  void count_rest() {
    double low = 0, high = gap().from->weight, given = 0;
    for (int i = 0; i < 30; ++i) {
      const double level = (low + high) / 2;
      double taken = given = 0;
      for (const auto& [id, node] : round_.snapshot.nodes) {
        if (!pool_.has(node) || !takes_replicas(node.store)) continue;
        given += std::max(node.weight - level, 0.0);
        taken += std::max((1 - excess_min) * level - node.weight, 0.0);
      }
      (given > taken ? low : high) = level;
    }
    const auto scaled = [&](uint64_t planned) {
      return static_cast<uint64_t>(static_cast<double>(planned) * given / planned_weight_);
    };
    // Pools overlap, so their moves do not add up.
    if (scaled(planned_.copies) > round_.later_balance.copies)
      round_.later_balance = {.copies = scaled(planned_.copies), .bytes = scaled(planned_.bytes)};
  }

  Round& round_;
  const Pool& pool_;
  const std::vector<StoreState> stores_ = round_.snapshot.stores();
  std::set<std::pair<NodeId, NodeId>> partners_;  // U19: nodes that share a range, the lower id first
  Backlog planned_;
  double planned_weight_ = 0;
};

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
  const size_t moves_max = load_moves_min + round.snapshot.ranges.size() / ranges_per_load_move;
  for (const Pool& pool : pools_of(round)) {
    for (const Kind& kind : kinds) {
      for (size_t i = 0; i < moves_max && wait.empty() && even_out_load(round, pool, kind); ++i) {
      }
    }
    if (find_doubtful(round) == nullptr) WeightBalance{round, pool}.run();
  }
  for (const RangeView& range : round.snapshot.ranges) {
    if (!round.is_asked(range)) continue;
    if (wait.empty()) explain_balance(round, range);
    else round.tell(Job::balance, range, wait);
  }
}

}  // namespace ddb::policy
