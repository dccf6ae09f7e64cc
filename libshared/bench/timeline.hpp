// The time series of a benchmark run, for plots.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "bench/histogram.hpp"

namespace ddb::bench {

/// Steps have 100 ms, and twice as many each time there would be more than steps_max of them: 30 MB at most, however long
/// the run.
class Timeline {
 public:
  static constexpr size_t steps_max = 500;

  struct Step {
    Histogram latency;  // of the successes that ended in it, in nanoseconds
    uint64_t errors = 0;
  };

  explicit Timeline(int64_t start_ns) : start_ns_{start_ns} {}

  void success(int64_t begin_ns, int64_t end_ns);
  void failure(int64_t end_ns);
  /// Nothing came after this. There are steps up to here even if nothing ended in them; one that was cut short is left out,
  /// unless it is the only one.
  void close(int64_t end_ns);

  int64_t step_ns() const { return step_ns_; }
  const std::deque<Step>& steps() const { return steps_; }

 private:
  Step& at(int64_t time_ns);

  int64_t start_ns_;
  int64_t step_ns_ = 100'000'000;
  std::deque<Step> steps_;
};

}  // namespace ddb::bench
