// Limits work to a number of bytes a second.
#pragma once

#include <algorithm>
#include <cstdint>

#include "env/clock.hpp"

namespace ddb::env {

/// Work of any size is admitted, and paid for afterwards by a pause.
class BytePace {
 public:
  /// The rate is above zero.
  explicit BytePace(uint64_t bytes_per_second) : bytes_per_second_{bytes_per_second} {}

  bool admits(Instant now) const { return paid_at_ <= now + burst; }
  void charge(uint64_t bytes, Instant now) {
    paid_at_ = std::max(paid_at_, now) + std::chrono::microseconds{bytes * 1'000'000 / bytes_per_second_};
  }

 private:
  static constexpr Duration burst = std::chrono::milliseconds{100};

  const uint64_t bytes_per_second_;
  Instant paid_at_{};  // when all that was charged will have been within the rate
};

}  // namespace ddb::env
