#include "sql/session/statement_runner.hpp"

#include <algorithm>
#include <utility>

#include "sql/numbering/taken_keys.hpp"
#include "sql/session/outdated_statement.hpp"

namespace ddb::sql {

Executed StatementRunner::run(const Request& request, Delivery& delivery) {
  if (stack_.is_running()) return run_nested(request, delivery);
  if (block_.is_open()) return run_in_block(request, delivery);
  return run_alone(request, delivery, time_.setting().empty() || is_query(request) ? time_.setting() : time_.fixed_setting());
}

SqlResult<uint64_t> StatementRunner::count_rows(const Request& request) {
  Delivery counter;
  const auto ran = run(request, counter);
  return ran ? SqlResult<uint64_t>{counter.rows()} : std::unexpected(ran.error());
}

bool StatementRunner::is_query(const Request& request) const {
  if (request.parsed != nullptr) return request.parsed->head.kind == StatementKind::select;
  const auto* const plan = work_.planner().find(request.sql, request.options.view_paths.get());
  return plan != nullptr && !(*plan)->changes();
}

bool StatementRunner::means_the_same(const Request& request, const std::shared_ptr<const Schema>& before) const {
  return !settings_.options.tells_decimals || before == nullptr ||
         !is_outdated(request.sql, request.options, *before, *txn_.present_schema());
}

/// At first it does not lock the rows that it scans, so it could lose against other gateways every time. After some attempts it locks
/// those that it changes, and keeps its place in their queues. Then it locks all that it scans. No row lock stops new rows, so at
/// last it makes the new writers of its tables wait (K13).
Executed StatementRunner::run_alone(const Request& request, Delivery& delivery, const std::string& when) {
  constexpr int attempts_without_locks = 2;
  constexpr int attempts_without_scan_locks = 4;
  constexpr int attempts_without_gates = 6;
  int passers = 64;  // so many writers that have passed the gates before may still win
  std::set<uint64_t> gates;
  const auto written_for = txn_.present_schema();
  const auto at = time_.resolve(when);
  if (!at) return std::unexpected(at.error());
  std::optional<env::HeldLocks> locks;
  const AttemptScope scope{watcher_};
  for (RetryBudget budget{settings_.options.attempts_max};;) {
    delivery.restart();
    const bool locks_scans = budget.attempt() > attempts_without_scan_locks &&
                             settings_.isolation == env::Isolation::serializable && !is_query(request);
    const bool had_gates = !gates.empty(), needs_gates = budget.attempt() >= attempts_without_gates && !turns_.is_required();
    auto outcome = run_and_commit(request, delivery, *at, locks, locks_scans, needs_gates ? &gates : nullptr, written_for);
    if (block_.is_open()) {  // by a function, so the caller commits
      if (txn_.is_lost()) block_.close();
      return delivery.finish(std::move(outcome));
    }
    if (outcome) return delivery.finish(std::move(outcome));
    const Error& why = outcome.error().error;
    if (why.code == Code::conflict) executor_.note_conflict();
    const bool rowid_is_taken =  // by a row that has brought its own
        why.code == Code::exists && work_.stages().drawn(why.detail) &&
        passes_over_taken_key(work_.schema()->find_table(why.about().table), Strictness::of(settings_.options.is_strict));
    const bool retries = ((is_retryable(why) && !*at && !is_outdated(outcome.error())) || rowid_is_taken) &&
                         !delivery.has_started() && budget.allows_retry() && scope.undo();
    // Scans lock in the order of the keys. With a lock from the middle, two of them would deadlock. Gates come before rows.
    const bool keeps_locks =
        why.code != Code::deadlock && txn_ && budget.attempt() != attempts_without_scan_locks && (had_gates || gates.empty());
    locks.reset();
    if (retries && budget.attempt() >= attempts_without_locks) locks = keeps_locks ? txn_->pass_locks() : env::HeldLocks{};
    if (!had_gates || why.code != Code::conflict || --passers < 0)
      budget.count_failure(locks && locks_scans ? locks->keys.size() : 0);
    control_.rollback();
    if (!retries) return std::unexpected(outcome.error());
  }
}

Result<void> StatementRunner::close_gates(const std::set<uint64_t>& tables) {
  if (auto closed = txn_->close_gates(tables, env::LockMode::update); !closed) return closed;
  if (auto told = catalog_.open_writers().of(tables, txn_->writer()); !told) return std::unexpected(told.error());
  txn_->read_anew();
  return {};
}

/// After a failure the caller rolls back. It takes `locks`; nullopt: it does not lock the rows that it finds.
/// It closes the `gates` of these tables, and adds those that it changes.
SqlResult<Outcome> StatementRunner::run_and_commit(const Request& request, Delivery& delivery, const env::Past& at,
                                                   std::optional<env::HeldLocks>& locks, bool locks_scans,
                                                   std::set<uint64_t>* gates, const std::shared_ptr<const Schema>& written_for) {
  work_.sequences().begin_statement();
  auto begun = control_.begin(at, !locks);
  if (begun && locks && locks->id) begun = txn_->take_locks(*std::exchange(locks, std::nullopt));
  if (begun && !at && !means_the_same(request, written_for)) return std::unexpected(outdated_statement());
  if (begun && gates != nullptr && !gates->empty()) begun = close_gates(*gates);
  if (begun && locks_scans) txn_->reader().lock_scans();
  const ChangeCounters::Values before = counters_.values();
  auto outcome = begun ? executor_.run(request, delivery, {}) : std::unexpected(to_sql_error(begun.error()));
  if (gates != nullptr && txn_ && txn_->writer()) gates->insert(txn_->writer()->tables.begin(), txn_->writer()->tables.end());
  if (!begun || executor_.queries().is_suspended() || block_.is_open()) return outcome;
  if (!outcome && !stack_.statement().keeps_changes) return outcome;
  if (auto fired = outcome ? control_.fire_deferred_triggers() : SqlResult<void>{}; !fired || block_.is_open()) {
    if (!fired) outcome = std::unexpected(std::move(fired.error()));
    return outcome;
  }
  const auto turned = turns_.take_to_commit();
  if (auto committed = turned ? control_.commit() : with_sqlstate(turned); !committed) {
    outcome = std::unexpected(control_.conflict_if_freed(std::move(committed.error())));
    counters_.values() = {0, before.total_changes, before.last_insert_rowid};
  }
  return outcome;
}

Executed StatementRunner::run_nested(const Request& request, Delivery& delivery) {
  const AttemptScope scope{watcher_};
  RetryBudget budget{settings_.options.attempts_max, txn_->locked_keys()};
  for (bool is_retry = false;; is_retry = true) {
    delivery.restart();
    auto outcome = executor_.run(request, delivery, {.is_retry = is_retry});
    const bool retries = !outcome && is_retryable(outcome.error().error) && outcome.error().error.code != Code::deadlock &&
                         stack_.renews_snapshot() && executor_.may_retry_alone() && !delivery.has_started() &&
                         budget.allows_retry() && scope.undo();
    if (!retries) return delivery.finish(std::move(outcome));
    budget.count_failure(txn_->locked_keys());
  }
}

Executed StatementRunner::run_in_block(const Request& request, Delivery& delivery) {
  const AttemptScope scope{watcher_};
  RetryBudget budget{settings_.options.attempts_max, txn_ ? txn_->locked_keys() : 0};
  const auto written_for = txn_.present_schema();
  for (bool is_retry = false;;) {
    if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
    if (!block_.as_of() && !means_the_same(request, written_for)) return std::unexpected(outdated_statement());
    auto result = run_logged(request, delivery, is_retry);
    if (result) return result;
    const Error& why = result.error().error;
    const bool restarts = restarts_after(why) && !block_.as_of();
    const bool is_unseen = restarts && !delivery.has_started() && scope.undo();
    is_retry = is_unseen && settings_.is_read_committed() && why.code != Code::deadlock && budget.allows_retry() && txn_ &&
               executor_.may_retry_alone();
    if (is_retry) {
      budget.count_failure(txn_->locked_keys());
      continue;
    }
    if (txn_.is_lost()) block_.close();
    if (!is_unseen) block_.log().give_up();  // the client learns of the failure, or has some rows
    if (!restarts) return result;
    if (auto restarted = restart(result.error()); !restarted) return std::unexpected(restarted.error());
  }
}

Executed StatementRunner::run_logged(const Request& request, Delivery& delivery, bool is_retry) {
  ReplayLog& log = block_.log();
  ShownRows shown{ReplayLog::bytes_max};
  work_.sequences().begin_statement();
  const uint64_t sequences_set = work_.sequences().drawn().sets;
  if (log.take_effect()) log.give_up();  // since the last statement
  delivery.restart();
  delivery.copy_to(log.is_complete() ? &shown : nullptr);
  auto result = run_shown(request, delivery, is_retry, log.is_complete() ? &shown : nullptr);
  delivery.copy_to(nullptr);
  const bool had_effect = log.take_effect() || work_.sequences().drawn().sets != sequences_set;
  if (!result) return result;
  // At read committed a client may rely on its locks for more than the rows that it has seen.
  const bool relies_on_locks = settings_.is_read_committed() && (delivery.has_started() || result->kind == StatementKind::select);
  if (relies_on_locks || had_effect || executor_.queries().is_suspended() || !shown.is_whole()) log.give_up();
  if (log.is_complete()) log.add(request.sql, *result, request.parameters, request.options, std::move(shown.bytes()));
  return result;
}

/// `shown` gets the notices of the statement's functions, which a client may act on as it does on rows.
Executed StatementRunner::run_shown(const Request& request, Delivery& delivery, bool is_retry, ShownRows* shown) {
  const MessageCopy messages{watcher_, shown};
  return delivery.finish(executor_.run(request, delivery, {checks_unique_now(), is_retry}));
}

/// It keeps its locks, unless they are part of a deadlock: at the end of the queue it would find the row changed once more, and so on.
SqlResult<void> StatementRunner::restart(const SqlError& conflict, bool same_numbers) {
  ReplayLog& log = block_.log();
  const ConstraintTiming::Modes modes = executor_.constraints().modes();
  if (log.take_effect()) log.give_up();
  for (Code why = conflict.error.code; log.is_complete() && log.budget().allows_retry();) {
    auto locks = why != Code::deadlock && txn_ ? txn_->pass_locks() : env::HeldLocks{};
    log.budget().count_failure(locks.keys.size());
    control_.rollback();
    executor_.constraints().set_modes(modes);
    work_.sequences().drawn().rewind(same_numbers);
    auto replayed = replay(std::move(locks));
    if (replayed) return {};
    why = replayed.error().error.code;
    if (why == Code::busy || is_interruption(replayed.error().error)) return block_.close(), replayed;
    if (!is_retryable(replayed.error().error)) break;
  }
  block_.close();
  SqlError error = conflict;
  error.error.hint = "restart the transaction";
  return std::unexpected(std::move(error));
}

SqlResult<void> StatementRunner::replay(env::HeldLocks locks) {
  const std::vector<ReplayLog::Entry>& entries = block_.log().entries();
  const auto before = installed_schema();
  auto done = block_.begin_statement();
  if (done && locks.id) done = with_sqlstate(txn_->take_locks(std::move(locks)));
  if (!done) return done;
  if (!std::ranges::all_of(entries, [&](const ReplayLog::Entry& entry) {
        return means_the_same({entry.sql, {}, nullptr, entry.options}, before);
      }))
    return refuse(SqlState::general_error, "the transaction would not come out the same");
  const Restore counters{counters_.values(), block_.log().counters_at_start()};
  const AttemptScope scope{watcher_};
  Prefetcher& prefetcher = executor_.prefetcher();
  const auto upcoming = [&](size_t i) { return Upcoming{entries[i].sql, entries[i].parameters, entries[i].options.locks}; };
  prefetcher.close();
  for (size_t i = 0; done && i < entries.size(); ++i) {
    prefetcher.announce_among(this, i, entries.size(), upcoming);
    done = replay(entries[i]);
  }
  prefetcher.end(this);
  (void)scope.undo();  // the client has had their notices
  return done;
}

SqlResult<void> StatementRunner::replay(const ReplayLog::Entry& entry) {
  const StatementKind kind = entry.result.kind;
  if (kind >= StatementKind::savepoint && kind <= StatementKind::rollback_to) return block_.change_savepoints(kind, entry.sql);
  ShownRows shown{entry.rows.size()};
  Delivery delivery{shown};
  const auto parsed = kind == StatementKind::pragma ? std::optional{parse_statement(entry.sql)} : std::nullopt;
  const Request request{entry.sql, entry.parameters, parsed ? &*parsed : nullptr, entry.options};
  const auto result = run_shown(request, delivery, false, &shown);
  const bool had_effect = block_.log().take_effect();
  if (!result) return std::unexpected(result.error());
  const bool is_same = *result == entry.result && shown.is_whole() && shown.bytes() == entry.rows && !had_effect;
  return is_same ? SqlResult<void>{} : refuse(SqlState::general_error, "the transaction would not come out the same");
}

}  // namespace ddb::sql
