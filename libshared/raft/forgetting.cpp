// Members that have lost entries after acknowledging them, as on a disk that was set back: a leader's side (L6), and their own (L7).
#include "raft/core.hpp"

namespace ddb::raft {

namespace {

constexpr int fence_patience = 5;  // L7, in election timeouts

}  // namespace

/// A request of a later round than `match_round` was sent after the acknowledgement had arrived. So its refusal cannot be a late one.
bool Raft::Impl::proves_loss(const Follower& follower, const proto::AppendEntriesReply& refusal) const {
  if (!follower.match || (refusal.round <= follower.match_round && DDB_KEEPS("L6.round"))) return false;
  const Base hint = refusal.hint;
  const bool is_shorter = hint.index < std::min(refusal.match, follower.match);
  const bool differs = hint.index <= follower.match && log_.holds(hint.index) && !log_.holds(hint);
  return (is_shorter || differs) && DDB_KEEPS("L6");
}

void Raft::Impl::fence_off(Follower& follower) {
  follower.forgotten = std::exchange(follower.match, {});
  follower.to_probe();
  follower.fence = append_own(proto::EntryKind::noop, {});
  // The member needs this commit index to notice its loss, and may have seen only appends so far.
  send(follower.id, proto::Heartbeat{.commit = std::min(hard_.commit, follower.forgotten), .round = 0});
}

/// True if every majority has a member that holds the entry. Each half of a joint configuration may still hold an election by itself.
bool Raft::Impl::is_in_every_majority(LogIndex index) const {
  const auto lacks = [&](ReplicaId voter) { return uint64_t{(voter == id() ? durable_ : find(voter)->match) < index}; };
  const auto is_covered = [&](const std::vector<ReplicaId>& half) { return half.empty() || majority_value(half, lacks) == 0; };
  return is_covered(configs_.latest().voters) && is_covered(configs_.latest().outgoing);
}

void Raft::Impl::readmit_fenced() {
  for (Follower& follower : lead_->followers) {
    if (!follower.fence || (!is_in_every_majority(follower.fence) && DDB_KEEPS("L6.fence"))) continue;
    follower = Follower{follower.id, follower.fence};
    lead_->replicate = true;
  }
}

bool Raft::Impl::is_fenced(ReplicaId member) const {
  const Follower* follower = find(member);
  return follower != nullptr && follower->fence;
}

/// True if the log is known to equal the leader's up to `index`. After a loss, it may end in entries that have been replaced since.
bool Raft::Impl::agrees_up_to(LogIndex index) const {
  if (index > log_.last().index) return false;
  const bool was_compared = agreed_.term == hard_.term && index <= agreed_.index;
  return index <= hard_.commit || log_.last().term == hard_.term || was_compared || !DDB_KEEPS("L7.commit");
}

/// The refusal names the last entry at or below the heartbeat's commit index, which the leader compares with its own.
void Raft::Impl::refuse_heartbeat(ReplicaId leader, const proto::Heartbeat& heartbeat) {
  const LogIndex held = std::min(heartbeat.commit, log_.last().index);
  send(leader, proto::AppendEntriesReply{
                   .rejected = true, .match = heartbeat.commit, .hint = {held, log_.term_at(held)}, .round = heartbeat.round});
  if (held == heartbeat.commit) return;
  doubt();
  if (!forgot_at_) forgot_at_ = now_;
  if (now_ < *forgot_at_ + fence_patience * options_.election_timeout || !DDB_KEEPS("L7.depose")) return;
  // A leader of an earlier release never fences. A higher term deposes it, and its successor presumes nothing of this log.
  forgot_at_ = now_;
  become_follower(hard_.term.next(), ReplicaId{});
}

void Raft::Impl::doubt() {
  if (lead_) return;
  is_in_doubt_ = true;
  if (role_ != Role::follower) become_follower(hard_.term, ReplicaId{});
}

/// A log that has an entry of the leader's term has all that earlier terms have committed.
void Raft::Impl::settle_doubt() {
  if (is_in_doubt_ && !forgot_at_ && log_.last().term == hard_.term) is_in_doubt_ = false;
}

/// Of one or two voters, none can be outvoted, and none can be elected without the others.
bool Raft::Impl::abstains() const {
  if (!is_in_doubt_ || !DDB_KEEPS("L7")) return false;
  return !votes_here() || quorum_value(configs_.latest(), [&](ReplicaId voter) { return uint64_t{voter != id()}; }) != 0;
}

}  // namespace ddb::raft
