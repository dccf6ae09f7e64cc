// Decides by elapsed time when a statement yields.
//
//   TS1. A statement yields at the end of each time slice, however few steps it has made. Otherwise a costly function would stall the
//        other sessions of the thread, and the timers that cancel statements and renew leases.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "env/yield.hpp"

namespace ddb::sql {

/// SQLite offers to yield after so many steps of its machine, which are a few rows.
constexpr int steps_per_offer = 32;

/// A slice lasts from the first offer until the kernel's next tick, which comes every 1 to 10 ms. Reading the time of the last tick
/// takes a few nanoseconds, and needs neither a thread nor a signal. Not thread-safe.
class TimeSlice final : public env::Yielder {
 public:
  /// `yield` lets other fibers run, and returns false if the computation must stop.
  explicit TimeSlice(std::function<bool()> yield) : yield_{std::move(yield)} {}

  bool offer() override { return !is_over() || yield(); }
  void restart() override { began_.reset(); }
  bool is_over();
  /// Yields now, and begins the next slice.
  bool yield();

 private:
  std::function<bool()> yield_;
  std::optional<int64_t> began_;  // the time of a tick
};

}  // namespace ddb::sql
