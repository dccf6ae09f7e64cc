// The median of the latest few durations, which a single stall does not move.
#pragma once

#include <algorithm>
#include <array>

#include "env/clock.hpp"

namespace ddb::replica {

/// It starts as if all samples had been zero.
class MovingMedian {
 public:
  void add(Duration sample) {
    samples_[count_++ % size] = sample;
    auto sorted = samples_;
    std::ranges::sort(sorted);
    median_ = sorted[size / 2];
  }
  Duration get() const { return median_; }

 private:
  static constexpr size_t size = 9;

  std::array<Duration, size> samples_{};
  size_t count_ = 0;
  Duration median_{};
};

}  // namespace ddb::replica
