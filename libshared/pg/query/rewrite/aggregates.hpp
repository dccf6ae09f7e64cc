// Aggregates and window functions, built-in or of users.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites a call that has Value::clauses.
Value rewrite_aggregate(Rewriter& rewriter, const Value& bound);
/// Returns a result as a view shows it to all clients. Those in SQLite's dialect sort a numeric by its collation, and expect a sum
/// of integers to be a number.
Value as_view_result(Value value);

}  // namespace ddb::pg::queries
