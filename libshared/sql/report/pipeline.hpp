// Runs the operators of a report in a gateway.
//
// Each operator pushes chunks into a sink of the one above it. So the rows of a scan pass through all joins that they probe, and into
// their aggregate, while the next pages are read. Only built sides, groups and first rows stay in memory.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/memory_budget.hpp"
#include "batch/hash_join.hpp"
#include "sql/report/explain.hpp"
#include "sql/report/scalar_runtime.hpp"
#include "sql/report/table_scan.hpp"

namespace ddb::sql {
class FragmentOutput;
class Query;
}  // namespace ddb::sql

namespace ddb::sql::report {

/// For one run of a report. It yields between chunks (TS1), and declines what the process's memory budget cannot hold. Not thread-safe.
class Pipeline {
 public:
  using TakeRow = std::function<Result<void>(const Query&)>;

  /// What it borrows from the statement.
  struct Context {
    sqlite3* db;
    std::span<const codec::ValueView> parameters;
    Reader& reader;
    const std::atomic<bool>& interrupted;
    std::function<Result<void>(const std::string& sql, const TakeRow& take)> run_query;  // with the parameters
    RouteLog* log;                                                                       // may be nullptr
  };

  explicit Pipeline(Context context);

  /// Appends the step's rows to the only part of `output`. Errors: batch::decline(), interruption(), of SQL, of env::KvTxn, of SpillFile.
  Result<void> run_step(const Step& step, FragmentOutput& output);
  const RowCounts& row_counts() const { return row_counts_; }

 private:
  /// Its chunks have `one.columns`.
  Result<void> run(const Operator& one, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Scan& scan, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Subquery& subquery, const ChunkSink& sink) const;
  Result<void> run(const Operator& one, const Filter& filter, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Project& project, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Join& join, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Aggregate& aggregate, const ChunkSink& sink);
  Result<void> run(const Operator& one, const TopN& top, const ChunkSink& sink);
  Result<void> run(const Operator& one, const Append& append, const ChunkSink& sink);
  Result<void> run(const Operator& one, const OrderCheck& check, const ChunkSink& sink);

  Result<void> compute(const Operator& input, const std::vector<Scalar>& values, const ChunkSink& sink);
  Result<void> compute_in_nodes(TableScan& scan, const std::vector<Scalar>& values, const ChunkSink& sink);
  TableScan scan_of(const Operator& input) { return {std::get<Scan>(input.action), scalars_, built_keys_}; }
  Result<std::vector<uint32_t>> lower(const std::vector<Scalar>& values, ScalarRuntime::Layout layout, batch::Program& program);
  Result<batch::Aggregation> lower(const Aggregate& aggregate, ScalarRuntime::Layout layout, batch::Program& program);
  Result<batch::HashJoin::Residual> predicate(const std::vector<Scalar>& conditions, ScalarRuntime::Layout layout);
  ChunkSink counted(const Operator& one, const ChunkSink& sink);
  Result<std::vector<codec::Value>> first_column(const std::string& sql);
  Result<void> offer_yield() const;

  const Context context_;
  ScalarRuntime scalars_;
  MemoryReservation constants_memory_{MemoryUse::sort};
  size_t constants_bytes_ = 0;
  std::map<uint32_t, BuiltKeys> built_keys_;  // of the joins that are being probed
  RowCounts row_counts_;
  size_t depth_ = 0;
};

}  // namespace ddb::sql::report
