// Advances the closed timestamps of all quiesced ranges at once, by a few messages between stores and outside Raft (F11, F12).
//
// Ranges fall into 64 parts by their ids. Over each part goes a sum of what rests there: range, replica, term and last entry. While
// a store leads groups at rest, it sends each other store, in rounds,
//
//   the sums over what rests under it there -->
//                                            <-- the other store's own sums over that
//   T, and the parts for which all agreed  -->   taken for those parts whose sum is still its own
//
// Who answers with an equal sum had voted for nobody else by then: that would have raised his term. So no other leader had been elected
// when T was heard from the oracle, which was before the round left; and whoever is elected later begins above it (L2).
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

  /// From now on, and until wakes(), the replica changes in nothing. `without`: other members that its group rests without; the rest are a
  /// quorum, so nobody is elected whom none of them has voted for.
  void rests(const Replica& replica, const std::vector<ReplicaId>& without = {});
  /// To be called before it does anything: what was closed for it stays so, and if it leads nothing commits below that.
  void wakes(Replica& replica);
  void forget(RangeId range);
  /// What was closed while it rested; zero: nothing.
  Timestamp closed(const Replica& replica) const;

  /// Sends a round when one is due.
  void tick(Instant now);
  Instant due() const { return led_.empty() ? Instant::max() : next_; }
  void hear(StoreId from, const proto::RestRound& round);

 private:
  using Sums = std::array<uint64_t, parts>;
  using ByStore = std::map<StoreId, Sums>;

  /// A replica at rest.
  struct Resting {
    StoreId under;                                    // its leader's store
    uint64_t since;                                   // as turn_ was
    std::vector<std::pair<StoreId, uint64_t>> terms;  // of sums, of a leader one for each other member; else its own
  };
  struct Round {
    uint64_t number = 0;
    Timestamp heard;  // from the oracle, before it left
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
  ByStore led_;       // what rests under this store, by where it does
  ByStore followed_;  // what rests here, by whom it follows
  std::map<RangeId, Resting> resting_;
  std::map<StoreId, std::array<Taken, parts>> taken_;  // by the leaders' store; this one's own word too
  uint64_t turn_ = 0;                                  // tells what was taken after a replica went to rest

  std::deque<Round> rounds_;  // that may still be answered
  Timestamp closed_;          // F12: to be told
  uint64_t closed_parts_ = 0;
  uint64_t last_round_ = 0;
  Timestamp heard_;
  bool asking_ = false;
  Instant next_{};
};

}  // namespace ddb::replica
