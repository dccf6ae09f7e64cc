#include "replica/disk_watch.hpp"

#include <algorithm>

namespace ddb::replica {

namespace {

constexpr size_t disk_bytes_per_us = 16;
constexpr std::chrono::seconds bytes_window{3};
constexpr Duration read_stall_age = std::chrono::seconds{5};    // when the shell first reports it
constexpr Duration read_stall_lasts = std::chrono::seconds{1};  // after the last report

}  // namespace

void DiskWatch::began_write(Instant now, size_t bytes) {
  expected_at_ = now + Duration{bytes / disk_bytes_per_us};
  recent_bytes_ += bytes;
}

void DiskWatch::wrote(Instant now) {
  last_ = write_wait(now);
  expected_at_.reset();
  wrote_at_ = now;
}

void DiskWatch::reads_stall(Instant now) {
  if (now >= reads_stall_until_) reads_stall_since_ = now - read_stall_age;
  reads_stall_until_ = now + read_stall_lasts;
}

void DiskWatch::sample(Instant now) {
  if (expected_at_ || wrote_at_ > sampled_at_) median_.add(std::max(last_, write_wait(now)));
  const Duration passed = std::min<Duration>(now - sampled_at_, bytes_window);
  recent_bytes_ -= recent_bytes_ * passed / bytes_window;
  sampled_at_ = now;
}

Duration DiskWatch::write_wait(Instant now) const { return std::max(now - expected_at_.value_or(now), Duration{}); }

Duration DiskWatch::wait(Instant now) const {
  return std::max(write_wait(now), now < reads_stall_until_ ? now - reads_stall_since_ : Duration{});
}

uint64_t DiskWatch::bytes_per_s() const { return recent_bytes_ / bytes_window.count(); }

}  // namespace ddb::replica
