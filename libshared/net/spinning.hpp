// Whether a loop that has nothing to do polls for a moment before it sleeps.
//
// Waking a sleeping processor takes 20 to 50 us, more than a short request does, and a statement passes through several programs. Polling
// saves that, but only pays while the next event mostly comes soon, and while no other program needs the processor for long.
#pragma once

#include <algorithm>

#include "env/clock.hpp"

namespace ddb::net {

/// What servers take unless they are told otherwise.
constexpr Duration default_spin = std::chrono::microseconds{400};

/// Decides, and does not wait itself.
class Spinning {
 public:
  /// `most`: of one poll; zero: it never polls.
  explicit Spinning(Duration most = {}) : most_{most} {}

  bool is_on() const { return most_ > Duration::zero(); }
  /// How long to poll, from `now` on.
  Duration patience(Instant now) const { return short_share_ >= short_share_min && now >= resumes_ ? most_ : Duration::zero(); }

  /// The next event has come after `time`, whether the loop has polled or slept.
  void waited(Duration time) { short_share_ += ((time <= most_ ? 1.0 : 0.0) - short_share_) / remembered_waits; }

  /// Between two polls, others have had the processor for `time`. False: they had work to do, and this loop should get out of their way.
  /// If it was long, polling pauses, because the scheduler would have preferred a sleeper that wakes. The pause doubles while this keeps happening.
  bool yielded(Duration time, Instant now) {
    if (time >= long_yield) {
      pause_ = now - resumes_ < calm ? std::clamp(2 * pause_, pause_min, pause_max) : pause_min;
      resumes_ = now + pause_;
    }
    return time < busy_yield;
  }

 private:
  static constexpr double short_share_min = 0.6;
  static constexpr double remembered_waits = 16;
  static constexpr Duration busy_yield = std::chrono::microseconds{30};
  static constexpr Duration long_yield = std::chrono::milliseconds{1};
  static constexpr Duration pause_min = std::chrono::milliseconds{5};
  static constexpr Duration pause_max = std::chrono::seconds{1};
  static constexpr Duration calm = std::chrono::milliseconds{20};  // of polling without a long yield

  Duration most_;
  double short_share_ = 0;  // of recent waits: those of at most `most_`
  Duration pause_{};
  Instant resumes_{};
};

}  // namespace ddb::net
