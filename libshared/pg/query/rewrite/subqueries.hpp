// Queries within expressions, and ANY and ALL.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites Op::subquery, Op::exists and Op::array_query.
Value rewrite_subquery(Rewriter& rewriter, const Value& bound);
Value rewrite_quantified(Rewriter& rewriter, const Value& bound);

}  // namespace ddb::pg::queries
