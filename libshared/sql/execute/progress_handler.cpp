#include "sql/execute/progress_handler.hpp"

#include <sqlite3.h>

#include "base/rule.hpp"

namespace ddb::sql {

namespace {

// Cheap steps and rows take about a millisecond for these counts, which is less than a time slice.
constexpr size_t steps_per_yield = 10'000;  // of SQLite's machine
constexpr size_t unseen_rows_per_yield = 1024;

constexpr size_t late_yields_max = 100;  // only a long query of the session gets so far, such as the check of a foreign key

}  // namespace

void ProgressHandler::install() {
  work_.spill().yield = [this] { return slice_.yield() ? Result<void>{} : ddb::interruption(); };
  work_.foreign_keys().spill_by(work_.spill());
  work_.tables().yield_by([this]() -> Result<void> {
    slice_.yield();
    return settings_.lock_limits.interrupted ? ddb::interruption() : Result<void>{};
  });
  const auto handler = [](void* self) { return static_cast<ProgressHandler*>(self)->must_stop() ? 1 : 0; };
  sqlite3_progress_handler(work_.db(), steps_per_offer, handler, this);
}

env::YieldScope ProgressHandler::time_slices() {
  if (!stack_.is_running()) {
    is_postponed_.store(false, std::memory_order_relaxed);
    late_yields_ = 0;
  }
  return env::YieldScope{settings_.options.yield ? &slice_ : nullptr};
}

/// False: the running statement was interrupted.
bool ProgressHandler::yield() {
  postpones_ = !is_stepping_ && DDB_KEEPS("TS1.own");
  if (settings_.options.yield) settings_.options.yield();
  postpones_ = false;
  return !stack_.is_running() || !settings_.lock_limits.interrupted;
}

bool ProgressHandler::must_stop() {
  steps_since_yield_ += steps_per_offer;
  const bool is_timed = env::yield_state.yielder == &slice_ && DDB_KEEPS("TS1");
  if (steps_since_yield_ < steps_per_yield && !(is_timed && slice_.is_over())) return false;
  constexpr size_t bytes_per_yield = 320'000;  // a guess, which only decides how often memory is measured
  steps_since_yield_ = 0;
  slice_.yield();
  const bool is_interrupted = settings_.lock_limits.interrupted && (is_postponed_ || (may_nest_ && stack_.is_running()));
  if (!is_stepping_) return is_interrupted && ++late_yields_ % late_yields_max == 0;
  if (!stack_.is_running()) return is_interrupted;
  const auto fits = work_.memory().check(bytes_per_yield);
  if (!fits) error_ = fits.error();
  return !fits || is_interrupted;
}

void ProgressHandler::interrupt() {
  if (ignores_) return;
  settings_.lock_limits.interrupted = true;
  if (postpones_) is_postponed_ = true;
  // That would also fail the statements that clean up after a nested one, until the outermost has ended.
  if (!may_nest_ && !postpones_) sqlite3_interrupt(work_.db());
}

SqlResult<void> ProgressHandler::interruption() { return refuse(ddb::interruption().error()); }

SqlResult<void> ProgressHandler::count_rows(size_t rows) {
  rows_since_yield_ += rows;
  if (rows_since_yield_ < unseen_rows_per_yield) return {};
  rows_since_yield_ = 0;
  slice_.yield();
  return check_interrupt();
}

}  // namespace ddb::sql
