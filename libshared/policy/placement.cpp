#include "policy/placement.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "proto/process.hpp"
#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

using proto::ReplicaInfo;
using proto::ReplicaRole;

constexpr size_t labels_max = 16;  // that are compared

const StoreState* find(const std::vector<StoreState>& stores, StoreId store) {
  const auto found = std::ranges::find(stores, store, [](const StoreState& state) { return state.place.store; });
  return found == stores.end() ? nullptr : &*found;
}

bool votes(const RangeState& state, StoreId store) {
  const ReplicaInfo* replica = proto::find_replica(state.range, store);
  return replica != nullptr && replica->role != ReplicaRole::learner;
}

/// Of those that vote, but for some.
std::vector<Locality> localities(const RangeState& state, const std::vector<StoreState>& stores,
                                 const std::vector<StoreId>& but) {
  std::vector<Locality> out;
  for (const StoreState& store : stores) {
    if (votes(state, store.place.store) && std::ranges::find(but, store.place.store) == but.end()) out.push_back(store.locality);
  }
  return out;
}

/// Y5.
bool has_sibling(const StoreState& store, const std::vector<Locality>& others) {
  return std::ranges::any_of(others, [&](const Locality& other) { return proto::share_process(store.locality, other); });
}

/// Y1. Up to so many stores that may get a replica that votes, beside those at `there`.
std::vector<Place> choose_places(const RangeState& state, size_t count, const std::vector<StoreState>& stores,
                                 std::vector<Locality> there) {
  std::vector<Place> chosen;
  while (chosen.size() < count) {
    const StoreState* best = nullptr;
    std::tuple<bool, Closeness, uint64_t, Place> least;
    for (const StoreState& store : stores) {
      if (!takes_replicas(store) || votes(state, store.place.store) || std::ranges::find(chosen, store.place) != chosen.end())
        continue;
      if (has_sibling(store, there)) continue;
      const bool is_new = proto::find_replica(state.range, store.place.store) == nullptr;
      std::tuple rank{is_new, closeness(store.locality, there), store.replicas, store.place};
      if (best != nullptr && rank >= least) continue;
      best = &store;
      least = std::move(rank);
    }
    if (best == nullptr) break;
    chosen.push_back(best->place);
    there.push_back(best->locality);
  }
  return chosen;
}

Error no_room(const RangeState& state, size_t missing) {
  return {Code::refused,
          fmt::format("no node can take {} more {} of range {}", missing, missing == 1 ? "replica" : "replicas",
                      state.range.id.value),
          "start another node, undrain one, or make room on one",
          {}};
}

/// So many voters: first those that do not answer, then those of stores that are drained or slow, then who stands closest to the others, then of
/// the fullest; the leader last.
std::vector<StoreId> leavers(const RangeState& state, size_t count, const std::vector<StoreState>& stores) {
  std::vector<StoreId> out;
  while (out.size() < count) {
    std::tuple<bool, bool, bool, Closeness, uint64_t, StoreId> first;
    for (const ReplicaInfo& replica : state.range.replicas) {
      if (replica.role == ReplicaRole::learner || std::ranges::find(out, replica.store) != out.end()) continue;
      const StoreState* store = find(stores, replica.store);
      const bool answers = store != nullptr && store->answers;
      std::vector<StoreId> others = out;
      others.push_back(replica.store);
      Closeness apart = answers ? closeness(store->locality, localities(state, stores, others)) : Closeness{};
      std::ranges::transform(apart, apart.begin(), [](size_t close) { return ~close; });
      apart.resize(labels_max, ~size_t{0});
      const bool is_fit = answers && !store->draining && !store->slow;
      const uint64_t emptiness = answers ? ~store->replicas : 0;
      std::tuple rank{replica.id == state.leader, answers, is_fit, std::move(apart), emptiness, replica.store};
      if (!std::get<StoreId>(first) || rank < first) first = std::move(rank);
    }
    out.push_back(std::get<StoreId>(first));
  }
  return out;
}

}  // namespace

Error refusal(const StoreState& store) {
  const uint64_t node = store.place.node.value;
  if (!store.answers)
    return {Code::refused, fmt::format("node {} does not answer", node), "start it first, or name another one", {}};
  if (store.draining)
    return {Code::refused, fmt::format("node {} is drained", node), "undrain it first, or name another one", {}};
  if (store.slow && !store.full)
    return {Code::refused, fmt::format("node {} is much slower than others", node), "see ddb-status, or name another one", {}};
  return {Code::refused, fmt::format("the disk of node {} is full", node), "make room there, or name another one", {}};
}

