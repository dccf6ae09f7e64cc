// What an explicit transaction has done and shown, so that it can be replayed after a conflict (K13).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/execute/change_counters.hpp"
#include "sql/execute/statement.hpp"
#include "sql/session/replay_entries.hpp"

namespace ddb::sql {

/// The client has seen the result and the rows, so a replay must produce the same.
struct ReplayEntry {
  std::string sql;  // of a savepoint's statement: only its name
  StatementResult result;
  std::vector<Parameter> parameters = {};
  StatementOptions options = {};
  Bytes rows = {};  // as ShownRows has them
};

class ReplayLog : public ReplayEntries<ReplayEntry, 1 << 20> {
 public:
  /// Starts the log of a new transaction.
  void start(int attempts_max, const ChangeCounters::Values& counters) {
    ReplayEntries::start();
    budget_ = RetryBudget{attempts_max};
    counters_ = counters;
  }
  /// Gives up beyond bytes_max.
  void add(std::string_view sql, const StatementResult& result, std::span<const Parameter> parameters = {},
           const StatementOptions& options = {}, Bytes&& rows = {}) {
    ReplayEntries::add(sql.size() + parameters.size_bytes() + rows.size(), [&] {
      return Entry{std::string{sql}, result, std::vector(parameters.begin(), parameters.end()), options, std::move(rows)};
    });
  }

  /// For all replays of the transaction together.
  RetryBudget& budget() { return budget_; }
  const ChangeCounters::Values& counters_at_start() const { return counters_; }

  /// Notes that a function has done something outside of SQL. That only ends replays if its statement succeeds.
  void note_effect() { has_effect_ = true; }
  /// Returns whether there was such an effect since the last call.
  bool take_effect() { return std::exchange(has_effect_, false); }

 private:
  bool has_effect_ = false;
  RetryBudget budget_;
  ChangeCounters::Values counters_;
};

}  // namespace ddb::sql
