#include "replica/flow_control.hpp"

#include <algorithm>
#include <utility>

#include "proto/replicas.hpp"
#include "raft/log.hpp"
#include "raft/raft.hpp"
#include "replica/store.hpp"

namespace ddb::replica {

std::vector<FollowerLag> follower_lags(const Replica& replica, size_t bytes_max) {
  const raft::Raft& raft = replica.raft();
  std::vector<FollowerLag> lags;
  if (raft.role() != raft::Role::leader) return lags;
  for (const auto& peer : raft.progress()) {
    if (!peer.active || peer.learner || peer.match >= raft.last().index) continue;
    const proto::ReplicaInfo* member = proto::find_replica(replica.descriptor(), peer.id);
    if (member == nullptr || replica.laggards().is_left_behind(peer.id)) continue;
    FollowerLag lag{peer.id, member->node, peer.match};
    for (LogIndex index = std::max(peer.match, raft.base().index).next(); index <= raft.commit_index() && lag.bytes < bytes_max;
         index = index.next())
      lag.bytes += raft::size_of(raft.entry(index));
    lags.push_back(lag);
  }
  return lags;
}

std::vector<FollowerLag> awaited_lags(const Store& store, RangeId range, size_t bytes_max) {
  const Replica* const replica = store.replica(range);
  if (replica == nullptr) return {};
  std::vector<FollowerLag> lags = follower_lags(*replica, bytes_max);
  std::erase_if(lags, [&](const FollowerLag& lag) { return store.peers().space_of(replica->store_of(lag.id)) == Space::none; });
  for (FollowerLag& lag : lags) lag.is_ailing = !store.peers().is_well(replica->store_of(lag.id));
  return lags;
}

NodeId FlowControl::awaited_node(RangeId range, Instant now) {
  watched_.try_emplace(range);
  size_t bytes = 0;
  FollowerLag worst;
  for (auto& [id, followers] : watched_) {
    const FollowerLag lag = largest_lag(id, followers, now);
    bytes += lag.bytes;
    if (lag.bytes > worst.bytes) worst = lag;
  }
  std::erase_if(watched_, [&](const auto& one) { return one.first != range && one.second.empty(); });
  return bytes < window_bytes_ ? NodeId{} : worst.node;
}

/// The largest lag of a follower that is still waited for. Leaves in `followers` those that lag.
FollowerLag FlowControl::largest_lag(RangeId range, Followers& followers, Instant now) const {
  const Followers before = std::exchange(followers, {});
  FollowerLag largest;
  for (const FollowerLag& lag : lags_(range, window_bytes_)) {
    const auto seen = before.find(lag.id);
    const Instant since = seen != before.end() && seen->second.match == lag.match ? seen->second.since : now;
    followers[lag.id] = {lag.match, since};
    if (now - since < (lag.is_ailing ? patience_if_ailing : patience) && lag.bytes > largest.bytes) largest = lag;
  }
  return largest;
}

}  // namespace ddb::replica
