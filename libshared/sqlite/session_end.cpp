#include "sqlite/session_end.hpp"

#include <chrono>
#include <utility>

#include "sqlite/errors.hpp"

namespace ddb::sqlite {

void SessionEnd::ask(const std::function<void()>& done) {
  if (stage_ == Stage::rolling_back || !commit_.expired()) return;  // it is asked again each second
  on_ended_ = done;
  stage_ = Stage::asked;
  if (seat_.is_busy()) {
    interrupts_.ask();
    return seat_.end_waits();
  }
  if (seat_.has_inner_calls() || seat_.waiting() != nullptr) return;
  stage_ = Stage::rolling_back;
  seat_.home().fibers().spawn([this] { roll_back(); });
}

void SessionEnd::roll_back() {
  seat_.kv().keep_locks(false);
  seat_.session().rollback();
  locks_.write_lock().release();
  stage_ = Stage::rolled_back;
  std::exchange(on_ended_, nullptr)();
}

void SessionEnd::await_rollback() {
  while (stage_ == Stage::rolling_back && seat_.home().sleep(std::chrono::milliseconds{1})) {
  }
}

void SessionEnd::obey() {
  if (stage_ == Stage::none || seat_.is_busy() || seat_.has_inner_calls()) return;
  await_rollback();
  finish();
}

void SessionEnd::finish() {
  if (stage_ == Stage::asked) {
    stage_ = Stage::rolling_back;
    seat_.while_busy([this] { roll_back(); });  // a callback that uses the connection must not wait for this rollback
  }
  stage_ = Stage::none;
  transaction_.note_ended();
}

/// The session may have rolled back by itself, and the program must not find itself outside of its transaction. Other errors are
/// kept, since one of them says that the outcome of a commit is unknown.
void SessionEnd::obey_after(sql::SqlResult<sql::StatementResult>& result) {
  if (result || stage_ != Stage::asked || !transaction_.is_open()) return;
  finish();
  if (is_interrupt(result.error()) || is_passing(result.error())) result = std::unexpected(ended_transaction_error());
}

}  // namespace ddb::sqlite
