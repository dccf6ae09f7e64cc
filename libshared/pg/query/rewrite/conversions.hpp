// Conversions as SQLite computes them. All take rewritten values, and types for which the binder has found a cast.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

Value convert(const Rewriter& rewriter, Value value, uint32_t type);
/// Also cuts the value to the modifier.
Value cast(const Rewriter& rewriter, Value value, const Kind& type);
/// Reads a text, or a value that has the type already.
Value of_string(const Rewriter& rewriter, const Value& value, uint32_t type);
/// Applies a node of Op::conversion to its rewritten operand. 22001 and 22003 for a constant that does not fit.
Value rewrite_conversion(const Rewriter& rewriter, const Value& bound, Value value);

}  // namespace ddb::pg::queries
