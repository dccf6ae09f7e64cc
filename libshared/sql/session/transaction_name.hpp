// PRAGMA transaction_id (V6). A client that retries a transaction at another gateway gives it the same name, and learns whether it has committed.
#pragma once

#include <memory>

#include "sql/catalog/named_txn.hpp"
#include "sql/session/transaction_block.hpp"

namespace ddb::sql {

/// The name holds until a transaction that writes has committed under it. That must have ended before this is destroyed.
class TransactionName : private SessionContext {
 public:
  TransactionName(const SessionContext& context, const TransactionBlock& block) : SessionContext{context}, block_{block} {}

  /// Sets or shows the name, with the outcome that is known of it.
  SqlResult<Outcome> run_pragma(const ParsedStatement& s);
  bool is_given() const { return named_ != nullptr; }
  /// Call it before each statement.
  void forget_if_committed() {
    if (named_ && named_->committed() && !block_.is_open() && !stack_.is_running()) use(nullptr);
  }
  /// Replaces a statement's error if the transaction has ended before. An INSERT would only say that its row exists.
  void explain(SqlError& error) const;

 private:
  void use(std::unique_ptr<NamedKv> named);

  const TransactionBlock& block_;
  std::unique_ptr<NamedKv> named_;
};

}  // namespace ddb::sql
