// The ways in which one statement runs in batches, with what they need of its SQLite connection.
#pragma once

#include <deque>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sql/execute/guarded_choices.hpp"
#include "sql/execute/plan.hpp"
#include "sql/fragment/output_table.hpp"
#include "sql/report/loops.hpp"
#include "sql/report/planner.hpp"

namespace ddb::sql {

/// A report with its output tables and prepared queries. Not thread-safe.
class PreparedReport {
 public:
  PreparedReport(sqlite3* db, report::Report planned);

  const report::Report& planned() const { return planned_; }
  std::vector<const Table*> scanned_tables() const;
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

/// Belongs to a Plan. Not thread-safe.
class BatchPlan {
 public:
  /// The error completes "no batches, because".
  using Choice = std::expected<std::shared_ptr<PreparedReport>, std::string>;

  /// Returns that of the plan's report_query(). It discards one that was made for other statistics, or another order of the rows (RP8).
  static BatchPlan& of(Plan& plan, const optimize::Connection& connection, optimize::StatisticsByTable statistics,
                       bool is_forced);

  BatchPlan(sqlite3* db, optimize::StatisticsByTable statistics, bool is_forced, report::Loops loops)
      : choices_{db, std::move(statistics)}, is_forced_{is_forced}, loops_{std::move(loops)} {}

  /// `plan` must have an editable text.
  Choice choose(const optimize::Connection& connection, const Plan& plan, std::span<const ValueView> parameters,
                const FragmentContext* context);

 private:
  static Choice make(sqlite3* db, const optimize::Knowledge& knowledge, const Plan& plan, const report::PlannerOptions& options);

  GuardedChoices<Choice> choices_;
  const bool is_forced_;
  const report::Loops loops_;
  std::pair<std::string, std::shared_ptr<const PlanHints>> variant_;  // the text and hints that last had these loops
};

}  // namespace ddb::sql
