// Finds out how much of a SELECT the queries around it read. A step always computes all of it (RP7).
#pragma once

#include "sql/report/planning.hpp"

namespace ddb::sql::report {

/// True if SQLite may move a condition of another query into the SELECT, or may stop reading before it has seen all rows.
bool may_be_read_in_part(Planning& planning, const SyntaxNode& select);
/// True if the statement can return its first rows before the SELECT has computed its last, also through views and subqueries.
bool streams_to_client(Planning& planning, const SyntaxNode& select);
/// True if a query that SQLite runs may give another answer when the SELECT's rows come in another order.
bool is_read_in_order(Planning& planning, const SyntaxNode& select);
/// True if SQLite joins the SELECT's rows, in an order that a step may change, for an aggregate or a LIMIT that would show that.
bool is_joined_in_order(Planning& planning, const SyntaxNode& select);
/// True if a reader has a condition that can fail, which SQLite may test for other rows once the SELECT has a step.
bool has_fragile_reader(Planning& planning, const SyntaxNode& select);
/// Returns the SELECT's only window if its function ranks the rows, and only those of rank 1 are read. Otherwise nullptr.
const SyntaxNode* window_of_first_ranks(Planning& planning, const SyntaxNode& select);

}  // namespace ddb::sql::report
