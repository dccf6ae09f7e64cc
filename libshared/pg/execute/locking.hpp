// LOCK TABLE, and statements with FOR UPDATE. Rows that are not named by their keys are found first, then locked, and the statement is
// about them. SKIP LOCKED and NOWAIT lock them one by one.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/execute/executor.hpp"
#include "pg/translate/locking_query.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe; calls may suspend the caller.
class Locking {
 public:
  Locking(SessionState& state, SqlConnection& connection, SchemaView& schemas, Transaction& transaction, Planner& planner,
          Executor& executor)
      : state_{state},
        connection_{connection},
        schemas_{schemas},
        transaction_{transaction},
        planner_{planner},
        executor_{executor} {}

  Tag lock_tables(const LockCommand& command, bool alone);
  /// Whether the statement is one for run().
  bool finds_rows_first(const Statement& statement);
  Tag run(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);

 private:
  SqlResult<std::string> choose_rows(const LockingQuery& query, env::LockMode mode, std::vector<sql::Parameter>& parameters);
  SqlResult<bool> lock_row(const LockingQuery& query, const Bytes& place, env::LockMode mode);
  std::string named_whole(std::string_view statement);

  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  Planner& planner_;
  Executor& executor_;
};

}  // namespace ddb::pg
