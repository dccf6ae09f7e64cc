// Chooses the SELECTs of a statement that run in batches, and plans them (README.md).
#pragma once

#include <expected>
#include <string>

#include "sql/fragment/fragment.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/report/loops.hpp"
#include "sql/report/plan.hpp"

namespace ddb::sql::report {

struct PlannerOptions {
  std::string output{};                      // the names of the steps' tables begin so
  const FragmentContext* context = nullptr;  // nullptr: the session has only SQLite's functions
  bool weighs_costs = true;                  // false: every SELECT that can run in batches does, also without statistics
  bool has_policies = false;
  bool pairs_outer_joins = true;  // Mechanism::join_indexes
  Loops loops{};                  // of the same query by rows
};

/// `query`: one with numbered parameters and the queries of its views. It must call no stored or volatile function.
/// The result holds for all values that the guards of `knowledge.constants` admit. The error completes "no batches, because".
std::expected<Report, std::string> plan_report(StatementPtr query, const optimize::Knowledge& knowledge,
                                               const PlannerOptions& options);

}  // namespace ddb::sql::report
