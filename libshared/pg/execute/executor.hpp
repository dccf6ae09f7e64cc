// Runs SQL on the session, with the checks that PostgreSQL has around it.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "pg/execute/affected_rows.hpp"
#include "pg/execute/merge.hpp"
#include "pg/execute/planner.hpp"
#include "pg/execute/receiver.hpp"
#include "pg/session/error_reports.hpp"

namespace ddb::pg {

struct ExecutorUses {
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  TriggerSwitches& switches_;
  ErrorReports& errors_;
  Planner& planner_;
};

/// `alone` says that no other statement belongs to the same transaction, unless one is open (TB2).
///
/// Of one session. Not thread-safe; calls may suspend the caller.
class Executor : private ExecutorUses {
 public:
  explicit Executor(const ExecutorUses& uses);

  /// A statement that is SQL, in the transaction that it belongs to.
  Tag run_sql(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  /// One statement of SQLite's. It begins no transaction block.
  SqlResult<sql::StatementResult> execute_sql(const Statement& statement, std::span<const sql::Parameter> parameters,
                                              Receiver& rows, sql::StatementOptions options = {});
  /// INSERT, UPDATE or DELETE with its checks.
  SqlResult<sql::StatementResult> execute_change(const std::string& sql, std::span<const sql::Parameter> parameters,
                                                 sql::RowSink& rows, sql::StatementOptions options, bool may_upsert = false,
                                                 const sql::ParsedStatement* parsed = nullptr);
  /// SQL that the client did not write, so errors have no position.
  SqlResult<void> execute_own(const std::string& sql, sql::StatementOptions options = {});

  /// Calls `run` in a transaction. If that is its own, it commits, and is run again after a conflict unless some of `rows` were sent.
  /// With `rows` it is a translated statement, so after a change of the schema the caller has to repeat it (sql::outdated_statement()).
  Tag atomically(bool alone, const std::function<Tag()>& run, const Receiver* rows = nullptr);

 private:
  Tag run_steps(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  Tag run_alone(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows);
  Tag run_in_transaction(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows);
  SqlError told(const Statement& statement, SqlError error);

  AffectedRows affected_;
  MergeRunner merges_;
};

}  // namespace ddb::pg
