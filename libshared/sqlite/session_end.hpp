// Obeys `ddb-route end`. A program written for SQLite never connects again, so it loses its transaction and keeps its connection.
//
// The program may hang anywhere, so a fiber rolls the session back. That fiber touches only what the loop lock guards; the program's
// thread marks the transaction as lost at its next call. Each statement then fails until ROLLBACK, so that none runs outside of it.
// A rollback closes the query that waits in the session, which may call the program's functions and modules. Those must run on a
// thread of the program and under SQLite's mutex, so with such a query the rollback waits for the program's next call.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "sqlite/connection_seat.hpp"
#include "sqlite/program_transaction.hpp"
#include "sqlite/transaction_locks.hpp"

namespace ddb::sqlite {

struct SessionEndUses {
  ConnectionSeat& seat_;
  ProgramTransaction& transaction_;
  const TransactionLocks& locks_;
  Interrupts& interrupts_;
};

/// Needs the loop lock.
class SessionEnd : private SessionEndUses {
 public:
  explicit SessionEnd(const SessionEndUses& uses) : SessionEndUses{uses} {}

  /// An administrator asks for it, again each second. `done` is called after the rollback.
  void ask(const std::function<void()>& done);
  /// While `commit` lives, ask() does nothing.
  void put_off_for(const std::shared_ptr<void>& commit) { commit_ = commit; }
  /// True from ask() until the transaction is marked as lost.
  bool is_under_way() const { return stage_ != Stage::none; }

  /// Before each use of the session.
  void obey();
  /// After a statement, and before ProgramTransaction::follow().
  void obey_after(sql::SqlResult<sql::StatementResult>& result);
  /// Before the session is closed.
  void await_rollback();

 private:
  /// none -> asked -> rolling_back -> rolled_back -the program's next call-> none.
  enum class Stage : uint8_t { none, asked, rolling_back, rolled_back };

  void roll_back();
  void finish();

  Stage stage_ = Stage::none;
  std::weak_ptr<void> commit_;
  std::function<void()> on_ended_;
};

}  // namespace ddb::sqlite
