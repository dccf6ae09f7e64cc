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
/// True if the bound node is an operator with effects and a subquery. From 3.51 on, SQLite computes an operand with a subquery last, and not
/// at all if the other one is NULL. `tested`: it is a condition.
bool needs_operands_in_turn(const Value& bound, bool tested);
/// Returns what `body` makes of the rewritten operands, of which the first two are computed before it, from left to right.
Value with_operands_in_turn(Rewriter& rewriter, std::vector<Value> operands,
                            const std::function<Value(std::vector<Value>)>& body);
/// Rewrites Op::let and Op::held.
Value rewrite_let(Rewriter& rewriter, const Value& bound);
Value rewrite_held(const Value& bound);

}  // namespace ddb::pg::queries
