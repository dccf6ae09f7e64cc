// VALUES, UNION, INTERSECT and EXCEPT, whose columns need one form in all rows.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites all but WITH and LIMIT.
Select rewrite_values(Rewriter& rewriter, const Select& bound);
Select rewrite_compound(Rewriter& rewriter, const Select& bound);
/// Joins two rewritten queries by the operation of the term.
Select combine(Rewriter& rewriter, const Term& term, Select left, Select right);

}  // namespace ddb::pg::queries
