// A statement about a module's table is many statements for the session, and one for the program.
#include <algorithm>

#include "sql/parse/sql_error.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

Connection::Ran Connection::control(std::string_view sql) {
  Answer none;
  return run(sql, {}, none);
}

Connection::Ran Connection::run_as_one(bool writes, const std::function<Ran()>& body) {
  if (modules.in_statement()) return body();
  if (writes && read_only) return std::unexpected(to_error(read_only_trouble()));
  const auto attempt_body = [&]() -> Ran {
    modules.begin();
    Ran result = body();
    const auto synced = modules.sync(result.has_value());
    return synced ? result : std::unexpected(synced.error());
  };
  if (functions_running > 0) {  // a part of the statement that has called the function
    Ran result = attempt_body();
    modules.end(result.has_value());
    return result;
  }
  open_changes.settle();
  const bool alone = !in_transaction_;
  const size_t steps = replayer_.steps();
  for (Attempts attempts;;) {
    // The holder of the lock may be waiting for rows of this transaction, so those are given up before a long wait.
    const bool holds_rows = !alone && health_ == Health::whole && attempts.failed == 0;
    const auto begun = begin_as_one(alone, writes, holds_rows ? least_wait : std::max(patience_left(attempts.began), least_wait));
    if (!begun && !alone && health_ == Health::lost) return std::unexpected(begun.error());
    Ran result = begun ? attempt_body() : std::unexpected(begun.error());
    // A statement that has changed an attached table cannot be run again.
    const bool has_run = result && !writes;
    result = end_as_one(std::move(result), alone, writes, steps);
    modules.end(result.has_value());
    if (result || has_run) return result;
    const auto again = use([&]() -> Result<bool> { return tries_again(result.error(), attempts); },
                           [](const sql::SqlError& error) { return error.error; });
    if (!again.value_or(false)) return result;
  }
}

sql::SqlResult<void> Connection::run_unrepeatable(const std::function<Result<void>(sql::Session&)>& body) {
  const Ran ran = run_as_one(true, [&]() -> Ran {
    replayer_.give_up();
    const auto done = with_session(body);
    if (!done && is_ended_) return std::unexpected(ended_error());
    return done ? Ran{} : std::unexpected(sql::to_sql_error(done.error()));
  });
  return ran ? sql::SqlResult<void>{} : std::unexpected(ran.error());
}

/// Writers take turns, as in a file: nearly any two would meet in the root of a tree, or in a list of segments.
sql::SqlResult<void> Connection::begin_as_one(bool alone, bool writes, Duration wait) {
  if (const auto begun = alone ? control("BEGIN") : Ran{}; !begun) return std::unexpected(begun.error());
  const auto lock_and_resume = [&]() -> sql::SqlResult<void> {
    if (writes && health_ != Health::lost) {
      write_lock_->begin_statement();
      if (auto locked = take_write_lock(wait); !locked) return locked;
      keeps_lock_ = true;
      state_ = SQLITE_TXN_WRITE;
    }
    auto resumed = resume();
    if (health_ == Health::lost) write_lock_->release();
    return resumed;
  };
  if (auto ready = use(lock_and_resume, [](sql::SqlError error) { return error; }); !ready) return ready;
  const auto marked = writes && !alone ? control("SAVEPOINT \"$module\"") : Ran{};
  return marked ? sql::SqlResult<void>{} : std::unexpected(marked.error());
}

Connection::Ran Connection::end_as_one(Ran result, bool alone, bool writes, size_t steps) {
  if (result && (alone || writes)) {
    if (auto ended = control(alone ? "COMMIT" : "RELEASE \"$module\""); !ended) result = std::move(ended);
  }
  if (result || !in_transaction_) return result;
  if (alone) {
    (void)control("ROLLBACK");
    return result;
  }
  const bool undone =
      !is_passing(result.error()) && (!writes || (control("ROLLBACK TO \"$module\"") && control("RELEASE \"$module\"")));
  if (!undone) take_back(steps);
  return result;
}

/// The program has seen nothing of what the modules have read since, so the transaction may be repeated although that has changed.
void Connection::take_back(size_t steps) {
  (void)with_session([&](sql::Session& session) -> Result<void> {
    session.rollback();
    replayer_.forget_since(steps);
    health_ = Health::broken;
    return {};
  });
}

}  // namespace ddb::sqlite