Result<ReplicaGoal> spread(const RangeState& state, size_t replicas, const std::vector<StoreState>& stores) {
  const auto voters = static_cast<size_t>(std::ranges::count_if(
      state.range.replicas, [](const ReplicaInfo& replica) { return replica.role != ReplicaRole::learner; }));
  ReplicaGoal goal;
  if (voters >= replicas) {
    goal.absent = leavers(state, voters - replicas, stores);
    return goal;
  }
  const size_t missing = replicas - voters;
  goal.present = choose_places(state, missing, stores, localities(state, stores, {}));
  if (goal.present.size() < missing) return std::unexpected(no_room(state, missing));
  return goal;
}

std::vector<Place> spare_places(const RangeState& state, size_t count, const std::vector<StoreState>& stores,
                                const std::optional<PlaceRule>& rule) {
  return choose_places(state, count, bar_others(stores, rule, {}), localities(state, stores, {}));
}

Result<ReplicaGoal> evacuate(const RangeState& state, StoreId store, const std::vector<StoreState>& stores) {
  ReplicaGoal goal{{}, {store}};
  if (!votes(state, store)) return goal;
  goal.present = choose_places(state, 1, stores, localities(state, stores, {store}));
  if (goal.present.empty()) return std::unexpected(no_room(state, 1));
  return goal;
}

bool keeps_apart(const RangeState& state, StoreId from, StoreId to, const std::vector<StoreState>& stores) {
  const auto others = localities(state, stores, {from});
  const auto closeness_at = [&](StoreId store) {
    const StoreState* there = find(stores, store);
    return there == nullptr ? Closeness{} : closeness(there->locality, others);
  };
  return closeness_at(to) <= closeness_at(from) && !joins_sibling(state, from, to, stores);
}

bool joins_sibling(const RangeState& state, StoreId from, StoreId to, const std::vector<StoreState>& stores) {
  const StoreState* there = find(stores, to);
  return there != nullptr && has_sibling(*there, localities(state, stores, {from, to}));
}

std::optional<Change> find_apart(const RangeState& state, const std::vector<StoreState>& stores,
                                 const std::optional<PlaceRule>& rule) {
  std::optional<Change> best;
  Closeness most;
  for (const ReplicaInfo& replica : state.range.replicas) {
    const StoreState* from = find(stores, replica.store);
    if (from == nullptr || !from->answers || !votes(state, replica.store)) continue;
    const auto others = localities(state, stores, {replica.store});
    Closeness close = closeness(from->locality, others);
    if (close <= most) continue;
    const auto to = choose_places(state, 1, rule ? bar_others(stores, rule, replica.store) : stores, others);
    if (to.empty() || closeness(find(stores, to.front().store)->locality, others) >= close) continue;
    best = Change{from->place, to.front()};
    most = std::move(close);
  }
  return best;
}

std::vector<StoreState> bar_others(std::vector<StoreState> stores, const std::optional<PlaceRule>& rule, StoreId from) {
  if (!rule) return stores;
  const StoreState* leaver = find(stores, from);
  const auto quotas = quotas_of(*rule);
  const auto is_wanted = [&](const std::string& region) { return std::ranges::count(quotas, region, &Quota::region) > 0; };
  const std::string region = leaver == nullptr ? std::string{} : region_of(leaver->locality);
  for (StoreState& store : stores) {
    const std::string there = region_of(store.locality);
    store.barred = is_wanted(region) ? there != region : !is_wanted(there);
  }
  return stores;
}

Result<void> check_drain(const std::vector<RangeState>& ranges, const Place& store, const std::vector<StoreState>& stores,
                         const Places& places) {
  constexpr size_t named_max = 20;
  size_t stuck = 0;
  std::string names;
  for (const RangeState& state : ranges) {
    if (evacuate(state, store.store, bar_others(stores, places.at(state.range.span.start).rule, store.store))) continue;
    if (++stuck <= named_max) names += fmt::format("{}{}", names.empty() ? "" : ", ", state.range.id.value);
  }
  if (stuck == 0) return {};
  if (stuck > named_max) names += fmt::format(" and {} more", stuck - named_max);
  return fail(
      Code::refused,
      fmt::format("no other node can take what node {} has of {} {}", store.node.value, stuck == 1 ? "range" : "ranges", names),
      "start another node, undrain one, or make room on one");
}

}  // namespace ddb::policy
