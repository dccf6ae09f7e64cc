// Has other gateways run the fragments of a large query (../fragment/README.md).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/execute/way_chooser.hpp"

namespace ddb::sql {

/// Made for one run of a query for which way_chooser.hpp has chosen fragments. Borrows its arguments.
class FragmentRunner : private ExecutionContext {
 public:
  FragmentRunner(const ExecutionContext& context, const BoundPlan& bound, const InFragments& way)
      : ExecutionContext{context}, bound_{bound}, split_{way.split}, statistics_{way.statistics} {}

  /// Runs the fragments, and returns the query that merges their rows. Its plan keeps these. nullopt: the query is to run unsplit.
  SqlResult<std::optional<BoundPlan>> run();
  /// Notes what run() would do, or why it would do nothing.
  void explain(RouteLog& log);

 private:
  using Outputs = std::vector<std::shared_ptr<FragmentOutput>>;

  Result<std::vector<Value>> cut(const FragmentPlan::Select& select);
  Result<std::vector<Fragment>> fragments_of(const FragmentPlan::Select& select, Timestamp read_ts);
  Result<Outputs> run_all(Timestamp read_ts);

  const BoundPlan& bound_;
  const std::shared_ptr<FragmentPlan::Split>& split_;
  const optimize::StatisticsByTable& statistics_;
  FragmentWorkers* const workers_ = catalog_.workers();
};

/// FR3: equal for two sessions if a query of these tables means the same in both.
uint32_t fragment_fingerprint(Workspace& work, const std::vector<uint64_t>& tables);

}  // namespace ddb::sql
