// The ways in which one statement runs in batches, with what they need of its SQLite connection.
#pragma once

#include <deque>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "sql/execute/guarded_choices.hpp"
#include "sql/execute/plan.hpp"
#include "sql/fragment/output_table.hpp"
#include "sql/report/loops.hpp"
#include "sql/report/plan.hpp"

namespace ddb::sql {

/// A report with its output tables and prepared queries. Not thread-safe.
class PreparedReport {
 public:
  PreparedReport(sqlite3* db, report::Report planned);

  const report::Report& planned() const { return planned_; }
  OutputTable& output(size_t step) { return outputs_[step]; }
  /// Returns the plan of the remainder, a subquery or a constant, which lives as long as this object. Errors: SQLite's.
  Result<Plan*> query(const std::string& sql);

  /// RN3: each decline in a row doubles the number of runs that do not try batches.
  void note_decline(std::string reason);
  void note_success() { backoff_ = 0; }
  /// Counts a run. Returns the reason for the last decline if this run must not try batches, or else nullptr.
  const std::string* skip_run();

 private:
  sqlite3* const db_;
  const report::Report planned_;
  std::deque<OutputTable> outputs_;      // by step
  std::map<std::string, Plan> queries_;  // they must be destroyed before the tables that they read
  std::string decline_;
  size_t backoff_ = 0;  // runs
  size_t skipped_ = 0;  // of these
};

/// Belongs to a Plan. The error of a choice completes "no batches, because".
class BatchPlan : public GuardedChoices<std::expected<std::shared_ptr<PreparedReport>, std::string>> {
 public:
  BatchPlan(sqlite3* db, optimize::StatisticsByTable sampled, bool forced, report::Loops of_rows)
      : GuardedChoices{db, std::move(sampled)}, is_forced{forced}, loops{std::move(of_rows)} {}

  const bool is_forced;
  const report::Loops loops;
  /// The text and hints of the last variant of the statement that had these loops.
  std::pair<std::string, std::shared_ptr<const PlanHints>> variant;
};

}  // namespace ddb::sql
