// Throttles a migration's backfill by the latency that clients see.
#pragma once

#include <cstdint>

#include "env/clock.hpp"

namespace ddb::migrate {

/// No clock of its own.
class Pace {
 public:
  static constexpr Duration felt_min = std::chrono::milliseconds{10};  // below it nobody is held up
  static constexpr double share_min = 0.05;
  static constexpr Duration rest_max = std::chrono::seconds{1};

  /// Rows a second; zero: as many as there is time for.
  explicit Pace(uint64_t rate) : rate_{rate} {}

  /// How long a small request to the same nodes has taken, about once a second. Twice what it took at best, and the share is halved; else
  /// it grows by a tenth.
  void felt(Duration latency);
  /// How long to rest after a batch of so many rows that took so long; rest_max at most.
  Duration rest(uint64_t rows, Duration took) const;
  double share() const { return share_; }  // of the time, in [share_min, 1]

 private:
  uint64_t rate_;
  double share_ = 1;
  Duration best_ = Duration::max();
};

}  // namespace ddb::migrate
