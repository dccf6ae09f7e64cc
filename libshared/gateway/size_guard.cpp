#include "gateway/size_guard.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "sql/parse/size_limit_error.hpp"

namespace ddb::gateway {

namespace {

constexpr uint64_t size_steps = 16, size_step_min = 1 << 20;
constexpr Duration measurement_poll = std::chrono::milliseconds{2};
constexpr Duration full_database_pause = std::chrono::milliseconds{200};  // clients that keep trying must not keep nodes sampling
constexpr int commit_measurements_max = 10;                               // commits under way may be waiting for this one's locks

}  // namespace

Result<client::WriteGate::Ticket> SizeGuard::admit(uint64_t written, const Growth& growth) {
  uint64_t bytes = written;
  bool is_exact = false;
  for (int measurements = 0;; ++measurements) {
    if (bytes > 0 && !fits(unmeasured_ + bytes) && !std::exchange(is_exact, true) && DDB_KEEPS("DB4")) {
      const auto exact = growth();
      if (!exact) return std::unexpected(exact.error());
      bytes = *exact;
    }
    if (bytes == 0) return nullptr;
    if (fits(unmeasured_ + bytes) && (measurements > 0 || !needs_measurement(bytes))) return take(bytes);
    if (measurements > 0) {
      was_full_ = true;
      if (failure_) return std::unexpected(*failure_);
      if (!fits(bytes)) return sql::size_limit_error(limit_);
      // Commits that were under way may count twice, until the next measurement.
      if (measurements == commit_measurements_max)
        return fail(Code::conflict, "other commits may fill the database to its size limit", "restart the transaction");
    }
    if (auto waited = await_measurement(); !waited) return std::unexpected(waited.error());
  }
}

/// Without the one percent, the last bytes would take a measurement for each commit.
bool SizeGuard::fits(uint64_t bytes) const { return size_ < limit_ && size_ + bytes <= limit_ + limit_ / 100; }

bool SizeGuard::needs_measurement(uint64_t bytes) const {
  return ended_ == 0 || (unmeasured_ + bytes > std::max(limit_ / size_steps, size_step_min) && DDB_KEEPS("DB3"));
}

client::WriteGate::Ticket SizeGuard::take(uint64_t bytes) {
  unmeasured_ += bytes;
  *under_way_ += bytes;
  return {under_way_.get(), [sum = under_way_, bytes](void*) { *sum -= bytes; }};
}

/// One fiber measures for all that wait.
Result<void> SizeGuard::await_measurement() {
  for (const uint64_t wanted = begun_ + 1; ended_ < wanted;) {
    if (!is_measuring_) measure();
    else if (auto paused = world_.pause(measurement_poll); !paused) return paused;
  }
  return {};
}

/// Without an answer, all that was written counts as growth.
void SizeGuard::measure() {
  is_measuring_ = true;
  if (was_full_) (void)world_.pause(full_database_pause);
  ++begun_;
  const uint64_t landed = unmeasured_ - *under_way_;
  const auto size = world_.measure();
  size_ = size.value_or(size_ + landed);
  unmeasured_ -= landed;
  failure_ = size ? std::nullopt : std::optional{size.error()};
  ended_ = begun_;
  is_measuring_ = was_full_ = false;
}

}  // namespace ddb::gateway
