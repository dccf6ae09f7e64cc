#include "replica/quiescence.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "proto/replicas.hpp"

namespace ddb::replica {

namespace {

/// A group is quiesced after so many heartbeats in which nothing was asked of it: fewer would not be worth the words.
constexpr int idle_heartbeats = 3;
/// Q4: among so many times more awake replicas than may linger, the next request is unlikely to be for one that does.
constexpr size_t crowd_factor = 3;
constexpr Duration quiet_leader_tick = std::chrono::seconds{1};  // of its machine: leases, collection

/// Up to `count` of `ranges`, in a circle from behind `last`, which is moved on.
std::vector<RangeId> next_in_turn(const RangeSet& ranges, RangeId& last, size_t count) {
  std::vector<RangeId> chosen;
  while (chosen.size() < std::min(count, ranges.size())) last = chosen.emplace_back(ranges.next_in_turn(last));
  return chosen;
}

}  // namespace

Quiescence::Quiescence(const StoreTurn& turn, Replicas& replicas, Outbox& outbox, ClosedTsSideTransport& rounds,
                       const raft::Options& timing, size_t lingering_max)
    : turn_{turn},
      replicas_{replicas},
      outbox_{outbox},
      rounds_{rounds},
      idle_{idle_heartbeats * timing.heartbeat_interval},
      late_max_{timing.heartbeat_interval},
      lingering_max_{lingering_max},
      peers_{timing.election_timeout} {}

void Quiescence::started(Replica& replica, bool restarted) {
  members_changed({}, replica.descriptor().replicas);
  if (restarted && DDB_KEEPS("Q3")) {
    replica.sleep();
    dormant_.add_follower(replica.range(), turn_.now);
  } else {
    awake_.insert(replica.range());
  }
}

void Quiescence::forget(const Replica& replica) {
  const RangeId range = replica.range();
  members_changed(replica.descriptor().replicas, {});
  rounds_.forget(range);
  leave_awake(range);
  dormant_.erase(range);
  quiet_leaders_.erase(range);
  for (auto& [store, ranges] : without_) ranges.erase(range);
}

void Quiescence::members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now) {
  for (const auto& member : now) ++neighbours_[member.store];
  for (const auto& member : before) {
    if (--neighbours_.at(member.store) == 0) neighbours_.erase(member.store);
  }
}

void Quiescence::wake(Replica& replica) { replica.quiesced() ? wake(replica, Phase::woken) : replica.wake(); }

void Quiescence::served(Replica& leader) {
  if (leader.is_idle()) return;
  if (awake_.size() > crowd_factor * lingering_max_) crowded_until_ = turn_.now + idle_;
  const bool is_crowded = steady_leaders_.size() >= lingering_max_ || turn_.now < crowded_until_;
  wake(leader, is_crowded && DDB_KEEPS("Q4") ? Phase::brief : Phase::woken);
}

void Quiescence::wake(Replica& replica, Phase phase) {
  const RangeId range = replica.range();
  rounds_.wakes(replica);
  replica.wake();
  // By the next round the followers must be quiesced or awake as their leader is, or the checksums of its whole part differ.
  if (phase == Phase::brief) replica.raft().postpone_heartbeats(rounds_.due());
  if (const auto since = dormant_.leaderless_since(range)) replica.raft().backdate_timer(*since);
  awake_.insert(range);
  phases_[range] = phase;
  dormant_.erase(range);
  quiet_leaders_.erase(range);
  for (auto& [store, ranges] : without_) ranges.erase(range);
  note_deadline(replica);
}

void Quiescence::leave_awake(RangeId range) {
  awake_.erase(range);
  phases_.erase(range);
  deadlines_.erase(range);
  steady_leaders_.erase(range);
  dormant_.settled(range);
}

void Quiescence::sleep(Replica& replica, const std::vector<ReplicaId>& without) {
  replica.sleep();
  leave_awake(replica.range());
  if (replica.leads()) quiet_leaders_.insert(replica.range());
  for (const ReplicaId member : without) without_[replica.store_of(member)].insert(replica.range());
  rounds_.rests(replica, without);
}

