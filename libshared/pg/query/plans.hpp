// Prints the steps of statements that SQLite cannot run as one (tree/steps.hpp). Failures are thrown as a Refusal.
#pragma once

#include <optional>

#include "pg/query/rewrite/statement.hpp"
#include "pg/query/tree/steps.hpp"

namespace ddb::pg::queries {

MergePlan plan_merge(Rewriter& rewriter, const Merge& merge);

/// `parameters`: the statement's own. `rows_max`: that are wanted; zero: all.
/// nullopt: the calls of the bound query cannot be separated from its rows.
std::optional<CallPlan> plan_calls(StatementRewriter& rewriter, const Select& bound, size_t parameters, size_t rows_max);

}  // namespace ddb::pg::queries
