// Runs the triggers in SQLite's dialect of one row, statement by statement (../write/trigger_body.hpp).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "sql/execute/constraint_timing.hpp"
#include "sql/execute/inner_changes.hpp"
#include "sql/execute/routine_calls.hpp"

namespace ddb::sql {

/// What the classes that may fire triggers work with.
struct TriggerContext : ExecutionContext {
  RoutineCalls& calls_;
  ConstraintTiming& timing_;
  InnerChanges& inner_;
};

/// As in SQLite, their statements are a part of the one that fires them: its privileges cover them, they take its conflict clause,
/// and foreign keys are checked at its end.
class TriggerBodies : private TriggerContext {
 public:
  /// `columns`: of the row. `policy`: " OR IGNORE" or its like, or empty.
  TriggerBodies(const TriggerContext& context, const ProgramTriggers::Change& change, std::span<const Column> columns,
                std::string_view policy)
      : TriggerContext{context}, change_{change}, columns_{columns}, policy_{policy} {}

  /// False: RAISE(IGNORE) skips the row.
  SqlResult<bool> fire(Timing timing);
  /// The rows that a rule has changed in place of this one.
  int64_t changed_instead() const { return changed_instead_; }
  /// What the RETURNING of that rule has given; nullopt: it has none.
  const std::optional<OwnedRows>& returned() const { return returned_; }

 private:
  /// The last step of an INSTEAD rule that is of the statement's kind; nullptr: none, or no rule replaces the whole statement.
  const TriggerBody::Step* counted_step() const;
  SqlResult<void> run(const TriggerSet::One& one);
  /// Returns the number of rows that the step has returned or changed.
  SqlResult<int64_t> run(const TriggerBody::Step& step, bool check_privileges);
  SqlResult<void> act_on_children();
  SqlResult<ValueView> value_of(const TriggerBody::Field& field) const;

  const ProgramTriggers::Change& change_;
  const std::span<const Column> columns_;
  const std::string_view policy_;
  bool is_replaced_ = false;  // an INSTEAD rule has taken the row; the ALSO rules still run
  int64_t changed_instead_ = 0;
  std::optional<OwnedRows> returned_;
};

}  // namespace ddb::sql
