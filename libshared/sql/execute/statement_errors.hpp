// Finds out why a statement has failed, and says it in the client's terms: tables and columns, where the store names keys.
#pragma once

#include <sqlite3.h>

#include <memory>

#include "sql/execute/privileges.hpp"
#include "sql/execute/progress_handler.hpp"

namespace ddb::sql {

/// Messages show values only to roles that may read them.
class StatementErrors {
 public:
  StatementErrors(Workspace& work, CurrentTransaction& txn, CallStack& stack, ProgressHandler& progress,
                  const Privileges& privileges)
      : work_{work}, txn_{txn}, stack_{stack}, progress_{progress}, privileges_{privileges} {}

  /// Rewords an error of the store.
  std::unexpected<SqlError> of_store(Error error) const;
  SqlResult<void> checked(Result<void> result) const { return result ? SqlResult<void>{} : of_store(std::move(result.error())); }
  /// The same for a constraint's check. If a read of it has failed, SQLite has only passed on the message, so this takes that error.
  std::unexpected<SqlError> of_check(const Error& error) const { return of_store(work_.tables().take_error().value_or(error)); }
  /// The same for the actions of foreign keys, whose triggers may have raised the error.
  std::unexpected<SqlError> of_action(const Error& error) const;
  /// After a failed sqlite3_step(): takes the error from the part that knows most about it.
  std::unexpected<SqlError> of_step() const;
  /// "key 0102... was written by ..." becomes "table account, key 1, was written by ...".
  void name_keys(Error& error) const;

 private:
  std::shared_ptr<const Schema> schema() const { return work_.schema() ? work_.schema() : txn_.present_schema(); }

  Workspace& work_;
  CurrentTransaction& txn_;
  CallStack& stack_;
  ProgressHandler& progress_;
  const Privileges& privileges_;
};

}  // namespace ddb::sql
