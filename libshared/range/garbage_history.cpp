#include "range/garbage_history.hpp"

#include <algorithm>
#include <utility>

namespace ddb::range {

void GarbageHistory::observe(uint64_t garbage, Duration age, Instant now) {
  constexpr int samples_per_age = 10;
  if (samples_.empty() || now - samples_.back().at >= age / samples_per_age) samples_.push_back({now, garbage});
  for (Sample& sample : samples_) sample.garbage = std::min(sample.garbage, garbage);
  for (; !samples_.empty() && now - samples_.front().at >= age; samples_.erase(samples_.begin()))
    ripe_ = samples_.front().garbage;
  ripe_ = std::min(ripe_, garbage);
}

void GarbageHistory::take_ripe() {
  const uint64_t taken = std::exchange(ripe_, 0);
  for (Sample& sample : samples_) sample.garbage -= taken;
}

}  // namespace ddb::range
