// The reply of an overloaded node, and how clients back off (U11).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::proto {

/// As try_again, which every client understands, with the time after which it is worth asking again.
Error come_back_in(Duration time);
/// nullopt: it is no such answer.
std::optional<Duration> time_to_come_back(const Error& error);

/// Whether one that was refused is sent again: that comes to a tenth of what is sent, so that those who come back do not bring the
/// load back with them. Who has sent little may repeat a few.
class Repeats {
 public:
  void sent() { allowed_ = std::min(allowed_ + 1, allowed_max); }
  bool take() {
    if (allowed_ < price) return false;
    allowed_ -= price;
    return true;
  }
  /// Half more or less than what they all were told: else they would come back together. `random`: any number.
  static Duration pause(Duration told, uint64_t random) {
    return told / 2 + Duration{static_cast<Duration::rep>(random % (static_cast<uint64_t>(told.count()) + 1))};
  }

 private:
  static constexpr uint64_t price = 10;
  static constexpr uint64_t allowed_max = 100 * price;

  uint64_t allowed_ = 10 * price;
};

}  // namespace ddb::proto
