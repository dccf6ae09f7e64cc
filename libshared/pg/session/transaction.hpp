// Transaction blocks, and the implicit transactions between them.
//
//   idle -a statement that is not alone-> implicit -end of the Query, Sync, an error-> idle
//   idle, implicit -BEGIN-> block -COMMIT, ROLLBACK-> idle
//   block -an error-> failed -ROLLBACK TO-> block
//   failed -COMMIT, ROLLBACK-> idle
//
// TB1. Outside BEGIN, what stands between two Syncs, or in one Query, is one transaction: the implicit one.
// TB2. A statement that is all there is between two Syncs, or in a Query, is a transaction of the SQL session's own, which that may
//      restart after a conflict. So an Execute waits until the message behind it has come.
// TB3. After an error in a transaction block nothing but its end, or ROLLBACK TO a savepoint, is done (25P02).
// TB4. At read committed, a Query of several statements that begins a transaction runs again after a conflict, if the client has heard
//      nothing of it and its rollback leaves nothing. PostgreSQL's clients do not expect 40001 at that level.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "pg/define/statement.hpp"
#include "pg/session/effects.hpp"
#include "pg/session/key_forms.hpp"
#include "pg/session/schema_view.hpp"

namespace ddb::pg {

/// TB3.
std::unexpected<SqlError> aborted();

/// Of one session. Not thread-safe; calls may suspend the caller.
class Transaction {
 public:
  Transaction(SessionState& state, SqlConnection& connection, SchemaView& schemas, KeyForms& forms, TriggerSwitches& switches,
              Notifications& notifications, Notices& notices)
      : state_{state},
        connection_{connection},
        schemas_{schemas},
        forms_{forms},
        notices_{notices},
        effects_{state, connection, switches, notifications, notices} {}

  bool is_open() const { return phase_ != Phase::idle; }
  bool is_implicit() const { return phase_ == Phase::implicit; }
  bool in_block() const { return phase_ == Phase::block || has_failed(); }
  bool has_failed() const { return phase_ == Phase::failed; }

  /// Opens the SQL session and, between transactions, tells it of the settings.
  SqlResult<void> ready_session();
  /// TB1. Does nothing if a transaction is open.
  SqlResult<void> begin_implicit(const TransactionModes& modes = {});
  /// Commits; does nothing unless the transaction is the implicit one.
  SqlResult<void> end_implicit();
  /// Makes a SET or RESET among several statements a part of their transaction, without beginning that: the setting may decide how it
  /// begins. Unless ddb.strict is on, it does so only for the role.
  void before_setting(std::string_view name);
  Tag begin(const BeginCommand& command);
  Tag end(const EndCommand& command);
  /// COMMIT or ROLLBACK in a procedure: ends the implicit transaction, and begins the next.
  SqlResult<void> end_within_statement(const EndCommand& command);
  /// Counts those commits. A statement that has made one cannot be repeated.
  uint64_t partial_commits() const { return partial_commits_; }
  /// SET TRANSACTION.
  SqlResult<void> apply(const TransactionModes& modes);
  /// SET TRANSACTION SNAPSHOT: the block reads at this timestamp, and cannot write. 0A000, 22023, 25001.
  SqlResult<void> import_snapshot(const std::string& id);
  /// After the session has run SAVEPOINT, RELEASE or ROLLBACK TO.
  void follow_savepoint(const Statement& statement);
  /// A query or a change is about to run.
  void note_statement();
  /// A statement has failed: the block has too, and the implicit transaction is rolled back.
  void fail();

  /// The client has gone.
  void abandon();
  Effects& effects() { return effects_; }

  /// Calls this whenever a transaction has ended.
  void on_end(std::function<void()> action) { on_end_ = std::move(action); }

 private:
  enum class Phase : uint8_t { idle, implicit, block, failed };

  void enter(Phase phase);
  TransactionModes present_modes() const;
  std::string begin_of(const TransactionModes& modes) const;
  SqlResult<void> start_block(const TransactionModes& modes);
  SqlResult<sql::StatementResult> commit_session();
  void mind_changed_settings();
  void end_early_settings(bool committed);
  void forget_transaction(bool committed);

  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  KeyForms& forms_;
  Notices& notices_;
  Effects effects_;
  Phase phase_ = Phase::idle;
  uint64_t partial_commits_ = 0;
  std::optional<uint64_t> ran_version_;  // of the settings, as of the first query or change
  Settings::Mark early_settings_;        // as before_setting() has found them; nullptr: there is nothing to undo
  bool keeps_setting_ = false;           // before_setting() has let one pass that a failure will not undo
  std::function<void()> on_end_ = [] {};
};

}  // namespace ddb::pg
