// Obeys `ddb-route end`. A program written for SQLite never connects again, so it loses its transaction and keeps its connection.
//
// The program may hang anywhere, so a fiber rolls the session back. That fiber touches only what the loop lock guards; the program's
// thread marks the transaction as lost at its next call. Each statement then fails until ROLLBACK, so that none runs outside of it.
// A rollback closes the query that waits in the session, which may call the program's functions and modules. Those must run on a
// thread of the program and under SQLite's mutex, so with such a query the rollback waits for the program's next call.
#include <chrono>
#include <utility>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

sql::SqlError Connection::ended_error() {
  return to_error({SQLITE_ABORT, "an administrator has ended this transaction: roll it back"});
}

void Connection::ask_to_end(const std::function<void()>& done) {
  if (end_ == End::rolling_back || !commit_.expired()) return;  // it is asked again each second
  on_ended_ = done;
  end_ = End::asked;
  if (busy_) return interrupt();
  if (inner_calls_ > 0 || open_queries.has_waiting()) return;
  end_ = End::rolling_back;
  home_->fibers().spawn([this] { roll_back_for_end(); });
}

void Connection::roll_back_for_end() {
  seat_.kv->keep_locks(false);
  seat_.session->rollback();
  write_lock_->release();
  end_ = End::rolled_back;
  std::exchange(on_ended_, nullptr)();
}

void Connection::await_rollback() {
  while (end_ == End::rolling_back && home_->sleep(std::chrono::milliseconds{1})) {
  }
}

void Connection::obey_end() {
  if (end_ == End::none || busy_ || inner_calls_ > 0) return;
  await_rollback();
  finish_end();
}

void Connection::finish_end() {
  if (end_ == End::asked) {
    end_ = End::rolling_back;
    const bool was_busy = std::exchange(busy_, true);  // a callback that uses the connection must not wait for this rollback
    roll_back_for_end();
    busy_ = was_busy;
  }
  end_ = End::none;
  if (!in_transaction_) return;
  is_ended_ = true;
  health_ = Health::lost;
}

/// The session may have rolled back by itself, and the program must not find itself outside of its transaction. Other errors are
/// kept, since one of them says that the outcome of a commit is unknown.
void Connection::obey_end_after(Ran& result) {
  if (result || end_ != End::asked || !in_transaction_) return;
  finish_end();
  if (is_interrupt(result.error()) || is_passing(result.error())) result = std::unexpected(ended_error());
}

bool Connection::has_ended_transaction() {
  bool ended = false;
  (void)with_inner([&](sqlite3*) { ended = is_ended_ || (in_transaction_ && end_ != End::none); });
  return ended;
}

}  // namespace ddb::sqlite
