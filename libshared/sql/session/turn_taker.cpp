#include "sql/session/turn_taker.hpp"

#include "sql/numbering/database_numbers.hpp"

namespace ddb::sql {

Result<void> TurnTaker::take_for(const Request& request) {
  if (!is_required() || settings_.is_read_only() || block_.as_of()) return {};
  using enum WriteTurn::Need;
  const ParsedStatement s = parse_statement(request.sql);
  const Head& head = s.head;
  const auto take_if = [this](bool condition, WriteTurn::Need need) { return condition ? take(need) : Result<void>{}; };
  switch (head.kind) {
    case StatementKind::select: return take_if(request.options.locks != env::LockMode::none, rows);
    case StatementKind::insert:
    case StatementKind::update:
    case StatementKind::erase: return take_if(!work_.temporary().owns(head.dml.schema, head.dml.table), rows);
    case StatementKind::create:
    case StatementKind::drop:
    case StatementKind::alter: return take_if(!work_.temporary().owns(s), statement);
    case StatementKind::pragma: return take_if(head.pragma.assigns && DatabaseNumbers::has(head.pragma), rows);
    case StatementKind::begin: return take_if(!block_.is_open() && (s.is(1, "IMMEDIATE") || s.is(1, "EXCLUSIVE")), transaction);
    case StatementKind::commit: return take_to_commit();
    case StatementKind::release:
      return block_.is_opened_by(TransactionBlock::Origin::savepoint) ? take_to_commit() : Result<void>{};
    default: return take_if(s.is(0, "TRUNCATE"), rows);
  }
}

/// A trigger of a temporary table may have written without the turn.
Result<void> TurnTaker::take_to_commit() {
  const bool has_written = turn_ && (turn_->is_taken() || (txn_ && !txn_->buffer().empty()));
  return has_written ? take(WriteTurn::Need::statement) : Result<void>{};
}

Result<void> TurnTaker::take(WriteTurn::Need need) {
  if (!is_required()) return {};
  // An interrupt that came between two statements is void. An autocommit statement is still under way at its commit.
  if (!stack_.is_running() && (block_.is_open() || !txn_)) settings_.lock_limits.interrupted = false;
  return turn_->take(need, settings_.lock_limits, [this] {
    if (txn_) (void)kv_.begin({.locks = txn_->pass_locks()});  // they end with the transaction that they are passed to
  });
}

void TurnTaker::pause(bool keeps) {
  if (!turn_ || stack_.is_running()) return;
  if (block_.is_open() && keeps) turn_->pause();
  else turn_->end();
}

}  // namespace ddb::sql
