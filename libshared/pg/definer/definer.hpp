// What the classes that run definitions may ask of the session. Each has one kind of object, and derives from this.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "pg/define/refusals.hpp"
#include "pg/execute/executor.hpp"
#include "pg/execute/performer.hpp"
#include "sql/parse/restatement.hpp"

namespace ddb::pg {

using define::must, define::stop, define::unplaced;

/// `alone` is as for Executor, and a string that is returned is the tag. Errors are thrown, and have no position unless the client wrote the text.
/// Not thread-safe; calls may suspend the caller.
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
  /// The one of these two that has this table with its own text.
  std::shared_ptr<const sql::Schema> schema_with(std::string_view table) {
    return table.starts_with(sql::temporary_prefix) ? with_temporaries() : schema();
  }
  SchemaView& schemas() { return schemas_; }
  SessionState& state() const { return state_; }
  sql::Session& session() { return connection_.session(); }
  Transaction& transaction() { return transaction_; }
  Planner& planner() { return planner_; }
  Executor& executor() { return executor_; }
  void notice(Severity severity, std::string sqlstate, std::string message) {
    notices_.notice(severity, std::move(sqlstate), std::move(message));
  }
  void notice(std::string message) { notice(Severity::notice, "00000", std::move(message)); }
  /// An object is missing, or is there already. That is only a notice if the statement is `conditional`, by IF EXISTS or IF NOT EXISTS.
  void skip(bool conditional, SqlState sqlstate, const std::string& message);
  /// nullptr: the client has logged in without one, or it is gone.
  const sql::Role* present_role(const std::shared_ptr<const sql::Access>& roles) const {
    return roles ? roles->find(state_.environment.role) : nullptr;
  }
  bool is_superuser() const;
  /// 42501: the present role does not own the table. `kind`: what the message calls it.
  void check_owner(const sql::Table& table, const std::string& kind);
  /// 42501: the present role does not own what the view stands for.
  void check_owner(const sql::SchemaObject& view);
  /// Runs `body` with the rights and the name of a table's owner.
  void as_owner(const sql::Table& table, const std::function<void()>& body);
  /// Runs `body` with the rights of a table's owner, as the present role if that is the owner.
  void with_rights_on(const sql::Table& table, const std::function<void()>& body);

  /// Whether the statement is all there is in its transaction, and so has to commit it.
  bool is_own(bool alone) const { return alone && !transaction_.is_open(); }
  /// Both of the implicit transaction.
  void begin() { must(transaction_.begin_implicit()); }
  void commit() { must(transaction_.end_implicit()); }
  /// As Executor's.
  std::string atomically(bool alone, const std::function<std::string()>& run);
  /// SQL in SQLite's words.
  void execute_own(const std::string& sql) { must(executor_.execute_own(sql)); }
  /// The same of several, in one transaction.
  void run_together(const std::vector<std::string>& statements, bool alone);
  /// The same as a part of the open or the implicit transaction.
  void execute(const std::vector<std::string>& statements) { run_together(statements, false); }
  /// Runs statements that drop an object of `before`, and the last of which creates it again. It keeps its triggers, owner and grants.
  void replace(const sql::SchemaObject& former, const sql::Schema& before, const std::vector<std::string>& statements);
  /// The first row of a query in SQLite's words; empty: there is none.
  std::vector<codec::Value> first_row(const std::string& query);
  /// A statement of any kind, as a part of this one.
  void perform(Statement& statement);
  /// The same of texts that ddb has written in PostgreSQL's dialect, to which ddb.strict does not apply.
  void perform_all(const std::vector<std::string>& statements);

  /// Stores a routine or a type, new or in place of the one with its id, in the open or the implicit transaction. 42501.
  void store(const sql::SchemaObject& object);
  /// The same of a new policy, whose table is locked.
  void store(const sql::Policy& policy);
  /// Gives a routine or a type another definition, as restate() does.
  void redefine(const sql::SchemaObject& object, sql::ObjectRecord::Definition definition);
  /// Gives objects other definitions, as a part of the open or the implicit transaction. The caller has checked the role's rights.
  void restate_exactly(const std::vector<sql::Restatement>& restatements);
  /// The same, but the new texts of views and schemas keep their comments.
  void restate(std::vector<sql::Restatement> restatements);
  /// A constraint that was given no name is called after its columns and its place. Stores those names if they would change when
  /// another constraint is dropped, or this column is renamed.
  void store_constraint_names(const std::string& table, std::string_view column = {});
  /// Replaces the record of the sequence of the table's INTEGER PRIMARY KEY, in the open transaction. 42501: the role is not its owner.
  void store_key_sequence(const std::string& table, sql::KeySequence sequence);

  /// Waits for other definitions of a table (SC13). `alone`: one statement follows, which needs no transaction around it.
  void lock(const std::string& name, bool alone = false);
  /// The same of a routine or a type, in the open or the implicit transaction. Afterwards schema() may have another version of it.
  void lock(const sql::SchemaObject& object);
  /// ENABLE and DISABLE TRIGGER, for this session. 42P01, 42501.
  void switch_triggers(const std::string& table, const DisableTriggers& trigger_switch);
  /// No trigger fires: to clients these rows stay where they are, or vanish with their table.
  void move_rows(const std::string& sql, bool checks_keys = true);
  /// Runs steps that have to see all rows of the role's tables, in spite of FORCE ROW LEVEL SECURITY.
  void with_all_rows(const std::function<void()>& steps);
  /// Calls this after the commit, with access to all rows or none.
  void after_commit(std::function<void()> action);
  /// Gives the object of a CREATE this identity, for the rest of the statement. Returns the CREATE.
  std::string stating(std::string create, sql::ObjectIdentity identity);

 private:
  void check_stored(SqlResult<void> done);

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
