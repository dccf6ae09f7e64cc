// Decides before which statements a session waits for its turn to write (write_turn.hpp).
#pragma once

#include <memory>

#include "sql/session/transaction_block.hpp"
#include "sql/session/write_turn.hpp"

namespace ddb::sql {

/// Does nothing until it has a WriteTurn. Errors: as WriteTurn::take().
class TurnTaker : private SessionContext {
 public:
  TurnTaker(const SessionContext& context, const TransactionBlock& block) : SessionContext{context}, block_{block} {}

  void use(std::unique_ptr<WriteTurn> turn) { turn_ = std::move(turn); }
  /// True if the database's writers take turns now.
  bool is_required() const { return turn_ && turn_->is_required(); }
  bool is_taken() const { return turn_ && turn_->is_taken(); }

  /// Call it before the statement reads anything, or it would find its rows changed after the wait, and so would each retry.
  Result<void> take_for(const Request& request);
  /// Takes it if the transaction has written.
  Result<void> take_to_commit();
  Result<void> take(WriteTurn::Need need);
  /// Call it after a statement. The turn ends with the transaction, or at once unless it `keeps` it.
  void pause(bool keeps = true);

 private:
  const TransactionBlock& block_;
  std::unique_ptr<WriteTurn> turn_;
};

}  // namespace ddb::sql
