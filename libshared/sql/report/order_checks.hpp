// Finds what must hold for the rows of a step, so that the remainder gives the same answer for any order of them (RP8).
//
// For row_number() OVER (PARTITION BY a ORDER BY b), rows with equal a and b must be identical. An aggregate by a and b that takes
// the first of each other column, in any order, declines if they are not.
#pragma once

#include <span>
#include <vector>

#include "sql/report/grouping.hpp"

namespace ddb::sql::report {

/// True for a count, an exact sum, and the like.
bool ignores_order(const ParsedStatement& s, const SyntaxNode& call);

/// Declines rows that are equal in their keys, but not identical in these or in their values.
Aggregate tie_check(std::span<const Scalar> keys, std::span<const Computed> values);
/// For a SELECT whose aggregates are left to SQLite.
Planned<std::vector<Aggregate>> checks_of_groups(Scope& scope);
/// For a SELECT without groups, whose step returns `columns`. `sorts_fully`: also where ties do not matter to the function itself.
/// After any of these checks, the SELECT's rows have only one possible order.
Planned<std::vector<Aggregate>> checks_of_windows(Scope& scope, std::span<const Computed> columns, bool sorts_fully);

}  // namespace ddb::sql::report
