// What an explicit transaction has done and shown, so that it can be replayed after a conflict (K13).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/execute/change_counters.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/statement_options.hpp"

namespace ddb::sql {

/// A transaction has one: its session's, or that of a client which replays it itself (sqlite/replayer.hpp). The log is incomplete until
/// start(). Not thread-safe.
class ReplayLog {
 public:
  /// The client has seen the result and the rows, so a replay must produce the same.
  struct Entry {
    std::string sql;  // a session notes only the name of a savepoint
    StatementResult result;
    std::vector<Parameter> parameters = {};
    StatementOptions options = {};
    Bytes rows = {};                      // with its notices, as ShownRows has them, or a client's digest
    std::optional<size_t> rows_max = {};  // of a query that has not ended: only so many are repeated
    int64_t rowid_before = 0;             // last_insert_rowid(), for a client that can set it
  };
  /// The limit of a session's log.
  static constexpr size_t bytes_max = 1 << 20;
  /// Bound texts and blobs have a limit of their own.
  static constexpr size_t value_bytes_max = 64 << 20;

  explicit ReplayLog(size_t limit_bytes = bytes_max) : limit_bytes_{limit_bytes} {}

  /// Starts the log of a new transaction.
  void start(int attempts_max = default_attempts_max, const ChangeCounters::Values& counters = {});
  /// Appends an entry. If the log is incomplete or would exceed its limit, clears it instead.
  void add(std::string_view sql, const StatementResult& result, std::span<const Parameter> parameters = {},
           const StatementOptions& options = {}, Bytes&& rows = {});
  /// Keeps at most the first `count` entries. The removed ones still count towards the limit.
  void truncate(size_t count);
  /// Call it when the transaction does or shows something that a replay could not repeat. The entries stay for a running replay.
  void give_up() { is_complete_ = false; }

  /// True if the transaction can be replayed.
  bool is_complete() const { return is_complete_; }
  const std::vector<Entry>& entries() const { return entries_; }
  /// The newest entry, which must exist.
  Entry& last() { return entries_.back(); }

  /// For all replays of the transaction together.
  RetryBudget& budget() { return budget_; }
  const ChangeCounters::Values& counters_at_start() const { return counters_; }

  /// Notes that a function has done something outside of SQL. That only ends replays if its statement succeeds.
  void note_effect() { has_effect_ = true; }
  /// Returns whether there was such an effect since the last call.
  bool take_effect() { return std::exchange(has_effect_, false); }

 private:
  const size_t limit_bytes_;
  std::vector<Entry> entries_;
  size_t bytes_ = 0, value_bytes_ = 0;
  bool is_complete_ = false;
  bool has_effect_ = false;
  RetryBudget budget_;
  ChangeCounters::Values counters_;
};

}  // namespace ddb::sql