namespace {

/// A learner may have nothing yet, not even a word of the range: such a store has no reason to speak up once it is back.
bool has_rows(const Replica& leader, ReplicaId member) {
  const auto progress = leader.raft().progress();
  const auto at = std::ranges::find(progress, member, &raft::Raft::Progress::id);
  return at != progress.end() && !at->snapshot && at->match;
}

/// SK13: voters that are left behind, and lack entries.
std::vector<ReplicaId> lagging_members(const Replica& leader) {
  std::vector<ReplicaId> laggards;
  for (const auto& peer : leader.raft().progress()) {
    const bool lags = !peer.learner && peer.match < leader.raft().last().index;
    if (lags && leader.laggards().is_left_behind(peer.id) && DDB_KEEPS("SK13")) laggards.push_back(peer.id);
  }
  return laggards;
}

}  // namespace

std::vector<ReplicaId> Quiescence::silent_members(const Replica& replica) const {
  std::vector<ReplicaId> silent;
  for (const auto& member : replica.descriptor().replicas) {
    if (member.id == replica.id() || !peers_.is_silent(member.store)) continue;
    if (member.role == proto::ReplicaRole::voter || has_rows(replica, member.id)) silent.push_back(member.id);
  }
  return silent;
}

void Quiescence::note_deadline(const Replica& replica) {
  if (replica.quiesced()) return;
  const RangeId range = replica.range();
  deadlines_.advance(range, replica.raft().next_deadline());
  if (replica.leads() && phases_[range] != Phase::brief) steady_leaders_.insert(range);
  else steady_leaders_.erase(range);
}

bool Quiescence::misses_leader(const Replica& replica) const {
  if (!replica.leader() || replica.leader() == replica.id()) return false;
  return peers_.is_silent(replica.store_of(replica.leader())) || dormant_.contains(replica.range());
}

bool Quiescence::tick() {
  // What others have said meanwhile may have yet to be read.
  const Duration late = due() == Instant{} ? Duration{} : turn_.now - due();
  // Q2: their leader may be gone. Those it followed may have to tell it who leads.
  for (const StoreId peer : peers_.fallen_silent(turn_.now)) wake_relying_on(peer);
  if (late > late_max_) {
    for (const RangeId range : awake_) replicas_.find(range)->raft().forgive(late, turn_.now);
  }
  for (const RangeId range : dormant_.next(turn_.now)) wake(*replicas_.find(range));
  // Q5. The timers of state machines have no deadlines here. They run with each heartbeat, and more often while few groups are awake.
  const auto& early = awake_.size() > early_ticks_max && DDB_KEEPS("Q5") ? steady_leaders_ : awake_;
  for (const RangeId range : next_in_turn(early, early_up_to_, early_ticks_max)) deadlines_.advance(range, turn_.now);
  for (const RangeId range : deadlines_.take_due(turn_.now)) tick(*replicas_.fetch(range));
  tick_quiet_leaders();
  if (!peers_.beat_due(turn_.now)) return false;
  send_heartbeats();
  return true;
}

void Quiescence::tick(Replica& replica) {
  if (turn_.now >= replica.raft().next_deadline()) {
    if (retire(replica)) return;
    phases_[replica.range()] = Phase::steady;
  }
  replica.tick();
  note_deadline(replica);
}

/// Q1, at a leader, at the moment when it would have to send heartbeats: the last ones have been answered by now.
bool Quiescence::retire(Replica& replica) {
  const Phase phase = phases_[replica.range()];
  if (phase == Phase::woken || !replica.is_idle()) return false;
  const bool is_crowded = phase == Phase::brief || (steady_leaders_.size() > lingering_max_ && DDB_KEEPS("Q4"));
  const bool lingers = !is_crowded || replica.is_collecting();
  const auto laggards = lagging_members(replica);
  auto without = silent_members(replica);
  without.insert(without.end(), laggards.begin(), laggards.end());
  auto rest = replica.restful(lingers ? turn_.now - idle_ : turn_.now, without);
  if (!rest) return false;
  for (const auto& member : replica.descriptor().replicas) {
    rest->is_left_behind = std::ranges::find(laggards, member.id) != laggards.end();
    if (member.id != replica.id()) outbox_.send(replica, member.id, *rest);
  }
  sleep(replica, without);
  return true;
}

void Quiescence::tick_quiet_leaders() {
  if (turn_.now < quiet_leaders_due_) return;
  quiet_leaders_due_ = turn_.now + quiet_leader_tick;
  for (const RangeId range : next_in_turn(quiet_leaders_, ticked_up_to_, quiet_leaders_per_tick)) {
    Replica& leader = *replicas_.fetch(range);
    leader.tick();
    // A sweep needs more ticks than these. Without a lease, it wakes the group by asking for one.
    if (leader.is_collecting() && leader.lease_valid()) wake(leader);
  }
}

