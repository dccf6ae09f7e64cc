// The number and latency of a gateway's statements over the last hour.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/field_list.hpp"
#include "gateway/statements.hpp"

namespace ddb::gateway {

/// The statements that have ended in ten seconds. On the wire: append fields only.
struct TrafficStep {
  static constexpr int64_t seconds = 10;

  int64_t end = 0;                 // Unix seconds by the gateway's clock; a multiple of `seconds`
  std::vector<uint64_t> counts{};  // by the buckets of net::Histogram
  uint64_t errors = 0;             // that clients were told
  uint64_t failed = 0;             // these three as ServiceFaults
  uint64_t overloaded = 0;
  uint64_t refused_logins = 0;

  uint64_t statements() const;
  /// The time within which this fraction of them ended, interpolated within its bucket. Zero: there were none.
  Duration quantile(double fraction) const;
  void add(const TrafficStep& other);

  static constexpr auto fields() {
    using T = TrafficStep;
    return FieldList<&T::end, &T::counts, &T::errors, &T::failed, &T::overloaded, &T::refused_logins>{};
  }
};

/// Samples the counters of `statements`, which must outlive it. Used on its loop's thread.
class Traffic {
 public:
  static constexpr size_t steps_max = 360;

  Traffic(net::Loop& loop, const Statements& statements);

  /// Oldest first.
  std::vector<TrafficStep> steps() const { return {steps_.begin(), steps_.end()}; }
  /// The sum of the last steps and of the one under way, so of 30 to 40 seconds.
  TrafficStep recent() const;

 private:
  TrafficStep step_so_far() const;
  void await_step();

  const Statements& statements_;
  net::Timer timer_;
  net::Histogram times_;  // these three as of the last step
  uint64_t errors_ = 0;
  ServiceFaults faults_;
  std::deque<TrafficStep> steps_;
};

}  // namespace ddb::gateway
