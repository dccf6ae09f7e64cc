// LOCK TABLE, and statements with FOR UPDATE. Rows that are not named by their keys are found first, then locked, and the statement is
// about them (row_choice.hpp).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "pg/execute/executor.hpp"

namespace ddb::pg {

struct LockingUses {
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  Planner& planner_;
  Executor& executor_;
};

/// Of one session. Not thread-safe; calls may suspend the caller.
class Locking : private LockingUses {
 public:
  explicit Locking(const LockingUses& uses) : LockingUses{uses} {}

  /// It may also throw its error (define/refusals.hpp).
  Tag lock_tables(const LockCommand& command, bool alone);
  /// Whether the statement is one for run().
  bool finds_rows_first(const Statement& statement);
  Tag run(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
};

}  // namespace ddb::pg
