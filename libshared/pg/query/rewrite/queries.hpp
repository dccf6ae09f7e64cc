// Whole queries, and the expressions whose meaning depends on theirs. Other modules reach both through the Rewriter.
#pragma once

#include <optional>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites all of a query but its WITH.
Select rewrite_query(Rewriter& rewriter, const Select& bound);
/// Rewrites a column, a group key, an aggregate, a subquery or a function that returns rows. nullopt: it is none of these.
std::optional<Value> rewrite_in_query(Rewriter& rewriter, const Value& bound);

}  // namespace ddb::pg::queries
