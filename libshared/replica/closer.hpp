// Advances the closed timestamps of all active ranges led by this store, with one timestamp from the oracle (F5).
#pragma once

#include "replica/oracle_calls.hpp"
#include "replica/quiescence.hpp"
#include "replica/timestamps.hpp"

namespace ddb::replica {

class Closer {
 public:
  static constexpr Duration interval = std::chrono::milliseconds{25};

  /// `lag`: where the metadata has no setting.
  Closer(Replicas& replicas, const Quiescence& quiescence, OracleCalls& calls, TimestampQueue& timestamps, Duration lag)
      : replicas_{replicas}, quiescence_{quiescence}, calls_{calls}, timestamps_{timestamps}, default_lag_{lag}, lag_{lag} {}

  /// Whoever leads sends heartbeats, so the store is ticked often enough.
  void tick(Instant now);
  /// Closes for a quiesced leader, before it serves, what was last closed for the awake ones.
  void catch_up(Replica& leader);

 private:
  bool needs_fresh_timestamps() const;
  void read_lag(Instant now);
  void close(Timestamp fresh);

  Replicas& replicas_;
  const Quiescence& quiescence_;
  OracleCalls& calls_;
  TimestampQueue& timestamps_;
  const Duration default_lag_;
  Duration lag_;
  bool asking_ = false;
  bool is_wanted_ = false;  // a quiesced leader has served since the last timestamp
  Timestamp used_;
  Timestamp closed_;
  Instant next_{};
  Instant next_request_{};
  Instant next_look_{};  // at the setting
};

}  // namespace ddb::replica
