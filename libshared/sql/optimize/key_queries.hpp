// Derives from a running statement the queries that predict its look-ups (sql/read/lookahead.hpp).
//
//   a JOIN b ON b.k = lower(a.x)                    SELECT lower(?1)                       for each row of a
//   a, json_each(a.x) j JOIN b ON b.k = j.value     SELECT j.value FROM json_each(?1) j    the same
//   (SELECT ... LIMIT 9) s JOIN b ON b.k = s.x      SELECT s.x FROM (SELECT ... LIMIT 9) s
//   a JOIN b ON b.k BETWEEN a.x AND a.x + 9         SELECT ?1, ?2 + 9                      for each row of a
//   b WHERE (k = 1 AND n = 2) OR (k = 3 AND n = 4)  VALUES (1, 2), (3, 4)
//   a JOIN b ... WHERE a.x LIKE '%z'                SELECT 1 WHERE ?1 LIKE '%z'            a filter
#pragma once

#include "sql/bind/query_blocks.hpp"
#include "sql/optimize/function_kinds.hpp"
#include "sql/read/key_query.hpp"

namespace ddb::sql::optimize {

/// They contain the values that the statement's parameters have now.
KeyQueries::List derive_key_queries(sqlite3_stmt* statement, const VisibleRelations& names, FunctionKinds& functions);

}  // namespace ddb::sql::optimize
