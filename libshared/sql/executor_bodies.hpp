// Runs the triggers in SQLite's dialect of one row, statement by statement (write/trigger_body.hpp).
#pragma once

#include <span>
#include <string_view>

#include "sql/executor.hpp"

namespace ddb::sql {

/// As in SQLite, their statements are a part of the one that fires them: its rights have been checked for them, they take its conflict
/// clause, and foreign keys are checked at its end.
class Executor::Bodies {
 public:
  /// `columns`: of the rows. `policy`: " OR IGNORE", or empty.
  Bodies(Executor& executor, const ProgramTriggers::Change& change, std::span<const Column> columns, std::string_view policy)
      : e_{executor}, change_{change}, columns_{columns}, policy_{policy} {}

  /// False: RAISE(IGNORE) skips the row.
  SqlResult<bool> fire(Timing timing);
  /// The rows that a rule has changed in place of this one.
  int64_t changed_instead() const { return changed_instead_; }

 private:
  SqlResult<void> run(const TriggerSet::One& one);
  /// The number of rows that it has returned or changed.
  SqlResult<int64_t> run(const TriggerBody::Step& step, bool is_judged);
  SqlResult<void> act_on_children();
  SqlResult<ValueView> value_of(const TriggerBody::Field& field) const;

  Executor& e_;
  const ProgramTriggers::Change& change_;
  const std::span<const Column> columns_;
  const std::string_view policy_;
  int64_t changed_instead_ = 0;
};

}  // namespace ddb::sql
