#include "sqlite/compound_statement.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

CompoundStatement::Ran CompoundStatement::run(const std::function<Ran()>& body) {
  if (connection_.modules.in_statement()) return body();
  if (writes_ && connection_.settings.read_only) return std::unexpected(to_error(read_only_trouble()));
  const auto attempt_body = [&]() -> Ran {
    connection_.modules.begin();
    Ran result = body();
    const auto synced = connection_.modules.sync(result.has_value());
    return synced ? result : std::unexpected(synced.error());
  };
  if (connection_.functions.running > 0) {  // a part of the statement that has called the function
    Ran result = attempt_body();
    connection_.modules.end(result.has_value());
    return result;
  }
  connection_.open_changes.settle();
  alone_ = !transaction_.is_open();
  steps_ = transaction_.replayer().steps();
  for (Attempts attempts;;) {
    // The holder of the lock may be waiting for rows of this transaction, so those are given up before a long wait.
    const bool holds_rows = !alone_ && transaction_.is_whole() && attempts.failed == 0;
    const auto begun =
        begin(holds_rows ? TransactionLocks::least_wait
                         : std::max(attempts.patience_left(connection_.settings.patience), TransactionLocks::least_wait));
    if (!begun && !alone_ && transaction_.is_lost()) return std::unexpected(begun.error());
    Ran result = begun ? attempt_body() : std::unexpected(begun.error());
    // A statement that has changed an attached table cannot be run again.
    const bool has_run = result && !writes_;
    result = end(std::move(result));
    connection_.modules.end(result.has_value());
    if (result || has_run) return result;
    const auto again = connection_.use([&]() -> Result<bool> { return runner_.tries_again(result.error(), attempts); });
    if (!again.value_or(false)) return result;
  }
}

/// Writers take turns, as in a file: nearly any two would meet in the root of a tree, or in a list of segments.
sql::SqlResult<void> CompoundStatement::begin(Duration wait) {
  if (const auto begun = alone_ ? control("BEGIN") : Ran{}; !begun) return std::unexpected(begun.error());
  const auto lock_and_resume = [&]() -> sql::SqlResult<void> {
    if (writes_ && !transaction_.is_lost()) {
      locks_.write_lock().begin_statement();
      if (auto locked = locks_.take_write_lock(wait); !locked) return locked;
      locks_.keep();
      transaction_.note_write();
    }
    auto resumed = runner_.resume();
    if (transaction_.is_lost()) locks_.write_lock().release();
    return resumed;
  };
  if (auto ready = connection_.use(lock_and_resume); !ready) return ready;
  const auto marked = writes_ && !alone_ ? control("SAVEPOINT \"$module\"") : Ran{};
  return marked ? sql::SqlResult<void>{} : std::unexpected(marked.error());
}

CompoundStatement::Ran CompoundStatement::end(Ran result) {
  if (result && (alone_ || writes_)) {
    if (auto ended = control(alone_ ? "COMMIT" : "RELEASE \"$module\""); !ended) result = std::move(ended);
  }
  if (result || !transaction_.is_open()) return result;
  if (alone_) {
    (void)control("ROLLBACK");
    return result;
  }
  const bool undone =
      !is_passing(result.error()) && (!writes_ || (control("ROLLBACK TO \"$module\"") && control("RELEASE \"$module\"")));
  if (!undone) take_back();
  return result;
}

/// The program has seen nothing of what the modules have read since, so the transaction may be repeated although that has changed.
void CompoundStatement::take_back() {
  (void)connection_.with_session([&](sql::Session& session) -> Result<void> {
    session.rollback();
    transaction_.replayer().forget_since(steps_);
    transaction_.note_broken();
    return {};
  });
}

CompoundStatement::Ran CompoundStatement::control(std::string_view sql) {
  Answer none;
  return connection_.run(sql, {}, none);
}

}  // namespace ddb::sqlite
