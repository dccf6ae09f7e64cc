// How long a backup pauses to stay below its rate (J16).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "env/clock.hpp"

namespace ddb::backup {

/// Writers feel bursts, not the average: so steps are short, and little of the time that was lost is made up for.
class Throttle {
 public:
  static constexpr uint64_t steps_a_second = 200;
  static constexpr Duration arrears_max = std::chrono::milliseconds{50};

  /// `rate`: bytes a second; 0: no limit.
  Throttle(uint64_t rate, Instant now) : rate_{rate}, due_{now} {}

  /// True: a step is complete, and pause() is to be asked.
  bool passed(size_t bytes) {
    bytes_ += bytes;
    return rate_ > 0 && bytes_ >= rate_ / steps_a_second;
  }

  /// Zero if it is late.
  Duration pause(Instant now) {
    const std::chrono::duration<double> step{static_cast<double>(std::exchange(bytes_, 0)) / static_cast<double>(rate_)};
    due_ = std::max(due_ + std::chrono::duration_cast<Duration>(step), now - arrears_max);
    return std::max(due_ - now, Duration{});
  }

 private:
  const uint64_t rate_;
  uint64_t bytes_ = 0;  // of this step
  Instant due_;         // when the steps before it should have ended
};

}  // namespace ddb::backup
