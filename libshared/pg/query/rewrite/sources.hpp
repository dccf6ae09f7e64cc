// FROM: relations, subqueries, LATERAL and joins.
#pragma once

#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites the FROM of Rewriter::frame, and sets Rewriter::columns for its sources.
std::vector<From> rewrite_from(Rewriter& rewriter);

}  // namespace ddb::pg::queries
