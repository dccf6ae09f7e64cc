// Runs an INSERT, UPDATE or DELETE as one atomic statement: its triggers, its rows, its constraints and its counts.
#pragma once

#include <cstdint>

#include "sql/execute/change_writer.hpp"
#include "sql/execute/sequence_table.hpp"

namespace ddb::sql {

class ChangeRunner : private ExecutionContext {
 public:
  ChangeRunner(const ExecutionContext& context, ConstraintTiming& timing, ChangeWriter& writer, SequenceTable& sequence_table)
      : ExecutionContext{context}, timing_{timing}, writer_{writer}, sequence_table_{sequence_table} {}

  /// Also runs definitions of temporary objects. A failure undoes the statement, unless RunningStatement::keeps_changes is set.
  /// `check_unique`: new keys are looked up now, and not at the commit.
  SqlResult<Outcome> run(const BoundPlan& bound, bool check_unique);

 private:
  SqlResult<Outcome> run_with_temporary_triggers(const BoundPlan& bound, bool check_unique);
  SqlResult<Outcome> run_stored(const BoundPlan& bound, bool check_unique);
  SqlResult<int64_t> change_in_snapshot(const BoundPlan& bound, OwnedRows& returned);
  SqlResult<void> check_constraints(const WriteBuffer::Mark& mark, bool check_unique);
  void count(const SqlResult<int64_t>& changed, const SqlResult<void>& finished);
  void register_as_writer(uint64_t table);

  ConstraintTiming& timing_;
  ChangeWriter& writer_;
  SequenceTable& sequence_table_;
};

}  // namespace ddb::sql
