// RETURNING. In SQLite it knows only the changed row, and its subqueries see what the statement has changed so far.
//
// So columns of other sources, and subqueries of an UPDATE or a DELETE, are computed before any row changes, and kept under the row's key
// (pg_keep). An INSERT notes the keys of its rows (pg_inserts), and its subqueries pass these by.
#pragma once

#include <vector>

#include "pg/query/rewrite/rewriter.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

struct Returning {
  std::vector<Target> targets = {};
  std::vector<Value> kept = {};  // what has to be computed before the change, by number
};

/// Rewrites the RETURNING of Rewriter::frame. `change`: as rewritten.
Returning rewrite_returning(Rewriter& rewriter, const Change& change);
/// Returns `value`, which on the way keeps others from number `first` on, under the key that the row has after these assignments.
Value keeping(const Value& value, const sql::Table& table, const std::vector<Assignment>& assignments,
              const std::vector<Value>& kept, int first = 0);

/// The number under which an upsert keeps a 1 for each row that it updates.
constexpr int was_updated_number = -1;

}  // namespace ddb::pg::queries
