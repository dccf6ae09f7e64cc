// Splits a SELECT in two where its results have to be computed after a step that SQLite takes last.
//
//   SELECT rank() OVER (), unnest(a) FROM t    -->    SELECT l.c0, unnest(l.c1) FROM (SELECT rank() OVER () AS c0, a AS c1 FROM t) AS l
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Returns the query as it is if one level will do. It has no LIMIT yet. `is_sorted`: it says ORDER BY.
Select in_levels(Binder& binder, Select select, const Scope& scope, bool is_sorted);

}  // namespace ddb::pg::queries
