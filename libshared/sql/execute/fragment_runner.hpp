// Has other gateways run the fragments of a large query (../fragment/README.md).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/execute/execution_context.hpp"
#include "sql/execute/fragment_plan.hpp"

namespace ddb::sql {

/// Made for one run of a query that the nodes cannot answer by themselves.
class FragmentRunner : private ExecutionContext {
 public:
  FragmentRunner(const ExecutionContext& context, const BoundPlan& bound, env::LockMode locks)
      : ExecutionContext{context}, bound_{bound}, plan_{*bound.plan}, locks_{locks} {}

  /// Runs the fragments, and returns the query that merges their rows. Its plan keeps these. nullopt: the query is to run unsplit.
  SqlResult<std::optional<BoundPlan>> run();
  /// Notes what run() would do, or why it would do nothing. A query of small tables gets no note.
  void explain(RouteLog& log);

 private:
  using Outputs = std::vector<std::shared_ptr<FragmentOutput>>;

  bool reads_large_table();
  const char* obstacle();
  FragmentPlan::Choice choose();
  Result<std::vector<Value>> cut(const FragmentPlan::Select& select);
  Result<std::vector<Fragment>> fragments_of(const FragmentPlan::Select& select, Timestamp read_ts);
  Result<Outputs> run_all(FragmentPlan::Split& split, Timestamp read_ts);

  const BoundPlan& bound_;
  Plan& plan_;
  const env::LockMode locks_;
  FragmentWorkers* const workers_ = catalog_.workers();
  optimize::StatisticsByTable statistics_;
};

/// FR3: equal for two sessions if a query of these tables means the same in both.
uint32_t fragment_fingerprint(Workspace& work, const std::vector<uint64_t>& tables);

}  // namespace ddb::sql
