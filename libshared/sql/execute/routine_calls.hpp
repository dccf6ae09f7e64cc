// Passes the calls of stored functions from SQLite to the interpreter (../write/routines.hpp).
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class RoutineCalls : private ExecutionContext {
 public:
  using Step = std::function<SqlResult<void>(const BoundPlan&)>;

  explicit RoutineCalls(const ExecutionContext& context) : ExecutionContext{context} {}

  /// As Workspace::use_routines(), and registers pg_call() and its like.
  void use(Routines* routines);
  /// Has `step` run a query that may call functions. If the query stops for a call (RT5), this makes the call, and has it run again.
  SqlResult<void> step_with_calls(BoundPlan bound, const Step& step);
  /// The same for a query whose rows are appended to `rows`, which may be nullptr.
  SqlResult<void> run_with_calls(BoundPlan bound, OwnedRows* rows);

 private:
  SqlResult<BoundPlan> call_ahead(BoundPlan bound);
  void call_from_sql(sqlite3_context* context, std::span<sqlite3_value*> values, bool is_stable);
  SqlResult<Value> checked_call(std::vector<ValueView>& arguments, bool is_stable);
  SqlResult<Value> call(std::span<const ValueView> arguments, bool is_stable);
  std::optional<SqlResult<Value>> marked_call(std::vector<ValueView>& arguments);
  bool skips_triggers(std::span<sqlite3_value*> values) const;
};

}  // namespace ddb::sql
