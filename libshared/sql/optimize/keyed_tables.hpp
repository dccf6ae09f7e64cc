// Follows a column of a subquery down to the tables where a condition on it may be applied instead.
//
// Such a condition must keep or drop all rows that a step of the way takes together: a group, a window's partition, the duplicates of
// DISTINCT and UNION. It passes no LIMIT, so it also stays above the barrier of a policy (SE14).
#pragma once

#include <vector>

#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

struct KeyedTable {
  StoredColumn column;  // a declared one, which no outer join of its block makes NULL
  bool is_read_whole;   // SQLite computes a subquery around it apart from the join, and so passes it no key
};

/// No aggregate of the statement may belong to a SELECT further out than its own.
/// One for each arm of the compounds on the way. Empty: the column is computed, or a condition cannot pass.
std::vector<KeyedTable> keyed_tables(Rewrite& rewrite, const SourceColumn& column);

}  // namespace ddb::sql::optimize
