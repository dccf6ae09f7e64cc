#include "policy/replicas.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proto/replicas.hpp"

namespace ddb::policy {

namespace {

using proto::ReplicaInfo;
using proto::ReplicaRole;

constexpr uint64_t lag_max = 1000;  // entries that a replica may have yet to apply when it is to vote, or to lead

bool is_wanted(const ReplicaGoal& goal, StoreId store) { return std::ranges::find(goal.present, store, &Place::store) != goal.present.end(); }
bool is_reader(const ReplicaGoal& goal, StoreId store) { return std::ranges::find(goal.readers, store, &Place::store) != goal.readers.end(); }
bool is_unwanted(const ReplicaGoal& goal, StoreId store) { return std::ranges::find(goal.absent, store) != goal.absent.end(); }

/// It has its rows, and would serve.
bool is_ready(const RangeState& state, ReplicaId replica) {
  const auto applied = std::ranges::find(state.applied, replica, &RangeState::Applied::replica);
  return applied != state.applied.end() && applied->index && applied->index.plus(lag_max) >= state.commit;
}

template <class Which>
std::vector<ReplicaId> ids_of(const RangeState& state, Which which) {
  std::vector<ReplicaId> ids;
  for (const ReplicaInfo& replica : state.range.replicas) {
    if (which(replica)) ids.push_back(replica.id);
  }
  return ids;
}

proto::ChangeReplicasRequest change(const RangeState& state) { return {state.range.id, state.range.span.start, state.range.epoch.conf}; }

/// Those that are to go may go as soon as `newcomers` vote. N2: whoever leads has another one lead before.
Step exchange(const RangeState& state, const std::vector<ReplicaId>& newcomers, const std::vector<ReplicaId>& leavers) {
  auto request = change(state);
  request.promote = newcomers;
  request.remove = leavers;
  if (std::ranges::find(leavers, state.leader) == leavers.end()) return request;
  const auto heirs = ids_of(state, [&](const ReplicaInfo& replica) {
    return replica.role == ReplicaRole::voter && std::ranges::find(leavers, replica.id) == leavers.end() && is_ready(state, replica.id) &&
           std::ranges::find(state.unfit, replica.id) == state.unfit.end();
  });
  if (!heirs.empty()) return proto::LeadRequest{state.range.id, state.range.span.start, heirs.front()};
  request.remove.clear();
  if (newcomers.empty()) return Wait{"for a replica that can lead, on a healthy disk with room"};
  return request;
}

}  // namespace

Step next_step(const RangeState& state, const ReplicaGoal& goal) {
  if (!proto::is_settled(state.range)) return Wait{"for the leader to finish a change"};

  auto request = change(state);
  request.remove = ids_of(state, [&](const ReplicaInfo& replica) { return replica.role == ReplicaRole::learner && !is_wanted(goal, replica.store) && !is_reader(goal, replica.store); });
  for (const auto* places : {&goal.present, &goal.readers}) {
    for (const Place& place : *places) {
      if (proto::find_replica(state.range, place.store) == nullptr) request.add.push_back({{}, place.store, place.node, ReplicaRole::learner});
    }
  }
  if (!request.remove.empty() || !request.add.empty()) return request;

  for (const ReplicaId replica : ids_of(state, [](const ReplicaInfo& one) { return one.role == ReplicaRole::learner; })) {
    if (!is_ready(state, replica)) return Wait{fmt::format("for node {} to catch up", proto::find_replica(state.range, replica)->node.value)};
  }
  const auto newcomers =
      ids_of(state, [&](const ReplicaInfo& replica) { return replica.role == ReplicaRole::learner && is_wanted(goal, replica.store); });
  const auto leavers = ids_of(state, [&](const ReplicaInfo& replica) { return is_unwanted(goal, replica.store); });
  if (newcomers.empty() && leavers.empty()) return Reached{};
  return exchange(state, newcomers, leavers);
}

}  // namespace ddb::policy
