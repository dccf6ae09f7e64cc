// Begins, commits and rolls back the current transaction, and keeps its savepoints.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "sql/execute/query_runner.hpp"
#include "sql/execute/stored_pragmas.hpp"
#include "sql/parse/savepoints.hpp"

namespace ddb::sql {

/// Calls may suspend the caller.
class TransactionControl : private ExecutionContext {
 public:
  TransactionControl(const ExecutionContext& context, env::Kv& kv, ConstraintTiming& timing, QueryRunner& queries,
                     StoredPragmas& pragmas)
      : ExecutionContext{context}, kv_{kv}, timing_{timing}, queries_{queries}, pragmas_{pragmas} {}

  /// Call it before each statement. It begins a transaction on the newest schema, or lets the open one catch up with that.
  /// `as_of`: it only reads, at that time. `one_statement`: it commits after one statement.
  Result<void> begin(const env::Past& as_of = {}, bool one_statement = false);
  /// Commits. The transaction ends even on failure, unless a deferred constraint is violated.
  SqlResult<void> commit();
  /// Returns why the last commit's schema changes are not complete, although it has succeeded; empty: they are.
  std::string take_unfinished() { return std::exchange(unfinished_, {}); }
  /// K5, after a commit has failed with `error`. If a unique value was taken, waits for a transaction that is about to free it, and
  /// returns a conflict if it does.
  SqlError conflict_if_freed(SqlError error);
  /// Rolls back. Within a running statement it only marks the transaction as lost, because that statement refers to it.
  void rollback();

  /// SAVEPOINT, RELEASE or ROLLBACK TO: for rows, temporary objects, deferred work, definitions and rights. False: there is no such savepoint.
  Result<bool> change_savepoints(StatementKind kind, const std::string& name);
  /// A point in the transaction's definitions.
  Draft::Mark definition_mark() const { return txn_.draft() != nullptr ? txn_.draft()->mark() : 0; }
  /// Undoes the definitions since `mark`, and no rows.
  Result<void> undo_definitions(Draft::Mark mark);

  /// Fires the triggers that wait for the commit. Without `all`, only those that SET CONSTRAINTS has made immediate.
  SqlResult<void> fire_deferred_triggers(bool all = true);
  /// Locks rows by their keys. False: another transaction has one, and `waits` is false.
  Result<bool> lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits);

 private:
  /// What a savepoint restores besides rows and definitions.
  struct AtSavepoint {
    ConstraintTiming::Modes modes;
    DeferredTriggers::Mark deferred_triggers = {};
    uint64_t temporary_uses = 0;
    bool ends_validation = false;  // nothing before the savepoint needs CurrentTransaction::validate_all_reads()
    size_t access = 0;             // AccessDraft::mark()
  };

  bool is_concerned_by(const InDoubtSchema& doubt) const;
  SqlResult<void> commit_with_definitions();
  Result<void> commit_rows_with(std::vector<env::Write> markers);
  Draft::EditAccess access_edit_for(Catalog& database);
  void end(bool committed);
  Result<void> roll_back_to(const std::string& name);
  Result<void> roll_back_temporary(std::string_view name);

  env::Kv& kv_;
  ConstraintTiming& timing_;
  QueryRunner& queries_;
  StoredPragmas& pragmas_;
  Savepoints<AtSavepoint> savepoints_;
  std::string unfinished_;
};

}  // namespace ddb::sql
