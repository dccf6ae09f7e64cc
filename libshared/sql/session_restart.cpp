// Statements of an explicit transaction, and what is repeated after a conflict, as long as the client cannot tell (K6, K13).
#include <algorithm>

#include "sql/session_impl.hpp"

namespace ddb::sql {

SqlResult<StatementResult> Session::Impl::in_open(const Request& request, Delivery& delivery) {
  const bool commits_reads = executor.isolation == env::Isolation::read_committed;
  const env::LockMode locks = executor.next_locks();
  const AttemptScope scope{attempt_watcher};
  for (int tries = 1;;) {
    if (auto begun = executor.begin(as_of); !begun) return std::unexpected(to_sql_error(begun.error()));
    if (executor.next_locks() != locks) executor.lock_reads(locks);
    const size_t locked = executor.transaction().locked_keys();
    auto result = run_remembered(request, delivery, locks);
    if (result) return result;
    const Error& why = result.error().error;
    const bool again = worth_restarting(why) && !as_of && (why.code != Code::deadlock || !options.tells_deadlocks);
    const bool is_unseen = again && !delivery.started() && scope.undo();
    const bool alone = is_unseen && commits_reads && why.code != Code::deadlock && tries < options.attempts_max;
    if (alone && executor.in_transaction() && executor.may_repeat_alone()) {
      if (executor.transaction().locked_keys() == locked) ++tries;  // rows that it has locked cannot change under the next try
      executor.repeat_statement();
      continue;
    }
    if (executor.transaction_lost()) close();
    if (!is_unseen) replayable = false;  // the client learns about the failure, or has some rows
    if (!again) return result;
    const auto before = executor.shared_schema();
    if (auto restarted = restart(result.error()); !restarted) return std::unexpected(restarted.error());
    if (!may_repeat(request.sql, before)) return close(), result;
  }
}

/// A statement that was translated for the types of its columns would store values that their new types forbid.
bool Session::Impl::may_repeat(std::string_view sql, const std::shared_ptr<const Schema>& before) const {
  return !options.tells_decimals || before == nullptr || !meets_new_type(sql, *before, *executor.present_schema());
}

SqlResult<StatementResult> Session::Impl::run_remembered(const Request& request, Delivery& delivery, env::LockMode locks) {
  ShownRows shown{log_bytes_max};
  const uint64_t sets = executor.drawn().sets;
  const NextPart next = executor.next_part();
  if (std::exchange(has_effect, false)) replayable = false;  // since the last statement
  delivery.restart();
  delivery.copy_to(replayable ? &shown : nullptr);
  auto result = deliver(executor.run(request, delivery, options.unique_check == UniqueCheck::at_statement), delivery);
  delivery.copy_to(nullptr);
  const bool had_effect = std::exchange(has_effect, false);
  if (!result) return result;
  // At read committed a client may rely on its locks for more than the rows that it has seen.
  const bool relies =
      executor.isolation == env::Isolation::read_committed && (delivery.started() || result->kind == StatementKind::select);
  if (relies || had_effect || executor.drawn().sets != sets || executor.waits() || !shown.is_whole()) replayable = false;
  if (replayable)
    remember({std::string{request.sql},
              {request.parameters.begin(), request.parameters.end()},
              *result,
              std::move(shown.bytes()),
              locks,
              next});
  return result;
}

void Session::Impl::remember(Done done) {
  log_bytes += sizeof(Done) + done.sql.size() + done.parameters.size() * sizeof(Parameter) + done.rows.size();
  replayable = replayable && log_bytes <= log_bytes_max;
  replayable ? log.push_back(std::move(done)) : log.clear();
}

/// The transaction begins anew and does again what it did. It keeps its locks, unless they are part of a deadlock: at the end of the queue it
/// would find the row changed once more, and so on.
SqlResult<void> Session::Impl::restart(const SqlError& conflict, bool same_numbers) {
  const Executor::Deferring deferring = executor.deferring();
  const NextPart next = executor.next_part();
  if (has_effect) replayable = false;
  for (Code why = conflict.error.code; replayable && ++attempts < options.attempts_max;) {
    auto locks = why != Code::deadlock && executor.in_transaction() ? executor.transaction().pass_locks() : env::HeldLocks{};
    // An attempt that has locked more rows than any before is progress. Their number is limited, so this ends.
    if (locks.keys.size() > locks_passed) locks_passed = locks.keys.size(), --attempts;
    executor.rollback();
    executor.defer_as(deferring);
    executor.drawn().rewind(same_numbers);
    const auto replayed = replay(std::move(locks));
    if (replayed && next != NextPart::none) executor.continue_change(next);
    if (replayed) return {};
    why = replayed.error().error.code;
    if (why == Code::busy || replayed.error().error.message == "interrupted") return close(), replayed;
    if (!worth_restarting(replayed.error().error)) break;
  }
  close();
  SqlError error = conflict;
  error.error.hint = "restart the transaction";
  return std::unexpected(std::move(error));
}

SqlResult<void> Session::Impl::replay(env::HeldLocks locks) {
  const auto before = executor.shared_schema();
  auto begun = executor.begin(as_of);
  if (begun && locks.id) begun = executor.transaction().take_locks(std::move(locks));
  if (!begun) return std::unexpected(to_sql_error(begun.error()));
  if (!std::ranges::all_of(log, [&](const Done& done) { return may_repeat(done.sql, before); }))
    return refuse("the transaction would not come out the same");
  const Executor::Counters counters = std::exchange(executor.counters, counters_at_begin);
  const AttemptScope scope{attempt_watcher};
  SqlResult<void> same;
  for (size_t i = 0; same && i < log.size(); ++i) same = replay(log[i]);
  (void)scope.undo();  // the client has had their notices
  executor.counters = counters;
  return same;
}

SqlResult<void> Session::Impl::replay(const Done& done) {
  if (done.result.kind >= StatementKind::savepoint && done.result.kind <= StatementKind::rollback_to)
    return change_savepoints(done.result.kind, done.sql);
  ShownRows shown{done.rows.size()};
  Delivery delivery{shown};
  has_effect = false;
  if (done.locks != env::LockMode::none) executor.lock_reads(done.locks);
  if (done.next != NextPart::none) executor.continue_change(done.next);
  const bool now = options.unique_check == UniqueCheck::at_statement;
  const auto parsed = done.result.kind == StatementKind::pragma ? std::optional{parse_statement(done.sql)} : std::nullopt;
  const auto result = deliver(executor.run({done.sql, done.parameters, parsed ? &*parsed : nullptr}, delivery, now), delivery);
  if (!result) return std::unexpected(result.error());
  const bool same = *result == done.result && shown.is_whole() && shown.bytes() == done.rows && !has_effect;
  return same ? SqlResult<void>{} : refuse("the transaction would not come out the same");
}

}  // namespace ddb::sql
