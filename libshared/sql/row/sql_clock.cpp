#include "sql/row/sql_clock.hpp"

#include <atomic>
#include <ctime>

#include "base/rule.hpp"
#include "proto/cluster_time.hpp"

namespace ddb::sql {

namespace {

using std::chrono::microseconds;

/// A reference that differs by less is not taken, or now() would jitter with the network's delay.
constexpr std::chrono::seconds reference_step_min{1};

std::atomic<microseconds> reference_boot_time{};  // Unix time at which the machine booted; zero: unknown

microseconds read_kernel_clock(clockid_t id) {
  timespec time{};
  clock_gettime(id, &time);
  return std::chrono::seconds{time.tv_sec} + microseconds{time.tv_nsec / 1000};
}

std::optional<microseconds> reference_time() {
  const microseconds boot = reference_boot_time;
  return boot == microseconds{} ? std::nullopt : std::optional{boot + read_kernel_clock(CLOCK_BOOTTIME)};
}

bool times_agree(microseconds a, microseconds b) { return proto::clocks_agree(a.count() / 1000, b.count() / 1000); }

}  // namespace

microseconds time_of_day() {
  const microseconds own = read_kernel_clock(CLOCK_REALTIME), reference = reference_time().value_or(own);
  return times_agree(own, reference) || !DDB_KEEPS("CK6") ? own : reference;
}

void set_reference_time(std::optional<microseconds> unix_time) {
  const microseconds boot = unix_time.value_or(read_kernel_clock(CLOCK_REALTIME)) - read_kernel_clock(CLOCK_BOOTTIME);
  if (std::chrono::abs(boot - reference_boot_time.load()) >= reference_step_min) reference_boot_time = boot;
}

bool wants_reference_time() {
  const auto reference = reference_time();
  return !reference || !times_agree(read_kernel_clock(CLOCK_REALTIME), *reference);
}

}  // namespace ddb::sql
