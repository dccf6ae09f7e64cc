// Advances the closed timestamps of all quiesced ranges at once, by a few messages between stores and outside Raft (F11, F12).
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
#pragma once

#include <array>
#include <deque>
#include <map>

#include "replica/outbox.hpp"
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
  /// Must be called before the replica does anything. It keeps its closed timestamp, and as a leader commits nothing below it.
  void wakes(Replica& replica);
  void forget(RangeId range);
  /// The timestamp closed while the replica was quiesced, or zero.
  Timestamp closed(const Replica& replica) const;

  /// Sends a round when one is due.
  void tick(Instant now);
  Instant due() const { return led_.empty() ? Instant::max() : next_; }
  void hear(StoreId from, const proto::RestRound& round);

 private:
  using Sums = std::array<uint64_t, parts>;
  using ByStore = std::map<StoreId, Sums>;

  /// A quiesced replica.
  struct Resting {
    StoreId under;                                    // its leader's store
    uint64_t since;                                   // turn_ when it quiesced
    std::vector<std::pair<StoreId, uint64_t>> terms;  // checksum terms: a follower's own, or a leader's for each other member
  };
  struct Round {
    uint64_t number = 0;
    Timestamp heard;  // from the oracle, before the round was sent
    ByStore sums;
    std::map<StoreId, uint64_t> agreed;  // parts, a bit each
  };
  struct Taken {
    Timestamp ts;
    uint64_t turn = 0;
  };

  void change(const Resting& resting, RangeId range, bool more);
  uint64_t agreed_parts(const Round& round) const;
  void close();
  void take(StoreId leader, uint64_t of_parts, Timestamp ts);

  Outbox& outbox_;
  TimestampQueue& timestamps_;
  ByStore led_;       // ranges led here, by the follower's store
  ByStore followed_;  // ranges followed here, by the leader's store
  std::map<RangeId, Resting> resting_;
  std::map<StoreId, std::array<Taken, parts>> taken_;  // by the leader's store, including this one
  uint64_t turn_ = 0;                                  // a counter that orders closing and quiescing

  std::deque<Round> rounds_;  // that may still be answered
  Timestamp closed_;          // F12: announced in the next round
  uint64_t closed_parts_ = 0;
  uint64_t last_round_ = 0;
  Timestamp heard_;
  bool asking_ = false;
  Instant next_{};
};

}  // namespace ddb::replica
