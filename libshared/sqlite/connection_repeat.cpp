// Runs a statement in the session: waits for others as long as the program wants to, and repeats a transaction that they have disturbed.
#include <algorithm>

#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration first_pause = std::chrono::milliseconds{1};
constexpr Duration longest_pause = std::chrono::milliseconds{50};
/// Attempts after a conflict, also without a busy timeout: SQLite's readers and writers would not have met at all.
constexpr int repeats_min = 3;

sql::SqlError has_changed() {
  return {{Code::conflict, "another transaction has changed what this one has read", "roll it back, and begin again", {}},
          "40001",
          std::nullopt};
}

/// It runs in spite of an interrupt, because the library cleans up with it.
bool ends_work(std::string_view sql) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = sql::parse_statement(sql).head.kind;
  return kind == commit || kind == release || kind == rollback || kind == rollback_to;
}

}  // namespace

Connection::Ran Connection::run_plain(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const auto body = [&] {
    if (!open_changes.is_stepping()) interrupts.forget();
    Ran result = run_patiently(sql, parameters, answer);
    take_counts(sql, result);
    if (!in_transaction_ || health_ == Health::lost) write_lock_.reset();
    rows_.keep_rowids(in_transaction_);
    return result;
  };
  return use(body, [](sql::SqlError error) { return error; });
}

Connection::Ran Connection::run_patiently(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  if (health_ != Health::whole && sql::parse_statement(sql).head.kind == sql::StatementKind::rollback) return give_up(sql);
  for (Attempts attempts;;) {
    if (is_interrupted() && !ends_work(sql)) return std::unexpected(interrupt_error());
    answer.clear();
    Ran result = attempt(sql, parameters, answer, std::max(patience_left(attempts.began), least_wait));
    if (result || !tries_again(result.error(), attempts)) return result;
  }
}

bool Connection::tries_again(const sql::SqlError& error, Attempts& attempts) {
  if (!is_passing(error) || health_ == Health::lost) return false;
  return (attempts.failed++ < repeats_min && is_conflict(error)) || wait(attempts.waits++, attempts.began);
}

Connection::Ran Connection::attempt(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer,
                                    Duration wait) {
  sql::Session& session = *seat_.session;
  session.lock_timeout(wait);
  if (auto resumed = resume(); !resumed) return std::unexpected(resumed.error());
  const bool open = session.in_transaction();
  const size_t drawn = rows_.mark();
  Ran result = history_.run(session, sql, parameters, answer);
  if (failed_within) {
    result = std::unexpected(*std::exchange(failed_within, std::nullopt));
    history_.forget_last();
    if (is_passing(result.error())) session.rollback();
  }
  if (!result && is_passing(result.error())) {
    if (open && !session.in_transaction()) health_ = Health::broken;
    else rows_.go_back(drawn);
    return result;
  }
  if (!result && is_interrupt(result.error())) history_.forget_last();  // a repetition would not fail
  if (!session.in_transaction()) history_.clear();
  if (open || !history_.is_immediate() || read_only) return result;
  // The session has read nothing yet, so it will see what the last holder has committed.
  auto locked = home_->lock_database(database_, wait, interrupts.asked());
  if (locked) {
    write_lock_ = *std::move(locked);
    return result;
  }
  session.rollback();
  history_.clear();
  return std::unexpected(sql::to_sql_error(locked.error()));
}

/// Repeats a broken transaction up to where the program believes it to be.
sql::SqlResult<void> Connection::resume() {
  if (health_ == Health::whole) return {};
  if (health_ == Health::lost) return std::unexpected(has_changed());
  const int64_t before = seat_.session->total_changes();
  auto repeated = history_.repeat(*seat_.session);
  uncounted_changes_ += seat_.session->total_changes() - before;
  if (failed_within) {
    repeated = std::unexpected(*std::exchange(failed_within, std::nullopt));
    seat_.session->rollback();
  }
  if (!repeated && is_passing(repeated.error())) return std::unexpected(repeated.error());
  health_ = repeated && *repeated ? Health::whole : Health::lost;
  if (health_ == Health::whole) return {};
  return std::unexpected(repeated ? has_changed() : repeated.error());
}

/// The program rolls back a transaction that the session no longer has.
Connection::Ran Connection::give_up(std::string_view sql) {
  const sql::Head head = sql::parse_statement(sql).head;
  health_ = Health::whole;
  history_.clear();
  return sql::StatementResult{.kind = head.kind, .tag = head.tag};
}

Duration Connection::patience_left(Instant began) const {
  return std::max(began + std::chrono::milliseconds{patience.timeout_ms} - net::Loop::now(), Duration::zero());
}

/// False: the program's patience is at its end.
bool Connection::wait(int times, Instant began) {
  if (is_interrupted()) return false;
  if (patience.handler != nullptr) {
    const LoopUnlock others{home_->loop_lock()};
    return patience.handler(patience.app, times) != 0;
  }
  const Duration left = patience_left(began);
  if (left == Duration::zero()) return false;
  home_->sleep(std::min({left, longest_pause, first_pause * (1 << std::min(times, 6))}));
  return true;
}

/// Only a change sets the counts, because the program and attached databases set them, too.
void Connection::take_counts(std::string_view sql, const Ran& result) {
  const sql::Session& session = *seat_.session;
  const bool changed = result && changes_rows(result->kind);
  if (changed || (!result && health_ == Health::whole)) changes_ = session.changes();
  total_changes_ = session.total_changes() - uncounted_changes_;
  if (changed && result->kind == sql::StatementKind::insert && result->changes > 0)
    last_insert_rowid_ = result->last_insert_rowid;
  in_transaction_ = session.in_transaction() || health_ != Health::whole;
  const bool sets = result && result->kind == sql::StatementKind::pragma && may_write(sql::parse_statement(sql).head);
  const bool writes = write_lock_ != nullptr || sets || (result && may_write(result->kind));
  const bool reads = result && result->kind == sql::StatementKind::select;
  const int reached = writes ? SQLITE_TXN_WRITE : reads ? SQLITE_TXN_READ : SQLITE_TXN_NONE;
  state_ = in_transaction_ ? std::max(state_.load(), reached) : SQLITE_TXN_NONE;
}

/// A query of a function that the session has called.
Connection::Ran Connection::run_within(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const LoopGuard loop_lock{home_->loop_lock()};
  Ran result = seat_.session->query_within(sql, parameters, answer);
  // The function might go on without the rows, and its result would be wrong.
  if (!result && (is_passing(result.error()) || result.error().error.code == Code::unavailable)) failed_within = result.error();
  return result;
}

}  // namespace ddb::sqlite
