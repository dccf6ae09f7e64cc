#include "policy/scatter.hpp"

#include <algorithm>
#include <functional>

#include "base/rule.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

// What a choice must gain, in multiples of the part's load.
constexpr double transfer_cost = 0.1;
constexpr double copy_cost = 0.5;
constexpr double new_partner_cost = 2.5;  // above 2, so that three nodes that lead a part each follow one another

void apply_move(proto::RangeDescriptor& range, const Change& move) {
  for (auto& replica : range.replicas) {
    if (replica.store != move.from.store) continue;
    replica.store = move.to.store;
    replica.node = move.to.node;
  }
}

}  // namespace

Scatter::Scatter(const Round& round) : round_{round}, stores_{round.snapshot.stores()} {
  for (const auto& [id, node] : round.snapshot.nodes) usage_[id].led = usage_[id].stored = node.unlisted.most();
  for (const RangeView& range : round.snapshot.ranges) {
    if (!range.scattering) count(range.range, range.led_by(), recent_load(range));
  }
  for (const SplitAction* split : round.splits_under_way) {
    for (const SplitPart& part : split->parts) {
      usage_[part.leader.node].led += part.load;
      for (const Change& move : part.moves) usage_[move.to.node].stored += part.load;
    }
  }
}

std::vector<SplitPart> Scatter::plan(const RangeView& range, const LoadCut& cut) {
  const std::vector<double>& shares = cut.shares;
  const double load = recent_load(range);
  count(range.range, range.led_by(), -load);
  std::multimap<double, size_t, std::greater<>> largest_first;
  for (size_t i = 0; i < shares.size(); ++i) largest_first.emplace(shares[i], i);
  const bool copies = may_copy(range) && (cut.kind != CutKind::rows || !is_ascending(*range.figures));
  std::vector<SplitPart> parts(shares.size());
  for (const auto& [share, i] : largest_first) {
    RangeState state{range.range, range.leader, {}};
    parts[i].load = share * load;
    choose_leader(state, range.led_by(), copies, parts[i]);
    if (copies) choose_followers(state, parts[i]);
    count(state.range, parts[i].leader.node, parts[i].load);
  }
  return parts;
}

/// RangeView::load would not do: for a minute after a split it gives the whole load to the first part.
double Scatter::recent_load(const RangeView& range) const {
  if (range.figures == nullptr) return 0;
  if (!range.figures->steps.empty()) return load_of_minute(range.figures->steps, round_.limits).most();
  return static_cast<double>(range.figures->requests_per_1000s) / 1000 / static_cast<double>(round_.limits.split_requests);
}

void Scatter::count(const proto::RangeDescriptor& range, NodeId leader, double load) {
  usage_[leader].led += load;
  for (const auto& replica : range.replicas) {
    Usage& usage = usage_[replica.node];
    usage.stored += load;
    for (const auto& other : range.replicas) usage.partners.insert(other.node);
  }
}

/// A move would drop the range's readers, and with a silent replica it could cost the quorum.
bool Scatter::may_copy(const RangeView& range) const {
  return DDB_KEEPS("GR3.move") && std::ranges::all_of(range.range.replicas, [&](const auto& replica) {
           const auto node = round_.snapshot.nodes.find(replica.node);
           return replica.role == proto::ReplicaRole::voter && node != round_.snapshot.nodes.end() && node->second.store.answers;
         });
}

/// Y1, Y5. A replica stays in its region, which satisfies any rule (Y2) and leaves the latency of commits as it is.
bool Scatter::may_move(const RangeState& state, const proto::ReplicaInfo& from, const StoreState& to) const {
  const NodeView& target = round_.snapshot.nodes.at(to.place.node);
  return takes_replicas(to) && target.copies < large_copies_max && proto::find_replica(state.range, to.place.store) == nullptr &&
         target.region == round_.snapshot.nodes.at(from.node).region && keeps_apart(state, from.store, to.place.store, stores_);
}

void Scatter::choose_leader(RangeState& state, NodeId present, bool copies, SplitPart& part) {
  const NodeView& old = round_.snapshot.nodes.at(present);
  const bool has_rule = round_.places.at(state.range.span.start).rule.has_value();
  part.leader = old.store.place;
  double least = usage_[present].led;
  for (const auto& [id, node] : round_.snapshot.nodes) {
    const auto* replica = proto::find_replica(state.range, node.store.place.store);
    const double cost = usage_[id].led + part.load * (replica != nullptr ? transfer_cost : copy_cost);
    if (cost >= least || !takes_leaders(node.store) || (has_rule && node.region != old.region)) continue;
    const proto::ReplicaInfo* leaver = nullptr;  // a follower, if one may go: that saves an election
    for (const auto& from : state.range.replicas) {
      if (copies && (leaver == nullptr || leaver->node == present) && may_move(state, from, node.store)) leaver = &from;
    }
    if (replica != nullptr ? replica->role != proto::ReplicaRole::voter : leaver == nullptr) continue;
    least = cost;
    part.leader = node.store.place;
    part.moves.clear();
    if (leaver != nullptr) part.moves.push_back({{leaver->store, leaver->node}, part.leader});
  }
  for (const Change& move : part.moves) apply_move(state.range, move);
}

void Scatter::choose_followers(RangeState& state, SplitPart& part) {
  const std::set<NodeId>& partners = usage_[part.leader.node].partners;
  const auto cost_at = [&](NodeId node) {
    return usage_[node].stored + (partners.contains(node) ? 0 : new_partner_cost * part.load);
  };
  for (const auto& from : state.range.replicas) {
    if (from.node == part.leader.node) continue;
    const StoreState* best = nullptr;
    double least = cost_at(from.node) - copy_cost * part.load;
    for (const StoreState& to : stores_) {
      const bool has_left = std::ranges::count(part.moves, to.place, &Change::from) > 0;
      if (has_left || cost_at(to.place.node) >= least || !may_move(state, from, to)) continue;
      best = &to;
      least = cost_at(to.place.node);
    }
    if (best == nullptr) continue;
    part.moves.push_back({{from.store, from.node}, best->place});
    apply_move(state.range, part.moves.back());
  }
}

}  // namespace ddb::policy
