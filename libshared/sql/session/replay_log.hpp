// What an explicit transaction has done and shown, so that it can be replayed after a conflict (K13).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/execute/change_counters.hpp"
#include "sql/execute/statement.hpp"

namespace ddb::sql {

class ReplayLog {
 public:
  /// The client has seen the result and the rows, so a replay must produce the same.
  struct Entry {
    std::string sql;  // of a savepoint's statement: only its name
    StatementResult result;
    std::vector<Parameter> parameters = {};
    StatementOptions options = {};
    Bytes rows = {};  // as ShownRows has them
  };
  static constexpr size_t bytes_max = 1 << 20;

  /// Starts the log of a new transaction.
  void start(int attempts_max, const ChangeCounters::Values& counters) {
    entries_.clear();
    bytes_ = 0;
    is_complete_ = true;
    budget_ = RetryBudget{attempts_max};
    counters_ = counters;
  }
  /// Gives up beyond bytes_max.
  void add(std::string_view sql, const StatementResult& result, std::span<const Parameter> parameters = {},
           const StatementOptions& options = {}, Bytes&& rows = {}) {
    bytes_ += sizeof(Entry) + sql.size() + parameters.size_bytes() + rows.size();
    if (!is_complete_ || bytes_ > bytes_max) return clear();
    entries_.emplace_back(std::string{sql}, result, std::vector(parameters.begin(), parameters.end()), options, std::move(rows));
  }
  /// Call it when the transaction does or shows something that a replay could not repeat. The entries stay for a running replay.
  void give_up() { is_complete_ = false; }
  void clear() { give_up(), entries_.clear(); }

  /// True if the transaction can be replayed.
  bool is_complete() const { return is_complete_; }
  const std::vector<Entry>& entries() const { return entries_; }
  /// For all replays of the transaction together.
  RetryBudget& budget() { return budget_; }
  const ChangeCounters::Values& counters_at_start() const { return counters_; }

  /// Notes that a function has done something outside of SQL. That only ends replays if its statement succeeds.
  void note_effect() { has_effect_ = true; }
  /// Returns whether there was such an effect since the last call.
  bool take_effect() { return std::exchange(has_effect_, false); }

 private:
  std::vector<Entry> entries_;
  size_t bytes_ = 0;
  bool is_complete_ = false;
  bool has_effect_ = false;
  RetryBudget budget_;
  ChangeCounters::Values counters_;
};

}  // namespace ddb::sql
