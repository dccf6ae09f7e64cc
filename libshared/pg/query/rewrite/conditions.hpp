// AND, OR and NOT, and the tests that compare one value with several.
#pragma once

#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// True for AND, OR, NOT, and IS TRUE and its like.
bool is_logic(const Value& bound);
/// `tested`: as of rewrite_expression().
Value rewrite_logic(Rewriter& rewriter, const Value& bound, bool tested);

// These take rewritten operands.

/// A row is null if all its fields are, and not null if none is.
Value rewrite_null_test(const Value& value, bool negate);
Value rewrite_between(Rewriter& rewriter, const Value& value, std::vector<Value> bounds, bool tested);
Value rewrite_among(Rewriter& rewriter, const Value& value, std::vector<Value> items, bool negate);

}  // namespace ddb::pg::queries
