// Measures how long a call takes, whatever else the machine runs.
#pragma once

#include <chrono>
#include <cstdint>
#include <fstream>

namespace ddb::test {

/// Counts the time in which its thread computes or sleeps, but not the time in which it waits for a processor.
class Stopwatch {
 public:
  std::chrono::nanoseconds elapsed() const { return now() - start_; }

 private:
  /// Zero on a kernel without scheduler statistics.
  static std::chrono::nanoseconds run_queue_time() {
    int64_t running = 0, waiting = 0;
    std::ifstream{"/proc/thread-self/schedstat"} >> running >> waiting;
    return std::chrono::nanoseconds{waiting};
  }

  static std::chrono::nanoseconds now() {
    for (;;) {
      const auto waited = run_queue_time();
      const auto time = std::chrono::steady_clock::now().time_since_epoch();
      if (run_queue_time() == waited) return time - waited;
    }
  }

  std::chrono::nanoseconds start_ = now();
};

}  // namespace ddb::test
