// Runs queries and changes, and retries them after a conflict as long as the client cannot tell (K6, K13).
//
//   the statement runs        what is retried
//   by itself                 the statement with its commit, taking more locks as it keeps losing
//   in a transaction block    at read committed the statement; otherwise the whole block, from its ReplayLog
//   within another one        at read committed the statement, if it has a snapshot of its own
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sql/session/attempt.hpp"
#include "sql/session/delivery.hpp"
#include "sql/session/turn_taker.hpp"

namespace ddb::sql {

class StatementRunner : private SessionContext {
 public:
  StatementRunner(const SessionContext& context, ReadTime& time, TransactionBlock& block, TurnTaker& turns)
      : SessionContext{context}, time_{time}, block_{block}, turns_{turns} {}

  Executed run(const Request& request, Delivery& delivery);
  /// The same for a statement whose rows nobody wants. Returns their number.
  SqlResult<uint64_t> count_rows(const Request& request);
  /// Runs it as a transaction of its own. `when`: as for ReadTime::resolve().
  Executed run_alone(const Request& request, Delivery& delivery, const std::string& when);
  /// Replays the block in a new transaction. If that fails, it closes the block, and returns `conflict` unless a wait was ended.
  /// `same_numbers`: it reuses the rowids and the numbers of sequences that it has taken.
  SqlResult<void> restart(const SqlError& conflict, bool same_numbers = true);
  /// True if the block may be restarted after this error.
  bool restarts_after(const Error& error) const {
    return is_retryable(error) && (error.code != Code::deadlock || !settings_.options.tells_deadlocks);
  }

  /// False: the statement was translated for `before`, and would mean something else now (outdated_statement.hpp).
  bool means_the_same(const Request& request, const std::shared_ptr<const Schema>& before) const;

  /// `watcher` must outlive the last statement.
  void watch_attempts(AttemptWatcher& watcher) { watcher_ = &watcher; }
  /// nullptr: there is none.
  AttemptWatcher* watcher() const { return watcher_; }

 private:
  SqlResult<Outcome> run_and_commit(const Request& request, Delivery& delivery, const env::Past& at,
                                    std::optional<env::HeldLocks>& locks, bool locks_scans, std::set<uint64_t>* gates,
                                    const std::shared_ptr<const Schema>& written_for);
  Result<void> close_gates(const std::set<uint64_t>& tables);
  Executed run_in_block(const Request& request, Delivery& delivery);
  Executed run_logged(const Request& request, Delivery& delivery, bool is_retry);
  Executed run_shown(const Request& request, Delivery& delivery, bool is_retry, ShownRows* shown);
  Executed run_nested(const Request& request, Delivery& delivery);
  SqlResult<void> replay(env::HeldLocks locks);
  SqlResult<void> replay(const ReplayLog::Entry& entry);
  bool is_query(const Request& request) const;
  std::shared_ptr<const Schema> installed_schema() const { return work_.schema(); }
  bool checks_unique_now() const { return settings_.options.unique_check == UniqueCheck::at_statement; }

  ReadTime& time_;
  TransactionBlock& block_;
  TurnTaker& turns_;
  AttemptWatcher* watcher_ = nullptr;
};

}  // namespace ddb::sql
