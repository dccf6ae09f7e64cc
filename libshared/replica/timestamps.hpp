// Fresh timestamps for the replicas of a store: one request in flight carries all waiters.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <vector>

#include "env/clock.hpp"
#include "regional/clock.hpp"
#include "replica/oracle_calls.hpp"

namespace ddb::replica {

/// O1: a response serves only waiters that were queued before its request left.
class TimestampQueue {
 public:
  using Done = std::function<void(Timestamp)>;

  explicit TimestampQueue(OracleCalls& calls, regional::Clock clock = {}) : calls_{calls}, clock_{std::move(clock)} {}

  /// From the oracle.
  void want(Done done) { queued_.push_back(std::move(done)); }
  /// RC6: from the regional clock, or else from the oracle. give_regional() serves it.
  void want_above(Timestamp above, Done done) { regional_.push_back({above, {}, std::move(done)}); }
  bool wants_regional() const { return !regional_.empty(); }
  /// Serves those of want_above() whose time has come, or queues them for the oracle. False: none was served.
  bool give_regional(Instant now);
  Instant regional_due() const;
  /// Sends what is queued, unless a request is under way or the last failed a moment ago.
  void pump(Instant now);
  bool idle() const { return queued_.empty(); }  // nobody waits for a request to leave
  /// When pump() has to renew the regional clock's grant.
  Instant renewal_due() const { return in_flight_ ? Instant::max() : std::max(clock_.renewal_due(), not_before_); }
  /// To be called before an answer of the oracle is passed on.
  void set_time(Instant now) { now_ = now; }

  // SK5.
  /// Asks for a timestamp that nobody needs, unless one is asked for already.
  void probe();
  /// How long the oracle has been asked in vain; zero: nothing is asked.
  Duration wait(Instant now) const { return now - std::min(now, asked_since_); }
  /// How long answers have come without a long gap; zero: none came lately.
  Duration streak(Instant now) const;

  /// The last one that the oracle has given, to whoever had asked; zero: none yet.
  Timestamp latest() const { return latest_; }
  /// RC4: `ts`, or the highest timestamp that is past if that is lower.
  Timestamp past_part(Timestamp ts) const;
  regional::Clock& clock() { return clock_; }
  const regional::Clock& clock() const { return clock_; }

 private:
  struct RegionalWaiter {
    Timestamp above;
    Instant due{};
    Done done;
  };

  void answered(const regional::Clock::Question& question, std::vector<Done> waiters, Result<proto::OracleReply> reply);
  void ask_oracle(RegionalWaiter waiter);

  OracleCalls& calls_;
  regional::Clock clock_;
  std::vector<RegionalWaiter> regional_;
  std::deque<Done> queued_;
  Timestamp latest_;
  bool in_flight_ = false;
  Instant asked_since_ = Instant::max();
  Instant streak_since_{};
  Instant answered_at_ = Instant::min();
  Instant not_before_{};
  Instant now_{};
};

}  // namespace ddb::replica
