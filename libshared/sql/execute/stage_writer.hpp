// Has SQLite run a change on the stages of its tables (../write/stage.hpp).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class StageWriter : private ExecutionContext {
 public:
  /// Registers itself for the actions of foreign keys that run between two rows.
  explicit StageWriter(const ExecutionContext& context);

  /// Pages the rows in and changes them, in pieces if the plan allows. Returns their number, and appends those of RETURNING to `rows`.
  SqlResult<int64_t> run(const BoundPlan& bound, OwnedRows& rows);
  /// Runs a change of a shadow table, which a virtual table's module makes while a trigger changes that table (../../sqlite/README.md).
  SqlResult<StatementResult> change_shadow_table(std::string_view sql, std::span<const Parameter> parameters);

 private:
  SqlResult<void> run_piece(const BoundPlan& bound, bool children_follow, OwnedRows& rows, int64_t& changed);
  SqlResult<void> page_in(const BoundPlan& bound);
  SqlResult<void> page_in_next_piece(const Search& search, int64_t& changed);
  SqlResult<void> page_in_children();
  SqlResult<void> page_in_conflicts(const BoundPlan& bound, const Insertion& rows);
  SqlResult<void> run_between_rows(const BoundPlan& bound, bool pages_in);
  Result<void> act_on_children();
  bool has_programs_below(uint64_t parent) const;
};

}  // namespace ddb::sql
