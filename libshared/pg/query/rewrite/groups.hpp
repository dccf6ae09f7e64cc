// GROUP BY. Where one SELECT of SQLite's cannot do it, a subquery computes the groups, with a term for each grouping set:
//
//   SELECT a, sum(b) FROM t GROUP BY ROLLUP (a)
//
//   SELECT g.c0, g.c1 FROM (SELECT a AS c0, sum(b) AS c1, 0 AS pg_set, count(*) FROM t GROUP BY a
//                           UNION ALL SELECT NULL, sum(b), 1, count(*) FROM t) AS g
//
// All functions work on Rewriter::frame.
#pragma once

#include <optional>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// The column of that subquery which has the number of a row's grouping set.
constexpr const char* set_column = "pg_set";

/// True if the query needs that subquery.
bool needs_groups(const Rewriter& rewriter);
/// Returns the GROUP BY of a query that does not.
std::vector<Value> rewrite_group_by(Rewriter& rewriter);
/// Fills Frame::groups with the keys and grouping sets. If the query has no aggregates, the subquery passes each row on.
void begin_groups(Rewriter& rewriter);
/// Returns the subquery, once all clauses are rewritten. `rows`: has its FROM and WHERE.
From groups_source(const Rewriter& rewriter, Select rows);
/// Returns the column of the key that this expression repeats; nullopt: none.
std::optional<Value> repeated_key(const Rewriter& rewriter, const Value& bound);
/// Rewrites GROUPING(a, b), which has a bit for each key that the row's set lacks.
Value rewrite_grouping(const Rewriter& rewriter, const Value& bound);

}  // namespace ddb::pg::queries
