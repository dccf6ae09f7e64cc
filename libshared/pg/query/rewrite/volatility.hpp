// Volatile functions run where PostgreSQL runs them, and no more often.
//
// SQLite copies an expression to each place that names it: from a subquery or a view into the query around it, and from the results into
// GROUP BY and ORDER BY. It also computes the other side of an indexed comparison only once.
#pragma once

#include <span>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Makes SQLite test a volatile condition for each row. `bound`: what it was rewritten from.
Value for_each_row(Rewriter& rewriter, Value condition, const Value& bound);
/// Makes a volatile value that reads no column name one of each source, so that SQLite computes it for each row even in a subquery.
Value tied_to_rows(const Rewriter& rewriter, Value value, const Value& bound);
/// Returns how many equal calls stand before this volatile one in the select list. Each is computed apart, so their SQL has to differ.
size_t repetition_of(const Rewriter& rewriter, const Value& bound);
/// Makes the values columns of one more source, which it appends to `sources`.
void compute_once(Rewriter& rewriter, std::span<Value* const> values, std::vector<From>& sources);
/// Returns the same rows, for a query that may name each result several times. `is_joined`: that query has other sources.
Select with_settled_results(Rewriter& rewriter, Select select, bool is_joined);
/// Does the same for a view.
From with_settled_columns(Rewriter& rewriter, From view, bool is_joined);

}  // namespace ddb::pg::queries
