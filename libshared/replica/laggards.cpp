#include "replica/laggards.hpp"

#include "base/rule.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

namespace {

constexpr uint64_t noticeable_sync_us = 200'000;  // a few of these in a row outlast a client's attempt

}  // namespace

bool Laggards::is_left_behind(ReplicaId member) const {
  const auto is_slow = [&](StoreId store) {
    const proto::Vitals* vitals = context_.vitals_of(store);
    return vitals != nullptr && vitals->is_slow();
  };
  const auto keeps_up = [&](StoreId store) {
    return !is_slow(store) && !context_.is_silent(store) && context_.space_of(store) != proto::Space::none;
  };
  if (member == leader_.id() || !is_slow(leader_.store_of(member)) || !DDB_KEEPS("SK10")) return false;
  return leader_.is_quorum_of(keeps_up) || !DDB_KEEPS("SK10.quorum");
}

std::vector<ReplicaId> Laggards::spared() const {
  // While clients only delete, all need the entries (A11).
  const auto has_room = [&](StoreId store) { return context_.space_of(store) == proto::Space::ample; };
  const bool spares_full = context_.any_full() && leader_.is_quorum_of(has_room);
  std::vector<ReplicaId> members;
  for (const auto& peer : leader_.raft().progress()) {
    const bool is_full = spares_full && context_.space_of(leader_.store_of(peer.id)) == proto::Space::none;
    const bool is_new = peer.learner && !peer.match && DDB_KEEPS("SK11.first");
    const bool is_far_behind =
        !is_new && peer.match < leader_.raft().base().index && is_left_behind(peer.id) && DDB_KEEPS("SK11");
    if (is_full || is_far_behind) members.push_back(peer.id);
  }
  return members;
}

NodeId Laggards::congested_voter() const {
  for (const proto::ReplicaInfo& member : leader_.descriptor().replicas) {
    const bool is_congested = member.role == proto::ReplicaRole::voter && context_.is_congested(member.store);
    if (is_congested && !is_left_behind(member.id)) return member.node;
  }
  return {};
}

std::optional<NodeId> Laggards::awaited_disk() const {
  const auto syncs_slowly = [&](StoreId store) {
    const proto::Vitals* vitals = context_.vitals_of(store);
    return vitals != nullptr && vitals->disk_time_us() >= noticeable_sync_us && DDB_KEEPS("SK15");
  };
  if (syncs_slowly(leader_.store_of(leader_.id()))) return NodeId{};
  if (leader_.is_quorum_of([&](StoreId store) { return !context_.is_silent(store) && !syncs_slowly(store); }))
    return std::nullopt;
  for (const proto::ReplicaInfo& member : leader_.descriptor().replicas) {
    const bool counts = member.role != proto::ReplicaRole::learner && !context_.is_silent(member.store);
    if (counts && syncs_slowly(member.store)) return member.node;
  }
  return std::nullopt;
}

}  // namespace ddb::replica
