// Tells where operators get their rows in the same order as SQLite's loops would (RP8).
#pragma once

#include <span>

#include "sql/report/planning.hpp"

namespace ddb::sql::report {

/// True if the tree returns the rows of each group of these keys in that order. Its joins must have their sides.
bool keeps_order(const Planning& planning, const Operator& tree, std::span<const Computed> keys = {});
/// Makes the aggregate decline unless all orders of its rows give the same result.
void allow_any_order(Aggregate& aggregate);
/// Does so for each aggregate of the tree whose input may not keep the order. For a sum of floats, it sorts that input instead if it can.
void guard_aggregates(const Planning& planning, Operator& tree);

}  // namespace ddb::sql::report
