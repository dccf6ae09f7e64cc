// Measures a replica's load and samples its keys (U1), in intervals of ten seconds that are aligned across the store.
#pragma once

#include <algorithm>
#include <vector>

#include "env/clock.hpp"
#include "replica/sample.hpp"

namespace ddb::replica {

/// Takes memory for the steps in which there was something to count, and for samples while there is load worth one.
class Load {
 public:
  static constexpr Duration step_length = std::chrono::seconds{10};  // of which all figures speak
  static constexpr uint64_t steps_max = 30;                          // complete ones, that are kept

  /// `limits`: the store's, which may change. `step`: how long one takes, where time goes faster than in the world.
  Load(uint64_t seed, const proto::LoadLimits& limits, Instant now, Duration step = step_length)
      : limits_{limits}, step_{step}, sample_{seed}, since_{number_of(now)} {}

  /// Its range, or its part in it, is not what it was: only steps that begin later are told.
  void begin_anew(Instant now);

  // Of clients.
  void asked(size_t bytes, Instant now);
  void answered(size_t bytes, Instant now);
  void touched(uint64_t rows, Instant now);
  /// Of the request in hand: any other replica could have answered it as well (U10).
  void read_past(Instant now);
  /// The request in hand is a prepare with this anchor, which another range has (U16).
  void joined(BytesView anchor, Instant now);
  /// Of the request in hand: its rows are wanted, by sample().take(). There are samples above a quarter of the limits.
  bool draws() { return sampling_ && sample_.draws(); }
  Sample& sample() { return sample_; }

  /// An entry of the log was applied, whoever leads.
  void applied(size_t bytes) { effort_ += entry_effort + bytes / bytes_per_effort; }
  /// New rows, and those of them that came in the order of their keys.
  void grew(uint64_t rows, uint64_t in_order, Instant now);

  /// What it has had to do since the last worked(): so the time that all replicas of a store took together is shared out.
  uint64_t effort() const { return effort_; }
  void worked(Duration time, Instant now);

  /// Gives memory back that a replica at rest does not need.
  void forget_old(Instant now);

  /// So many are complete since it began anew, 30 at most.
  uint64_t steps_since(Instant now) const { return std::min(number_of(now) - std::min(number_of(now), since_ + 1), steps_max); }
  /// Complete ones, newest first.
  std::vector<proto::LoadStep> steps(Instant now) const;
  bool idle() const { return steps_.empty(); }  // all of them are zero
  /// Adds steps, sample and growth.
  void tell(proto::RangeFigures& out, Instant now) const;

 private:
  // A request costs about as much as forty rows of a scan, or 20 KB of an answer.
  static constexpr uint64_t request_effort = 40;
  static constexpr uint64_t entry_effort = 20;
  static constexpr size_t bytes_per_effort = 512;

  struct Step {
    uint64_t number = 0;
    proto::LoadStep load{};
    uint64_t inserted = 0;
    uint64_t appended = 0;
    uint64_t joint = 0;
  };

  uint64_t number_of(Instant now) const { return static_cast<uint64_t>(now.time_since_epoch() / step_); }
  Step& running(Instant now);
  bool is_worth_sampling(const proto::LoadStep& step) const;

  const proto::LoadLimits& limits_;
  const Duration step_;
  Sample sample_;
  bool sampling_ = false;
  uint64_t since_;           // the step in which it began anew
  std::vector<Step> steps_;  // in order, those in which something was counted
  uint64_t effort_ = 0;
  std::vector<Bytes> anchors_;  // a ring
};

}  // namespace ddb::replica
