// Tracks which of a store's Raft groups are awake (Q1, Q2, Q3, L4). Only these receive ticks.
//
//            a leader at rest for a while; a follower told so, and agreeing (Q1)
//   awake ---------------------------------------------------------------------> quiesced
//     ^     request, message, something to say, peer silent or restarted           |
//     +----------------------------------------------------------------------------+
//
// A quiesced group costs nothing. Its leader has no lease until it has asked again (L4); its followers rely on the heartbeats of
// the leader's store, and meanwhile answer nobody who asks for votes. Whoever loses a leadership is awake, and its timer will run
// out: so a group without a leader never sleeps as a whole. Members on silent stores are done without, as long as the others are a
// quorum; they hear of what they lack once their store speaks again.
// After a restart every replica is quiesced (Q3); a few wake at a time.
#pragma once

#include <set>

#include "replica/closed_ts_side_transport.hpp"
#include "replica/outbox.hpp"
#include "replica/peer_watch.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

class Quiescence {
 public:
  static constexpr size_t wakes_per_tick = 32;
  static constexpr size_t quiet_leaders_per_tick = 1000;  // and second: with more of them each has its turn less often

  Quiescence(const StoreTurn& turn, Replicas& replicas, Outbox& outbox, ClosedTsSideTransport& rounds,
             const raft::Options& timing);

  // Replicas.
  /// It begins to live; `restarted`: it did so before the process ended.
  void started(Replica& replica, bool restarted);
  void forget(const Replica& replica);
  /// Stores that a replica here has members on: those get heartbeats.
  void members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now);
  /// Something is asked of it, or it has something to say.
  void wake(Replica& replica);
  /// It is awake, and may have set itself another time.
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
  Instant due() const { return std::min(raft_due_, peers_.next_beat()); }
  bool any_to_wake() const { return !dormant_.empty(); }
  /// It sleeps, and should not: who asks for it has it wake now.
  bool is_to_wake(RangeId range) const { return dormant_.contains(range); }
  const std::set<RangeId>& awake() const { return awake_; }

 private:
  std::vector<ReplicaId> silent_members(const Replica& replica) const;
  void sleep(Replica& replica, const std::vector<ReplicaId>& without = {});
  void wake_those_without(StoreId peer);
  void wake_dormant();
  void wake_relying_on(StoreId peer);
  bool retire(Replica& replica);
  void tick_quiet_leaders();

  const StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  ClosedTsSideTransport& rounds_;
  const Duration idle_;      // without a request, before a leader rests
  const Duration late_max_;  // of a tick: more, and this process stood still
  PeerWatch peers_;
  std::set<RangeId> awake_;
  std::set<RangeId> dormant_;  // to wake, a few at a time: since the restart, or for a store that they rely on is gone
  std::set<RangeId> quiet_leaders_;
  RangeId ticked_up_to_;                          // of these
  std::map<StoreId, std::set<RangeId>> without_;  // led here, and at rest without a member there
  std::map<StoreId, size_t> neighbours_;          // with how many members of ranges that are here
  Instant raft_due_{};                            // no group that is awake needs a tick earlier
  Instant quiet_leaders_due_{};
};

}  // namespace ddb::replica
