// Tracks which of a store's Raft groups are awake (Q1 to Q6, L4), and ticks those whose timers are due.
//
//            a leader at rest for a while; a follower told so, and agreeing (Q1)
//   awake ---------------------------------------------------------------------> quiesced
//     ^     write, message, request that waits, peer silent or restarted           |
//     +----------------------------------------------------------------------------+
//
// A quiesced group costs nothing. Its leader reads under a lease that the stores renew (L5); its followers rely on the heartbeats of
// the leader's store, and meanwhile answer nobody who asks for votes. Whoever loses a leadership is awake, and its timer will run
// out: so a group without a leader never sleeps as a whole. Members on silent stores are done without, as long as the others are a
// quorum; they hear of what they lack once their store speaks again.
// After a restart every replica is quiesced (Q3); a few wake at a time.
#pragma once

#include <map>

#include "replica/closed_ts_side_transport.hpp"
#include "replica/deadlines.hpp"
#include "replica/outbox.hpp"
#include "replica/peer_watch.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"
#include "replica/wake_queue.hpp"

namespace ddb::replica {

class Quiescence {
 public:
  static constexpr size_t early_ticks_max = 16;           // of awake replicas whose timers are not due, in one tick
  static constexpr size_t quiet_leaders_per_tick = 1000;  // and second: with more of them each has its turn less often

  /// `lingering_max`: so many leaders may stay awake for further requests (Q4).
  Quiescence(const StoreTurn& turn, Replicas& replicas, Outbox& outbox, ClosedTsSideTransport& rounds,
             const raft::Options& timing, size_t lingering_max);

  // Replicas.
  /// It begins to live; `restarted`: it did so before the process ended.
  void started(Replica& replica, bool restarted);
  void forget(const Replica& replica);
  /// Stores that a replica here has members on: those get heartbeats.
  void members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now);
  /// Something is asked of it, or it has something to say.
  void wake(Replica& replica);
  /// To be called when a quiesced leader has taken a request under its lease (L5). Wakes it if the request writes or waits.
  void served(Replica& leader);
  /// To be called after anything has happened to the replica: its role or its next deadline may have changed.
  void note_deadline(const Replica& replica);
  /// Whether a quiesced replica is to take the message in. Most of them wake it.
  bool lets_in(Replica& replica, StoreId from, const proto::PeerMessage& message);
  /// Its leader rests. It does as well if it agrees; else it says so.
  void told_to_rest(Replica& replica, ReplicaId leader, const proto::Rest& rest);

  // Other stores.
  /// False: the batch is from before its sender's restart, and void (A6).
  bool hears(const proto::PeerBatch& batch);
  void lost(StoreId peer);
  /// The other stores that share a range with this one.
  std::vector<StoreId> neighbours() const;
  /// Sends one to each neighbour.
  void send_heartbeats();

  /// Lets time go by for those that are awake. True: it has sent a round of the store's heartbeats.
  bool tick();
  const PeerWatch& peers() const { return peers_; }
  /// When tick() has something to do, unless some are still to wake after a restart: they do so with the next one.
  Instant due() const { return std::min(deadlines_.next(), peers_.next_beat()); }
  bool any_to_wake() const { return !dormant_.empty(); }
  /// It sleeps, and should not: who asks for it has it wake now.
  bool is_to_wake(RangeId range) const { return dormant_.contains(range); }
  const RangeSet& awake() const { return awake_; }
  const RangeSet& quiet_leaders() const { return quiet_leaders_; }
  /// The awake leaders that send heartbeats: all but those that woke briefly (Q4).
  const RangeSet& steady_leaders() const { return steady_leaders_; }
  /// Q4: it leads, and hopes to quiesce with the next round.
  bool is_awake_briefly(RangeId range) const {
    const Phase* phase = phases_.find(range);
    return phase != nullptr && *phase == Phase::brief;
  }
  /// Whether the replica follows a leader whose store is silent, or has restarted or stalled since they quiesced.
  bool misses_leader(const Replica& replica) const;

 private:
  enum class Phase : uint8_t {
    woken,  // its first heartbeats are due: followers may need them to agree again
    brief,  // Q4: a leader that hopes to quiesce before its first heartbeats
    steady,
  };

  void wake(Replica& replica, Phase phase);
  void leave_awake(RangeId range);
  void tick(Replica& replica);
  std::vector<ReplicaId> silent_members(const Replica& replica) const;
  void sleep(Replica& replica, const std::vector<ReplicaId>& without = {});
  void wake_those_without(StoreId peer);
  void wake_relying_on(StoreId peer);
  bool retire(Replica& replica);
  void tick_quiet_leaders();

  const StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  ClosedTsSideTransport& rounds_;
  const Duration idle_;      // without a request, before a leader rests
  const Duration late_max_;  // of a tick: more, and this process stood still
  const size_t lingering_max_;
  PeerWatch peers_;
  RangeSet awake_;
  RangeTable<Phase> phases_;  // of these
  Deadlines deadlines_;       // of these: at or before their Raft timers
  RangeId early_up_to_;       // the last of these that was ticked early
  RangeSet steady_leaders_;
  WakeQueue dormant_;
  RangeSet quiet_leaders_;
  RangeId ticked_up_to_;                  // of these
  std::map<StoreId, RangeSet> without_;   // led here, and at rest without a member there
  std::map<StoreId, size_t> neighbours_;  // with how many members of ranges that are here
  Instant quiet_leaders_due_{};
  Instant crowded_until_{};  // Q4: no leader lingers before
};

}  // namespace ddb::replica
