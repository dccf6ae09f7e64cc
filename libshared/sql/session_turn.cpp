// Which statements of a session wait for its turn to write (write_turn.hpp).
#include "sql/numbering/database_numbers.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

void Session::take_turns(std::unique_ptr<WriteTurn> turn) { impl_->turn = std::move(turn); }

/// Before it reads anything: a statement that waited afterwards would find its rows changed, and so would each repetition.
Result<void> Session::Impl::take_turn_for(std::string_view sql) {
  if (!turn->is_required() || executor.is_read_only() || as_of) return {};
  using enum WriteTurn::Need;
  const ParsedStatement s = parse_statement(sql);
  const Head& head = s.head;
  switch (head.kind) {
    case StatementKind::select: return executor.next_locks() != env::LockMode::none ? take_turn(rows) : Result<void>{};
    case StatementKind::insert:
    case StatementKind::update:
    case StatementKind::erase:
      return executor.temporary().owns(head.dml.schema, head.dml.table) ? Result<void>{} : take_turn(rows);
    case StatementKind::create:
    case StatementKind::drop:
    case StatementKind::alter: return executor.temporary().owns(s) ? Result<void>{} : take_turn(statement);
    case StatementKind::pragma:
      return head.pragma.assigns && DatabaseNumbers::has(head.pragma) ? take_turn(rows) : Result<void>{};
    case StatementKind::begin:
      return !open && (s.is(1, "IMMEDIATE") || s.is(1, "EXCLUSIVE")) ? take_turn(transaction) : Result<void>{};
    case StatementKind::commit: return take_turn_to_commit();
    case StatementKind::release: return opened_by_savepoint ? take_turn_to_commit() : Result<void>{};
    default: return s.is(0, "TRUNCATE") ? take_turn(rows) : Result<void>{};
  }
}

/// A trigger of a temporary table may have written without the turn.
Result<void> Session::Impl::take_turn_to_commit() {
  if (!turn) return {};
  const bool writes = turn->is_taken() || (executor.in_transaction() && !executor.transaction().buffer().empty());
  return writes ? take_turn(WriteTurn::Need::statement) : Result<void>{};
}

Result<void> Session::Impl::take_turn(WriteTurn::Need need) {
  if (!turn || !turn->is_required()) return {};
  // An interrupt that came between two statements is void. An autocommit statement is still under way at its commit.
  if (!executor.is_running() && (open || !executor.in_transaction())) executor.lock_limits.interrupted = false;
  return turn->take(need, executor.lock_limits, [this] {
    // They end with the transaction that they are passed to.
    if (executor.in_transaction()) (void)kv.begin({.locks = executor.transaction().pass_locks()});
  });
}

void Session::Impl::pause_turn(bool keeps) {
  if (!turn || executor.is_running()) return;
  open&& keeps ? turn->pause() : turn->end();
}

}  // namespace ddb::sql
