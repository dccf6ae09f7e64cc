#include "replica/old_image.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/rule.hpp"
#include "proto/replicas.hpp"

namespace ddb::replica {

namespace {

constexpr Duration doubt_interval = std::chrono::milliseconds{500};
constexpr size_t groups_woken_max = 256;  // in one interval
constexpr Duration shown_after_doubt = std::chrono::seconds{30};

/// "node 2", or "oracle 3".
std::string server_name(NodeId node, ReplicaId member) {
  return node ? fmt::format("node {}", node.value) : fmt::format("oracle {}", member.value);
}

}  // namespace

void OldImage::look_at(const Replica& replica) {
  if (!replica.raft().is_in_doubt()) return;
  if (replica.raft().has_lost_entries()) notice(replica.range());
  // An uninitialised replica may belong to a range that is gone, and would keep the store in doubt for an hour (C4).
  if (replica.initialised()) in_doubt_.insert(replica.range());
}

void OldImage::notice(RangeId range) {
  if (!proven_.insert(range).second || is_recent()) return;
  shown_until_ = turn_.now + shown_after_doubt;
  turn_.warnings.emplace_back(
      "this store has returned from an old image: it has lost entries that it had acknowledged, "
      "and votes again when it has caught up");
  if (!DDB_KEEPS("N8")) return;
  for (const auto& [id, replica] : replicas_) {
    replica->raft().doubt();
    replicas_.touch(id);
  }
}

void OldImage::started(Replica& replica) const {
  if (!in_doubt_.empty()) replica.raft().doubt();
}

void OldImage::refused(const Replica& leader, ReplicaId member) {
  const proto::ReplicaInfo* info = proto::find_replica(leader.descriptor(), member);
  if (info == nullptr || !leader.raft().is_fenced(member)) return;
  const Incarnation incarnation = leader.incarnation_of(member);
  if (std::exchange(logged_[info->store], incarnation) == incarnation) return;
  turn_.warnings.push_back(
      fmt::format("{} has lost entries that it had acknowledged: it counts again when the others hold all of them",
                  server_name(info->node, member)));
}

void OldImage::tick() {
  if (in_doubt_.empty() || turn_.now < next_look_) return;
  next_look_ = turn_.now + doubt_interval;
  shown_until_ = turn_.now + shown_after_doubt;
  for (const RangeId range : in_doubt_) {
    const Replica* replica = replicas_.find(range);
    if (replica == nullptr || !replica->raft().is_in_doubt()) in_doubt_.erase(range);
  }
  if (in_doubt_.empty()) turn_.warnings.emplace_back("this store has caught up, and votes again");
  for (size_t left = std::min(in_doubt_.size(), groups_woken_max); left > 0; --left) {
    woken_up_to_ = in_doubt_.next_in_turn(woken_up_to_);
    wake_group(*replicas_.find(woken_up_to_));
  }
}

/// Only a leader's message ends the doubt, and a replica in doubt does not campaign, which would wake a quiesced group (L4).
void OldImage::wake_group(const Replica& replica) {
  if (!DDB_KEEPS("N8.wake")) return;
  for (const proto::ReplicaInfo& member : replica.descriptor().replicas) {
    if (member.id != replica.id()) outbox_.send(replica, member.id, proto::Unrest{});
  }
}

}  // namespace ddb::replica
