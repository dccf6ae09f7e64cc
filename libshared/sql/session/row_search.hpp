// Finds the rows that a statement is going to lock, in the statement's own transaction, and locks them (K26).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "env/kv.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/parse/answer.hpp"
#include "sql/session/replay_log.hpp"

namespace ddb::sql {

class Dispatcher;
class Executor;
struct Table;

/// Serves one locking query, in an open transaction block. Not thread-safe; calls may suspend the caller.
class RowSearch {
 public:
  /// All three see the transaction's writes, definitions and temporary tables.
  enum class Reading : uint8_t {
    ordinary,     // as any query of the transaction
    speculative,  // at its timestamp, but nothing counts as read before depend()
    newest,       // the same at a fresh timestamp, so that rows which others have dealt with are no longer found
  };

  /// All must outlive it.
  RowSearch(env::Kv& kv, Executor& executor, Dispatcher& dispatcher);

  /// True if an ordinary search can be taken back at no cost, and without the risk of a replay that differs.
  bool is_easily_repeated() const;
  /// Runs a query. 0A000: it is not ordinary, and has called a function that changes or locks rows.
  SqlResult<void> find(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink, Reading reading);
  /// Locks rows as a part of the last ordinary search, which is validated if they have changed (K6).
  /// False: another transaction has one, and `waits` is false.
  Result<bool> lock(std::span<const Bytes> keys, env::LockMode mode, bool waits);
  /// Takes back all searches after lock() has failed, which may replay the block (K13). Returns that error if they must not run again.
  SqlResult<void> repeat_after(const Error& why);

  /// True if the last search was ordinary, or has read at the timestamp that the transaction has now.
  Result<bool> is_current();
  /// Makes the last search, which must be current, count as read, except for these rows of `table` and their index entries.
  Result<void> depend(const Table& table, std::span<const Bytes> except = {});

 private:
  SqlResult<void> begin();
  bool renews_snapshot() const;
  Result<Timestamp> timestamp_for(Reading reading);
  SqlResult<void> speculate(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink, Timestamp at);

  env::Kv& kv_;
  Executor& executor_;
  Dispatcher& dispatcher_;
  const size_t logged_;           // the entries of the replay log before the first search
  const uint64_t nested_writes_;  // as the CallStack counted them then
  RetryBudget budget_;

  // Of the last search, unless it was ordinary.
  bool is_speculative_ = false;
  Timestamp read_ts_;
  env::ReadSet reads_;
  ReplayLog::Entry entry_;
  bool is_entry_whole_ = false;
};

}  // namespace ddb::sql
