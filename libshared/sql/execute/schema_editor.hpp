// Applies single definitions: to the draft of the open transaction, which alone sees them until it commits.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "sql/execute/transaction_control.hpp"

namespace ddb::sql {

/// A failure leaves the draft as it was. Calls may suspend the caller.
class SchemaEditor : private ExecutionContext {
 public:
  SchemaEditor(const ExecutionContext& context, env::Kv& kv, ConstraintTiming& timing, TransactionControl& control)
      : ExecutionContext{context}, kv_{kv}, timing_{timing}, control_{control} {}

  /// SC13: waits for other transactions that change the same table or view. An open transaction keeps the lock, and moves to the
  /// newest schema if that matters. Otherwise the lock lasts as long as the result. Errors: as env::KvTxn::lock().
  SqlResult<std::unique_ptr<env::KvTxn>> lock(const ParsedStatement& s);
  /// Runs CREATE, DROP or one of SQLite's forms of ALTER. Without a transaction, it changes the shared schema at once.
  SqlResult<void> define(std::string_view ddl);
  SqlResult<void> alter(const AlterTable& wanted);
  /// Gives objects other texts.
  SqlResult<void> restate(std::span<const Restatement> restatements);
  /// Before a statement: frees the states of the draft that no savepoint can return to.
  void forget_marks();

 private:
  Result<void> adopt_newest_schema();
  SqlResult<void> edit(const std::function<Result<void>(Draft& draft)>& change);

  env::Kv& kv_;
  ConstraintTiming& timing_;
  TransactionControl& control_;
};

}  // namespace ddb::sql
