// Which slow members a leader does without, and which ones its clients wait for (SK10, SK11, SK15).
#include <algorithm>

#include "base/rule.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

namespace {

constexpr uint64_t noticeable_sync_us = 200'000;  // a few of these in a row outlast a client's attempt
constexpr Duration slow_log_patience = std::chrono::minutes{10};

}  // namespace

bool Replica::is_left_behind(ReplicaId member) const {
  const auto is_slow = [&](StoreId store) {
    const proto::Vitals* vitals = context_.vitals_of(store);
    return vitals != nullptr && vitals->is_slow();
  };
  const auto keeps_up = [&](StoreId store) {
    return !is_slow(store) && !context_.is_silent(store) && context_.space_of(store) != proto::Space::none;
  };
  if (member == id() || !is_slow(store_of(member)) || !DDB_KEEPS("SK10")) return false;
  return is_quorum_of(keeps_up) || !DDB_KEEPS("SK10.quorum");
}

/// Tells Raft which members get no entries and no snapshot, as long as the others are a quorum.
void Replica::spare_members() {
  std::vector<ReplicaId> spared = members_without_room();
  for (const auto& peer : raft_.progress()) {
    if (peer.match < raft_.base().index && is_left_behind(peer.id) && DDB_KEEPS("SK11")) spared.push_back(peer.id);
  }
  raft_.spare(std::move(spared));
}

NodeId Replica::congested_voter() const {
  const auto found = std::ranges::find_if(descriptor_.replicas, [&](const proto::ReplicaInfo& member) {
    return member.role == proto::ReplicaRole::voter && context_.is_congested(member.store) && !is_left_behind(member.id);
  });
  return found != descriptor_.replicas.end() ? found->node : NodeId{};
}

/// The node whose disk holds up this leader's proposals; zero: its own. Nullopt: no disk does.
std::optional<NodeId> Replica::awaited_disk(Duration election_timeout) const {
  const auto oldest = proposals_.upper_bound(raft_.applicable());
  if (oldest == proposals_.end() || !lease_valid() || context_.any_full()) return std::nullopt;
  const Duration age = context_.now() - oldest->second.at;
  if (age >= slow_log_patience) return std::nullopt;

  const auto syncs_slowly = [&](StoreId store) {
    const proto::Vitals* vitals = context_.vitals_of(store);
    return vitals != nullptr && vitals->disk_time_us() >= noticeable_sync_us && DDB_KEEPS("SK15");
  };
  if (syncs_slowly(store_of(id()))) return NodeId{};
  if (!is_quorum_of([&](StoreId store) { return !context_.is_silent(store) && !syncs_slowly(store); })) {
    for (const proto::ReplicaInfo& member : descriptor_.replicas) {
      const bool counts = member.role != proto::ReplicaRole::learner && !context_.is_silent(member.store);
      if (counts && syncs_slowly(member.store)) return member.node;
    }
  }
  // A lease that outlasts a proposal by an election timeout proves that a majority answers. So it is their disks that lag.
  return age > election_timeout ? std::optional{congested_voter()} : std::nullopt;
}

void Replica::list_disk_waiters(DiskWaiters& out, Duration election_timeout) const {
  const auto node = awaited_disk(election_timeout);
  machine_->list_disk_waiters(out[node.value_or(NodeId{})], node.has_value());
}

}  // namespace ddb::replica
