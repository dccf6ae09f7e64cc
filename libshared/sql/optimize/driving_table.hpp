// Chooses the table, and its column, by which the fragments of a SELECT divide the work (FR1).
#pragma once

#include <span>

#include "sql/fragment/column_cuts.hpp"
#include "sql/optimize/fragment_part.hpp"

namespace ddb::sql::optimize {

/// Costs are in scanned rows, as those of the Estimator.
struct DrivingTable {
  const Source* source = nullptr;
  CutColumn column{};
  Relation::Range range{};  // to which WHERE restricts the column
  double cost = 0;          // that the fragments share
  double overhead = 0;      // that each of them has, for tables and subqueries which it reads whole
  double rows = 0;          // that pass WHERE
};

/// `parts`: all text that the fragments run. `weighs_costs`: false if any table that gives the right answer will do.
Splittable<DrivingTable> choose_driving_table(Rewrite& rewrite, const Block& block, std::span<const TokenSpan> parts,
                                              bool weighs_costs);

/// It only filters rows, behind the LIMIT that keeps a policy apart from other conditions (SE14).
bool is_policy_barrier(const Rewrite& rewrite, const Block& block);

}  // namespace ddb::sql::optimize
