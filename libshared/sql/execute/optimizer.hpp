// Fits a session's plans to their parameters and to the gateway's statistics (optimize/README.md), and reports its changes to these.
#pragma once

#include <span>
#include <utility>
#include <vector>

#include "sql/bind/query_blocks.hpp"
#include "sql/execute/plan.hpp"
#include "sql/optimize/function_kinds.hpp"
#include "sql/read/read_table.hpp"
#include "sql/statistics/statistics.hpp"
#include "sql/write/temporary.hpp"

namespace ddb::sql {

/// Borrows its arguments. Not thread-safe.
class Optimizer {
 public:
  Optimizer(sqlite3* db, ReadTables& tables, const Temporary& temporary, Statistics& statistics);

  struct Run {
    std::span<const ValueView> parameters;
    bool explains = false;                           // estimates are wanted even if there is nothing to choose
    const std::atomic<bool>* interrupted = nullptr;  // as Statistics::of()
  };
  /// Before each run of a plan of the read tables' schema: replaces its queries by the best ones for this run.
  void choose(Plan& plan, const Run& run);
  /// Before one of these queries is stepped.
  void before_step(const Plan& plan, const Query& query);

  /// What names in FROM mean under the read tables' schema.
  VisibleRelations names() const;
  optimize::FunctionKinds& functions() { return functions_; }

  /// The open transaction has changed so many rows of the table.
  void note_changes(uint64_t table, uint64_t rows);
  void end_transaction(bool committed);

 private:
  void update_statistics(optimize::PlanVariants& variants, const Run& run);

  struct Changed {
    uint64_t table;
    uint64_t rows;
  };

  sqlite3* db_;
  ReadTables& tables_;
  const Temporary& temporary_;
  Statistics& statistics_;
  optimize::FunctionKinds functions_;
  std::vector<Changed> changed_;  // by the open transaction
};

}  // namespace ddb::sql
