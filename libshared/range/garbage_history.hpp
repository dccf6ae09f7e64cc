// How much of a range's garbage is old enough to be removed (H5).
#pragma once

#include <cstdint>
#include <vector>

#include "env/clock.hpp"

namespace ddb::range {

/// A range counts its old versions, but not their timestamps. So its leader samples that count: what it has seen one collection age
/// ago is below the threshold now.
class GarbageHistory {
 public:
  /// Keeps about ten samples for each `age`.
  void observe(uint64_t garbage, Duration age, Instant now);
  /// The garbage that was there one age ago, and is not removed. What was there before the first sample counts as that old.
  uint64_t ripe() const { return ripe_; }
  /// A sweep begins, which removes what is ripe.
  void take_ripe();

 private:
  struct Sample {
    Instant at;
    uint64_t garbage;
  };

  std::vector<Sample> samples_;  // younger than the age, oldest first; none is above a later one
  uint64_t ripe_ = UINT64_MAX;
};

}  // namespace ddb::range
