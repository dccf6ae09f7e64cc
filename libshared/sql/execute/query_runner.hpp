// Runs queries, and keeps the one that is suspended between its rows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/execute/constraint_timing.hpp"
#include "sql/execute/pausing_rows.hpp"
#include "sql/execute/routine_calls.hpp"

namespace ddb::sql {

class QueryRunner : private ExecutionContext {
 public:
  /// A query whose rows are computed as they are asked for.
  struct Cursor {
    std::weak_ptr<PausingRows> rows;
    std::vector<Parameter> parameters;     // which the query borrows
    std::shared_ptr<Plan> plan = nullptr;  // nullptr: it has not been suspended yet
    std::string watched_sql = {};
    Privileges::Watched watched = {};
  };

  QueryRunner(const ExecutionContext& context, RoutineCalls& calls, ConstraintTiming& timing)
      : ExecutionContext{context}, calls_{calls}, timing_{timing} {}

  /// Streams the rows to `sink`. A query that calls functions leaves its first rows in the outcome instead.
  SqlResult<Outcome> run(const BoundPlan& bound, env::LockMode locks, RowSink& sink);
  /// Has the ranges compute the totals, which TotalsQuery::merge() then returns. False: the query needs the rows themselves.
  SqlResult<bool> read_totals(const BoundPlan& bound, TotalsQuery& totals);
  /// Returns the rows that follow those of SQLite if the request is an EXPLAIN QUERY PLAN.
  OwnedRows explain_parts(const Request& request);

  /// Lets the query that runs next suspend itself whenever `rows` is full. Returns a copy of the parameters to run it with.
  std::span<const Parameter> open_cursor(const std::shared_ptr<PausingRows>& rows, std::span<const Parameter> parameters);
  /// Ends a suspended query, and tells its rows the error, which may be nullptr.
  void close_cursor(const SqlError* error = nullptr);
  /// True if the query that runs next may be asked for only some of its rows.
  bool may_suspend() const { return cursor_.has_value(); }
  /// True while a query is suspended between rows. Only resume() and a rollback are allowed then.
  bool is_suspended() const { return cursor_ && cursor_->plan != nullptr; }
  /// Continues that query until its rows are full again, or with `all` to its end. The rows hear of an error too.
  SqlResult<void> resume(bool all);
  /// Hides the cursor from a nested statement.
  [[nodiscard]] Restore<std::optional<Cursor>> without_cursor() { return {cursor_, std::nullopt}; }

 private:
  SqlResult<Outcome> run_with_calls(const BoundPlan& whole, env::LockMode locks, RowSink& sink);
  SqlResult<Outcome> run_held_back(const BoundPlan& bound, env::LockMode locks, RowSink& sink);
  SqlResult<Outcome> run_plain(const BoundPlan& bound, env::LockMode locks, RowSink& sink);
  SqlResult<uint64_t> run_any_way(const BoundPlan& bound, env::LockMode locks, RowSink& sink);
  SqlResult<uint64_t> stream_totals(const BoundPlan& bound, TotalsQuery& totals, RowSink& sink);
  SqlResult<uint64_t> stream_rows(const BoundPlan& bound, const FirstQuery* first, RowSink& sink);
  SqlResult<uint64_t> read_by_key(const Plan& plan, const Bytes& key, RowSink& sink);
  SqlResult<bool> stream(const Query& query, RowSink& sink, uint64_t& count, PausingRows* pausing);
  std::optional<FirstRead> first_read(const BoundPlan& bound, const FirstQuery& first);
  void suspend(const std::shared_ptr<Plan>& plan);

  RoutineCalls& calls_;
  ConstraintTiming& timing_;
  std::optional<Cursor> cursor_;
};

}  // namespace ddb::sql
