// Decides whether a query runs in batches (../report/README.md), and runs them.
//
//   RN1. Nodes cannot see unsent writes, so no batch scans a table that its transaction has changed. Otherwise scans are like any
//        others: they read at the statement's timestamp, and join the read set.
//   RN2. All steps end before SQLite returns the first row. So after a decline or an SQL error the statement can still run by rows,
//        and has the errors that it always has.
//   RN3. A plan that declines is tried less and less often. Otherwise one odd value would make every run do its work twice.
//   RN4. Only a query that is expected to read many rows, or has done so, is planned for batches. Others ask for no statistics.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/execute/execution_context.hpp"
#include "sql/optimize/estimator.hpp"
#include "sql/optimize/rewrite.hpp"

namespace ddb::sql {

class FragmentOutput;
class PreparedReport;

/// Made for one run of Plan::report_query().
class BatchRunner : private ExecutionContext {
 public:
  BatchRunner(const ExecutionContext& context, const BoundPlan& bound, env::LockMode locks)
      : ExecutionContext{context}, bound_{bound}, plan_{*bound.plan}, locks_{locks} {}

  /// Runs the steps, and returns the query over their rows. Its plan keeps these. nullopt: the query is to run by rows.
  /// `is_cursor`: the client may fetch only the first rows.
  SqlResult<std::optional<BoundPlan>> run(bool is_cursor = false);
  /// Notes what run() would do, or why it would do nothing; a short query gets no note. True: it would run batches.
  bool explain(RouteLog& log);

 private:
  using Choice = std::expected<std::shared_ptr<PreparedReport>, std::string>;
  using Outputs = std::vector<std::shared_ptr<FragmentOutput>>;

  bool is_candidate();
  std::optional<optimize::StatisticsByTable> large_statistics();
  const char* obstacle();
  Choice make(const optimize::Knowledge& knowledge);
  void renew_plan(optimize::StatisticsByTable statistics);
  std::shared_ptr<PreparedReport> choose();
  std::nullptr_t note_reason(std::string why);
  SqlResult<std::optional<BoundPlan>> run_chosen(const std::shared_ptr<PreparedReport>& prepared);
  Result<Outputs> run_steps(const std::shared_ptr<PreparedReport>& prepared);
  Result<BoundPlan> bind_query(const std::shared_ptr<PreparedReport>& prepared, const std::string& sql);
  Result<void> run_query(const BoundPlan& part, const std::function<Result<void>(const Query&)>& take);
  const std::atomic<bool>* wait_flag() const;

  const BoundPlan& bound_;
  Plan& plan_;
  const env::LockMode locks_;
  RouteLog* log_ = txn_.route_log();
  BatchMode mode_ = settings_.batch_mode();
};

}  // namespace ddb::sql
