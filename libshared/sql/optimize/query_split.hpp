// Splits the SELECTs of a statement that read many rows into fragments and a merging query (../fragment/README.md).
#pragma once

#include <string>
#include <vector>

#include "sql/fragment/fragment.hpp"
#include "sql/optimize/driving_table.hpp"

namespace ddb::sql::optimize {

/// One SELECT that runs as fragments.
struct SplitSelect {
  Reduction reduction = Reduction::filter;
  std::string before{};  // a fragment is this, a condition on `reference`, and `after`
  std::string after{};
  std::string reference{};
  CutColumn column{};
  std::string bounds{};      // a query of the lowest and highest value that WHERE allows there; NULL: any
  double fragments_max = 0;  // that are worth their overhead
  std::vector<uint64_t> tables{};
  std::string output{};   // the name of the table from which the merge reads their rows
  std::string columns{};  // its columns, as CREATE TABLE has them
};

struct QuerySplit {
  std::vector<SplitSelect> selects;
  std::string merge;  // the whole statement
};

struct SplitOptions {
  std::string output{};                      // the names of those tables begin so
  const FragmentContext* context = nullptr;  // nullptr: the session has only SQLite's functions
  bool sums_integers = false;                // as split_clauses() takes it
  bool weighs_costs = true;                  // false: small queries are split too
};

/// The query must have numbered parameters, and the queries of its views. The result holds for all values that its guards admit.
Splittable<QuerySplit> split_query(StatementPtr query, const Knowledge& knowledge, const SplitOptions& options);

}  // namespace ddb::sql::optimize
