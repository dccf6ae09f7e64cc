// Computes a volatile operand once, though an expression names it several times. A subquery cannot: SQLite would run one without
// outer columns only once for all rows.
//
//   pg_let(pg_hold(1, random()), pg_held(1) * pg_held(1))
//
// SQLite computes arguments from left to right. Views may have these functions, so they are a stored format.
#pragma once

#include <functional>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Returns what `body` makes of a rewritten value. It must not put its argument into a subquery or an aggregate.
Value once(Rewriter& rewriter, const Value& value, const std::function<Value(const Value&)>& body);
/// Rewrites Op::let and Op::held.
Value rewrite_let(Rewriter& rewriter, const Value& bound);
Value rewrite_held(const Value& bound);

}  // namespace ddb::pg::queries
