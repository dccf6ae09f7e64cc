// Runs a query in batches (../report/README.md), once way_chooser.hpp has chosen them.
//
//   RN2. All steps end before SQLite returns the first row. So after a decline or an SQL error the statement can still run by rows,
//        and has the errors that it always has.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class FragmentOutput;
class PreparedReport;

/// Made for one run of Plan::report_query().
class BatchRunner : private ExecutionContext {
 public:
  BatchRunner(const ExecutionContext& context, const BoundPlan& bound) : ExecutionContext{context}, bound_{bound} {}

  /// Runs the steps, and returns the query over their rows. Its plan keeps these. nullopt: the batches have declined.
  SqlResult<std::optional<BoundPlan>> run(const std::shared_ptr<PreparedReport>& prepared);
  /// Notes what run() would do.
  static void explain(const PreparedReport& prepared, RouteLog& log);

 private:
  using Outputs = std::vector<std::shared_ptr<FragmentOutput>>;

  SqlResult<std::optional<BoundPlan>> run_or_decline(const std::shared_ptr<PreparedReport>& prepared);
  Result<Outputs> run_steps(const std::shared_ptr<PreparedReport>& prepared);
  Result<BoundPlan> bind_query(const std::shared_ptr<PreparedReport>& prepared, const std::string& sql);
  Result<void> run_query(const BoundPlan& part, const std::function<Result<void>(const Query&)>& take);

  const BoundPlan& bound_;
  RouteLog* const log_ = txn_.route_log();
};

}  // namespace ddb::sql
