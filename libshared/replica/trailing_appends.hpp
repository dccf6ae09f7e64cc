// Q8: lets a store trail behind writes that are scattered over many ranges, as a follower does within one range (B4).
#pragma once

#include <vector>

#include "replica/deadlines.hpp"
#include "replica/outbox.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

/// Decides which appends the outbox holds back, and for how long. It only delays messages, so no safety depends on it.
class TrailingAppends {
 public:
  /// `patience`: with a commit, before the trailing store is asked too. `delay_max`: of any append.
  TrailingAppends(Outbox& outbox, Duration patience, Duration delay_max)
      : outbox_{outbox}, patience_{patience}, delay_max_{delay_max} {}

  /// Takes an append that the quorum can do without out of a leader's `messages`. The leader hopes to quiesce at `rest`.
  void hold_one(const Replica& leader, std::vector<proto::RaftMessage>& messages, Instant rest, Instant now);
  /// After anything that may have committed the replica's entries.
  void look_at(const Replica& replica);
  void tick(Instant now);
  Instant due() const { return std::min(release_at_, uncommitted_.next()); }

 private:
  Outbox& outbox_;
  const Duration patience_;
  const Duration delay_max_;
  Deadlines uncommitted_;  // leaders with a held append
  Instant release_at_ = Instant::max();
  Instant paused_until_{};  // the quorum has been slow
};

}  // namespace ddb::replica
