// Chooses how the rows of a change are written: directly, on the stage, in pieces from a query, or row by row.
#pragma once

#include <cstdint>

#include "sql/execute/direct_writer.hpp"
#include "sql/execute/stage_writer.hpp"
#include "sql/execute/trigger_bodies.hpp"

namespace ddb::sql {

class ChangeWriter final : public InnerChanges, private TriggerContext {
 public:
  ChangeWriter(const ExecutionContext& context, RoutineCalls& calls, ConstraintTiming& timing, StageWriter& stage)
      : TriggerContext{context, calls, timing, *this}, stage_{stage}, direct_{context} {}

  SqlResult<int64_t> change_rows(const BoundPlan& bound, OwnedRows& returned) override;
  SqlResult<Outcome> change_temporary(const BoundPlan& bound) override;
  Result<void> run_action(const ForeignKeyChecks::Change& change) override;

 private:
  SqlResult<int64_t> on_stage(const BoundPlan& bound, OwnedRows& returned);
  SqlResult<int64_t> on_stage_if_fits(const BoundPlan& bound, const TableChangePlan::Overflow& overflow, OwnedRows& returned);
  SqlResult<std::optional<BoundPlan>> source_in_batches(const BoundPlan& bound);
  SqlResult<int64_t> insert_while_reading(const Query& source, BoundPlan piece, OwnedRows& returned);
  SqlResult<int64_t> insert_after_reading(const Query& source, BoundPlan piece, OwnedRows& returned);
  SqlResult<int64_t> run_action_with_triggers(const ForeignKeyChecks::Change& change);

  StageWriter& stage_;
  DirectWriter direct_;
};

}  // namespace ddb::sql
