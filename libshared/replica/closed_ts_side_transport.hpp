// Advances the closed timestamps (F11, F12) and renews the leases (L5) of all quiesced ranges at once, outside Raft.
//
// Ranges are divided into 64 parts by id. Each part has a checksum of its quiesced replicas: range, replica, term and last entry.
// A store that leads quiesced ranges exchanges these messages with every other store, in rounds:
//
//   checksums of its followers there       -->
//                                          <-- the other store's checksums of the same replicas
//   T, and the parts on which all agreed   --> accepted for parts whose checksum is unchanged
//
// An equal checksum proves that the followers had not voted for another leader, because that raises the term. So no other leader
// existed when the oracle assigned T, before the round was sent, and any later leader starts above T (L2).
// It also counts as a heartbeat that each of these followers has answered. A replica learns of that only when it needs to.
#pragma once

#include <array>
#include <deque>
#include <map>

#include "replica/outbox.hpp"
#include "replica/range_table.hpp"
#include "replica/replica.hpp"
#include "replica/timestamps.hpp"

namespace ddb::replica {

class ClosedTsSideTransport {
 public:
  static constexpr size_t parts = 64;
  static constexpr Duration interval = std::chrono::milliseconds{100};

  ClosedTsSideTransport(Outbox& outbox, TimestampQueue& timestamps) : outbox_{outbox}, timestamps_{timestamps} {}

  /// Registers a quiesced replica, which must not change until wakes(). `without` lists members that did not quiesce with it. The
  /// others are a quorum, so an election needs one of their votes.
  void rests(const Replica& replica, const std::vector<ReplicaId>& without = {});
  /// Must be called before the replica does anything but serve after renew(). It keeps its closed timestamp and its part in the lease.
  void wakes(Replica& replica);
  /// Gives a quiesced leader its lease and floor as of the last round. True if the lease is valid, and all members that rest with it
  /// answer. It may then evaluate requests, but must wake before the next tick() if one of them waits or writes.
  bool renew(Replica& leader);
  void forget(RangeId range);
  /// The timestamp closed while the replica was quiesced, or zero.
  Timestamp closed(const Replica& replica) const;

  /// Sends a round when one is due.
  void tick(Instant now);
  Instant due() const { return led_.empty() && next_ >= wanted_until_ ? Instant::max() : next_; }
  /// J38: for a few seconds, rounds run even if no other store takes part. That closes the ranges that have one replica.
  void want_rounds(Instant now) { wanted_until_ = now + std::chrono::seconds{5}; }
  void hear(StoreId from, const proto::RestRound& round, Instant now);

 private:
  using Sums = std::array<uint64_t, parts>;
  using ByStore = std::map<StoreId, Sums>;

  struct Summand {
    ReplicaId member;
    StoreId store;
    uint64_t value = 0;
  };
  /// A quiesced replica.
  struct Resting {
    StoreId under;               // its leader's store
    uint64_t since = 0;          // turn_ when it quiesced
    std::vector<Summand> terms;  // of checksums: a follower's own, or a leader's for each other member
  };
  /// When a round was sent or answered. It covers the replicas that quiesced before `turn`.
  struct Contact {
    Instant at{};
    uint64_t turn = 0;
  };
  using Contacts = std::map<StoreId, std::array<Contact, parts>>;
  struct Round {
    uint64_t number = 0;
    Contact sent;
    Timestamp heard;  // from the oracle, before the round was sent
    ByStore sums;
    std::map<StoreId, uint64_t> agreed;  // parts, a bit each
  };
  struct Taken {
    Timestamp ts;
    uint64_t turn = 0;
  };

  void change(const Resting& resting, RangeId range, bool more);
  static void note(std::array<Contact, parts>& contacts, uint64_t of_parts, Contact contact);
  uint64_t agreed_parts(const Round& round) const;
  void close();
  void take(StoreId leader, uint64_t of_parts, Timestamp ts);

  Outbox& outbox_;
  TimestampQueue& timestamps_;
  ByStore led_;       // ranges led here, by the follower's store
  ByStore followed_;  // ranges followed here, by the leader's store
  RangeTable<Resting> resting_;
  Contacts supported_;                                 // L5: the last round that each follower's store confirmed
  Contacts promised_;                                  // L5: the last round of each leader's store that was confirmed here
  std::array<uint64_t, parts> unleased_{};             // turn_ when a leader last quiesced without a lease
  std::map<StoreId, std::array<Taken, parts>> taken_;  // by the leader's store, including this one
  uint64_t turn_ = 0;                                  // a counter that orders closing and quiescing

  std::deque<Round> rounds_;  // that may still be answered
  Timestamp closed_;          // F12: announced in the next round
  uint64_t closed_parts_ = 0;
  uint64_t last_round_ = 0;
  Timestamp heard_;
  bool asking_ = false;
  Instant next_{};
  Instant wanted_until_{};
};

}  // namespace ddb::replica
