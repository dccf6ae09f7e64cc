// ORDER BY, DISTINCT ON and LIMIT.
#pragma once

#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds an ORDER BY, which may name `targets` unless that is nullptr.
std::vector<SortKey> bind_sort_keys(Binder& binder, const Node& list, Scope& scope, const std::vector<Target>* targets = nullptr);
/// Puts the keys of DISTINCT ON first in the query's order.
void bind_distinct_on(Binder& binder, const Node& list, Select& select, Scope& scope);
/// Gives the query the LIMIT, OFFSET and WITH TIES of a SelectStmt.
void bind_limit(Binder& binder, const Node& node, Select& select, Scope* outer);

}  // namespace ddb::pg::queries
