// Lets a long statement yield to other sessions, and stops it on an interrupt or when it needs too much memory.
#pragma once

#include <atomic>
#include <optional>
#include <utility>

#include "sql/execute/call_stack.hpp"
#include "sql/row/time_slice.hpp"

namespace ddb::sql {

/// Only interrupt() may be called from another thread.
class ProgressHandler {
 public:
  ProgressHandler(SessionSettings& settings, Workspace& work, const CallStack& stack)
      : settings_{settings}, work_{work}, stack_{stack} {}
  /// Installs it in SQLite, in the read tables and in all that spills.
  void install();
  /// Within this scope SQLite and the functions that it calls yield by elapsed time. A session that cannot yield reads no clock.
  [[nodiscard]] env::YieldScope time_slices();
  /// Steps a query of a plan. An interrupt that comes during a yield stops only these at once: the session's own short queries take a
  /// failure for "no rows", or must not fail.
  int step(const Query& query) {
    const Restore stepping{is_stepping_, true};
    return query.step();
  }
  /// The scope of a statement that may be nested in such a step.
  [[nodiscard]] Restore<bool> outside_step() { return {is_stepping_, false}; }

  /// Makes the running statement fail with "interrupted", soon.
  void interrupt();
  /// Makes interrupt() do nothing, while a query is suspended between its rows.
  void ignore_interrupts(bool ignores) { ignores_ = ignores; }
  /// Call it before a statement that may nest others.
  void expect_nesting() { may_nest_ = true; }

  /// Fails if the statement has been interrupted. For waits and loops outside of SQLite, which checks by itself.
  SqlResult<void> check_interrupt() const { return settings_.lock_limits.interrupted ? interruption() : SqlResult<void>{}; }
  /// Counts rows that SQLite does not see. About once a millisecond it yields, and checks for an interrupt.
  SqlResult<void> count_rows(size_t rows);
  /// True if it has stopped SQLite for lack of memory.
  bool has_error() const { return error_.has_value(); }
  /// Returns that error, and forgets it.
  SqlError take_error() { return to_sql_error(*std::exchange(error_, std::nullopt)); }

 private:
  static SqlResult<void> interruption();
  bool yield();
  bool must_stop();

  SessionSettings& settings_;
  Workspace& work_;
  const CallStack& stack_;
  std::optional<Error> error_;
  TimeSlice slice_{[this] { return yield(); }};
  size_t steps_since_yield_ = 0;
  size_t rows_since_yield_ = 0;
  size_t late_yields_ = 0;  // outside of step(), since the interrupt
  bool is_stepping_ = false;
  std::atomic<bool> postpones_ = false;     // interrupt() does not tell SQLite now
  std::atomic<bool> is_postponed_ = false;  // and has been called meanwhile
  std::atomic<bool> may_nest_ = false;
  std::atomic<bool> ignores_ = false;
};

}  // namespace ddb::sql
