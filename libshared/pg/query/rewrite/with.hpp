// WITH: the forms of its columns, recursion, and the order of parts that change rows.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"
#include "pg/query/tree/steps.hpp"

namespace ddb::pg::queries {

/// Appends the rewritten parts of the query's WITH to Rewriter::commons.
void rewrite_with(Rewriter& rewriter, const Select& bound);
/// Returns one for each part of a rewritten statement.
std::vector<WithPart> order_of_parts(const Select& statement, const sql::Schema& schema);

}  // namespace ddb::pg::queries
