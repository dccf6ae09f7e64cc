// Aggregates and window functions, and the queries that they belong to.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Counts an aggregate or a GROUPING in the innermost query whose columns it reads, and sets Value::source if that is an outer one.
void count_in_owner(Value& aggregate, Scope& scope);

/// Binds the call of a built-in aggregate or window function.
Value bind_aggregate(Binder& binder, const Node& node, Scope& scope);
/// Gives a call whose arguments are bound its DISTINCT, ORDER BY, FILTER and OVER, and counts it in its query. 42803.
Value bind_aggregate(Binder& binder, const Node& node, Scope& scope, Value call);

}  // namespace ddb::pg::queries
