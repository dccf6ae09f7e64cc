// What the classes that run definitions may ask of the session. Each has one kind of object, and derives from this.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "pg/execute/executor.hpp"
#include "pg/execute/performer.hpp"

namespace ddb::pg {

/// `alone` is as for Executor. Errors have no position unless the client wrote the text. Not thread-safe; calls may suspend the caller.
class Definer {
 public:
  Definer(SessionState& state, SqlConnection& connection, SchemaView& schemas, Transaction& transaction,
          TriggerSwitches& switches, Notices& notices, Planner& planner, Executor& executor, Performer& performer)
      : state_{state},
        connection_{connection},
        schemas_{schemas},
        transaction_{transaction},
        switches_{switches},
        notices_{notices},
        planner_{planner},
        executor_{executor},
        performer_{performer} {}

 protected:
  std::shared_ptr<const sql::Schema> schema() { return schemas_.schema(); }
  std::shared_ptr<const sql::Schema> with_temporaries() { return schemas_.with_temporaries(); }
  SchemaView& schemas() { return schemas_; }
  SessionState& state() const { return state_; }
  sql::Session& session() { return connection_.session(); }
  Transaction& transaction() { return transaction_; }
  Planner& planner() { return planner_; }
  Executor& executor() { return executor_; }
  void notice(Severity severity, std::string sqlstate, std::string message) {
    notices_.notice(severity, std::move(sqlstate), std::move(message));
  }

  /// Whether the statement is all there is in its transaction, and so has to commit it.
  bool is_own(bool alone) const { return alone && !transaction_.is_open(); }
  /// SQL in SQLite's words.
  SqlResult<void> execute_own(const std::string& sql) { return executor_.execute_own(sql); }
  /// The same of several, in one transaction.
  SqlResult<void> run_together(const std::vector<std::string>& statements, bool alone);
  /// The same as a part of the open or the implicit transaction.
  SqlResult<void> execute(const std::vector<std::string>& statements) { return run_together(statements, false); }
  /// The first row of a query in SQLite's words; empty: there is none.
  SqlResult<std::vector<codec::Value>> first_row(const std::string& query);
  /// A statement of any kind, as a part of this one.
  SqlResult<void> perform(Statement& statement);
  /// The same of texts in PostgreSQL's dialect.
  SqlResult<void> perform_all(const std::vector<std::string>& statements);

  /// Both in one transaction: first `cascade`, in PostgreSQL's dialect, then `statements`, in SQLite's.
  SqlResult<void> run_after(const std::vector<std::string>& cascade, const std::vector<std::string>& statements, bool alone);

  /// Waits for other definitions of a table (SC13). `alone`: one statement follows, which needs no transaction around it.
  SqlResult<void> lock(const std::string& name, bool alone = false);
  /// ENABLE and DISABLE TRIGGER, for this session. 42P01, 42501.
  SqlResult<void> switch_triggers(const std::string& table, const DisableTriggers& relief);
  /// No trigger fires: to clients these rows stay where they are, or vanish with their table.
  SqlResult<void> move_rows(const std::string& sql);
  /// Calls this after the commit, with access to all rows or none.
  void after_commit(std::function<void()> action);

 private:
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  TriggerSwitches& switches_;
  Notices& notices_;
  Planner& planner_;
  Executor& executor_;
  Performer& performer_;
};

}  // namespace ddb::pg
