// Chooses who does the work of a query: nodes in batches, nodes by totals, other gateways in fragments, or this one by rows.
// Running a query and explaining it both ask here.
//
//   RN1. Nodes cannot see unsent writes, so no batch scans a table that its transaction has changed. Otherwise scans are like any
//        others: they read at the statement's timestamp, and join the read set.
//   RN3. A plan that declines is tried less and less often. Otherwise one odd value would make every run do its work twice.
//   RN4. Only a query that is expected to read many rows, or has done so, is planned for batches. Others ask for no statistics.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "sql/execute/execution_context.hpp"
#include "sql/execute/fragment_plan.hpp"

namespace ddb::sql {

class PreparedReport;

/// Nodes and this gateway run operators on columns (../report/README.md), and SQLite runs what remains.
struct InBatches {
  std::shared_ptr<PreparedReport> report;
};
/// The ranges of one table add its rows up (../read/pushdown.hpp).
struct ByTotals {
  TotalsQuery* totals;
};
/// Other gateways run the query for intervals of a key (../fragment/README.md).
struct InFragments {
  std::shared_ptr<FragmentPlan::Split> split;
  optimize::StatisticsByTable statistics;
};
/// SQLite runs the query over read tables.
struct ByRows {
  const FirstQuery* first = nullptr;  // the ranges leave out all but its first rows; nullptr: they send all
};
/// All ways but the last may decline once they see the data, and have then returned no row.
using Way = std::variant<InBatches, ByTotals, InFragments, ByRows>;

/// Made for one run of a plan. Of an INSERT it chooses for the source; any other change goes by rows.
class WayChooser : private ExecutionContext {
 public:
  enum class Purpose : uint8_t {
    run,
    cursor,   // the client may fetch only the first rows
    explain,  // nothing will run
  };

  /// `log` gets the reasons why a large query has no batches or fragments. It may be nullptr, except to explain.
  WayChooser(const ExecutionContext& context, const BoundPlan& bound, env::LockMode locks, Purpose purpose, RouteLog* log)
      : ExecutionContext{context}, bound_{bound}, plan_{*bound.plan}, locks_{locks}, purpose_{purpose}, log_{log} {}

  /// Returns the best way that it has not returned before. It may wait for statistics, so check for an interrupt afterwards.
  Way next();

 private:
  /// The ways that may decline, best first.
  enum class Rank : uint8_t { none, batches, totals, fragments };

  bool is_turn_of(Rank rank);
  std::optional<InBatches> batches();
  std::optional<BatchMode> batch_mode() const;
  std::optional<optimize::StatisticsByTable> statistics_for_batches(BatchMode mode);
  const char* obstacle_to_batches(BatchMode mode);
  std::optional<std::string> obstacle_to(PreparedReport& report, BatchMode mode);
  std::optional<InFragments> fragments(SelectPlan& select, const char* better_way);
  std::optional<optimize::StatisticsByTable> statistics_for_fragments();
  const char* obstacle_to_fragments(const optimize::StatisticsByTable& statistics);
  Volatility volatility() const;
  const std::atomic<bool>* wait_flag() const;

  const BoundPlan& bound_;
  Plan& plan_;
  const env::LockMode locks_;
  const Purpose purpose_;
  RouteLog* const log_;
  Rank considered_ = Rank::none;
};

}  // namespace ddb::sql
