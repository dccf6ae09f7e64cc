// Obeys `ddb-route end`. A program written for SQLite never connects again, so it loses its transaction and keeps its connection.
//
// The program may hang anywhere, so a fiber rolls the session back. That fiber touches only what the loop lock guards; the program's
// thread marks the transaction as lost at its next call. Each statement then fails until ROLLBACK, so that none runs outside of it.
#include <chrono>
#include <utility>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

sql::SqlError Connection::ended_error() {
  return to_error({SQLITE_ABORT, "an administrator has ended this transaction: roll it back"});
}

void Connection::ask_to_end(const std::function<void()>& done) {
  if (end_ == End::rolling_back) return;
  on_ended_ = done;
  end_ = End::asked;
  if (busy_) return interrupt();
  if (inner_calls_ > 0) return;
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
  if (end_ == End::asked) {
    end_ = End::rolling_back;
    roll_back_for_end();
  }
  end_ = End::none;
  if (!in_transaction_) return;
  is_ended_ = true;
  health_ = Health::lost;
}

}  // namespace ddb::sqlite
