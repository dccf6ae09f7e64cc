#include "sql/execute/progress_handler.hpp"

#include <sqlite3.h>

namespace ddb::sql {

namespace {

// Both take about a millisecond.
constexpr int steps_per_yield = 10'000;  // of SQLite's machine
constexpr size_t unseen_rows_per_yield = 1024;

}  // namespace

void ProgressHandler::install() {
  work_.spill().yield = [this]() -> Result<void> {
    yield();
    return stack_.is_running() && settings_.lock_limits.interrupted ? fail(Code::failed, "interrupted") : Result<void>{};
  };
  work_.foreign_keys().spill_by(work_.spill());
  work_.tables().yield_by([this]() -> Result<void> {
    yield();
    return settings_.lock_limits.interrupted ? fail(Code::failed, "interrupted") : Result<void>{};
  });
  yield_every(steps_per_yield);
}

void ProgressHandler::yield_every(int steps) {
  steps_ = static_cast<size_t>(steps);
  const auto handler = [](void* self) { return static_cast<ProgressHandler*>(self)->must_stop() ? 1 : 0; };
  sqlite3_progress_handler(work_.db(), steps, handler, this);
}

void ProgressHandler::yield() const {
  if (settings_.options.yield) settings_.options.yield();
}

bool ProgressHandler::must_stop() {
  constexpr size_t bytes_per_step = 32;  // a guess, which only decides how often memory is measured
  yield();
  if (!stack_.is_running()) return false;
  const auto fits = work_.memory().check(steps_ * bytes_per_step);
  if (!fits) error_ = fits.error();
  return !fits || (may_nest_ && settings_.lock_limits.interrupted);
}

void ProgressHandler::interrupt() {
  if (ignores_) return;
  settings_.lock_limits.interrupted = true;
  // That would also fail the statements that clean up after a nested one, until the outermost has ended.
  if (!may_nest_) sqlite3_interrupt(work_.db());
}

SqlResult<void> ProgressHandler::interruption() {
  return std::unexpected(to_sql_error({Code::failed, "interrupted", {}, {}}, SQLITE_INTERRUPT));
}

SqlResult<void> ProgressHandler::count_rows(size_t rows) {
  rows_since_yield_ += rows;
  if (rows_since_yield_ < unseen_rows_per_yield) return {};
  rows_since_yield_ = 0;
  yield();
  return check_interrupt();
}

}  // namespace ddb::sql