std::vector<StoreId> Quiescence::neighbours() const {
  std::vector<StoreId> stores;
  for (const auto& [store, members] : neighbours_) {
    if (store != outbox_.self().store) stores.push_back(store);
  }
  return stores;
}

void Quiescence::send_heartbeats() {
  for (const StoreId neighbour : neighbours()) outbox_.send_heartbeat(neighbour);
}

bool Quiescence::hears(const proto::PeerBatch& batch) {
  const auto news = peers_.heard(batch, turn_.now);
  if (DDB_KEEPS("A6") && news == PeerWatch::News::stale) return false;
  if (news == PeerWatch::News::changed) wake_relying_on(batch.from);
  const bool keeps_up = batch.vitals && !batch.vitals->is_slow() && DDB_KEEPS("SK13.wake");
  if (news == PeerWatch::News::back || keeps_up) wake_those_without(batch.from);
  return true;
}

void Quiescence::lost(StoreId peer) {
  if (peers_.lost(peer)) wake_relying_on(peer);
}

/// All of them at once would be an election storm: like after a restart, those that somebody asks for begin.
void Quiescence::wake_relying_on(StoreId peer) {
  if (!DDB_KEEPS("Q2")) return;
  for (const auto& [range, replica] : replicas_) {
    if (!replica->quiesced()) continue;
    const auto& members = replica->descriptor().replicas;
    const bool leads = replica->raft().role() == raft::Role::leader;
    const bool relies = std::any_of(members.begin(), members.end(), [&](const auto& member) {
      return member.store == peer && (leads || member.id == replica->leader());
    });
    if (relies) leads ? dormant_.add_leader(range) : dormant_.add_follower(range, turn_.now);
  }
}

/// Q1: it may lack what came meanwhile, and nobody else would tell it.
void Quiescence::wake_those_without(StoreId peer) {
  const auto ranges = without_.extract(peer);
  if (!ranges) return;
  for (const RangeId range : ranges.mapped()) dormant_.add_leader(range);
}

/// Q1. One that is behind says so, lest its timer runs out.
void Quiescence::told_to_rest(Replica& replica, ReplicaId leader, const proto::Rest& rest) {
  // SK13: only a leader that the descriptor lists gets the heartbeat which says that this store has recovered.
  if (rest.is_left_behind && proto::lists(replica.descriptor(), leader) && replica.leader() == leader &&
      replica.term() == rest.term) {
    sleep(replica);
    return rounds_.forget(replica.range());  // F12: nothing is closed for a replica that lacks entries
  }
  if (!replica.agrees(leader, rest)) return outbox_.send(replica, leader, proto::Unrest{});
  sleep(replica);
}

bool Quiescence::lets_in(Replica& replica, StoreId from, const proto::PeerMessage& message) {
  const auto* raft = std::get_if<proto::RaftMessage>(&message.body);
  const bool leads = replica.raft().role() == raft::Role::leader;
  // A late answer to a heartbeat of before.
  if (leads && raft != nullptr && std::holds_alternative<proto::HeartbeatReply>(raft->body)) return false;
  if (const auto* rest = std::get_if<proto::Rest>(&message.body); rest != nullptr && replica.agrees(message.from, *rest)) {
    return false;
  }
  // H1: of a check that is over; a leader does not rest before.
  if (std::holds_alternative<proto::CheckQuestion>(message.body) || std::holds_alternative<proto::CheckAnswer>(message.body))
    return false;
  const StoreId leader = replica.store_of(replica.leader());
  const bool was_to_wake = is_to_wake(replica.range());
  dormant_.erase(replica.range());  // its timer runs in full, so as not to disturb the sender
  wake(replica);
  const auto* vote = raft != nullptr ? std::get_if<proto::RequestVote>(&raft->body) : nullptr;
  if (leads || was_to_wake || (vote != nullptr && vote->transfer) || from == leader || !peers_.is_well(leader)) return true;
  // L4: the leader counts on us. If it slept on, we would miss its heartbeats, and elect the sender or campaign ourselves.
  if (DDB_KEEPS("L4.wake")) outbox_.send(replica, replica.leader(), proto::Unrest{});
  return vote == nullptr || !DDB_KEEPS("L4.votes");
}

}  // namespace ddb::replica
