#include "sql/row/time_slice.hpp"

#include <ctime>

namespace ddb::sql {

namespace {

int64_t last_tick_ns() {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

bool TimeSlice::is_over() {
  const int64_t now = last_tick_ns();
  if (!began_) began_ = now;
  return now != *began_;
}

bool TimeSlice::yield() {
  const env::YieldScope others{nullptr};  // without fibers, their work runs on this stack
  const bool goes_on = yield_();
  began_ = last_tick_ns();
  return goes_on;
}

}  // namespace ddb::sql
