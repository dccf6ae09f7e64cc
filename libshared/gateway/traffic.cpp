#include "gateway/traffic.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "gateway/sessions.hpp"

namespace ddb::gateway {

uint64_t TrafficStep::statements() const { return std::accumulate(counts.begin(), counts.end(), uint64_t{0}); }

Duration TrafficStep::quantile(double fraction) const {
  constexpr auto& bounds = net::Histogram::bounds;
  double rank = fraction * static_cast<double>(statements());
  if (rank == 0) return {};
  for (size_t i = 0; i < std::min(counts.size(), bounds.size()); ++i) {
    const auto count = static_cast<double>(counts[i]);
    const int64_t low = i == 0 ? 0 : bounds[i - 1];
    if (rank <= count) return Duration{low + static_cast<int64_t>(static_cast<double>(bounds[i] - low) * rank / count)};
    rank -= count;
  }
  return Duration{bounds.back()};
}

void TrafficStep::add(const TrafficStep& other) {
  counts.resize(std::max(counts.size(), other.counts.size()));
  for (size_t i = 0; i < other.counts.size(); ++i) counts[i] += other.counts[i];
  errors += other.errors;
  failed += other.failed;
  overloaded += other.overloaded;
  refused_logins += other.refused_logins;
}

Traffic::Traffic(net::Loop& loop, const Statements& statements) : statements_{statements}, timer_{loop} { await_step(); }

TrafficStep Traffic::recent() const {
  constexpr size_t recent_steps = 3;
  TrafficStep sum = step_so_far();
  for (size_t back = 1; back <= std::min(recent_steps, steps_.size()); ++back) sum.add(steps_[steps_.size() - back]);
  return sum;
}

TrafficStep Traffic::step_so_far() const {
  const net::Histogram times = statements_.times();
  const ServiceFaults& faults = statements_.faults();
  TrafficStep step{.errors = statements_.errors() - errors_,
                   .failed = faults.failed - faults_.failed,
                   .overloaded = faults.overloaded - faults_.overloaded,
                   .refused_logins = faults.refused_logins - faults_.refused_logins};
  for (size_t i = 0; i < times.counts.size(); ++i) step.counts.push_back(times.counts[i] - times_.counts[i]);
  return step;
}

/// Steps end by the wall clock, so that those of all gateways can be added.
void Traffic::await_step() {
  constexpr Duration step_length = std::chrono::seconds{TrafficStep::seconds};
  const Duration now{unix_microseconds()};
  int64_t number = now / step_length + 1;
  if (!steps_.empty() && steps_.back().end == number * TrafficStep::seconds) ++number;  // the timer ran out a little early
  timer_.after(number * step_length - now, [this, number] {
    TrafficStep step = step_so_far();
    step.end = number * TrafficStep::seconds;
    times_ = statements_.times();
    errors_ = statements_.errors();
    faults_ = statements_.faults();
    if (steps_.size() == steps_max) steps_.pop_front();
    steps_.push_back(std::move(step));
    await_step();
  });
}

}  // namespace ddb::gateway
