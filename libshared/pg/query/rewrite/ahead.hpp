// Statements that call a user's function that may write.
//
// The function cannot change the schema while SQLite has a cursor open. So pg_ahead() marks what PostgreSQL is certain to compute, and only
// once, for the session to compute it before the rest: functions in FROM, and the subqueries of a SELECT without FROM.
// Other calls that run once, if at all, are marked so that the statement stops when it comes to them (RT5).
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Numbers the calls of a bound statement that it may stop for. One that takes columns gets a negative number, and only if it
/// `defines` something: then just its first run is made so.
Select with_marked_calls(const Select& statement, const std::function<bool(const Callee&)>& defines);
/// Adds Op::ahead and From::ahead to a bound statement.
Select with_values_ahead(Select statement);

Value rewrite_ahead(Rewriter& rewriter, const Value& bound);
/// Wraps a rewritten call in FROM that reads no other source, so that it does not run for each row of a join.
Value once_in_from(Rewriter& rewriter, const From& bound, const Value& value);

/// A temporary table has no snapshot, so a rewritten statement reads copies of those that its functions may write (RT1).
Select with_copies_of(const Select& statement, const std::set<uint64_t>& tables);

}  // namespace ddb::pg::queries
