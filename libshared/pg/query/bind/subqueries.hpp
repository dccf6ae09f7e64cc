// Queries within expressions, and ANY and ALL.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds a SubLink: EXISTS, IN, ANY, ALL, ARRAY(...), or a query with one value.
Value bind_subquery(Binder& binder, const Node& node, Scope& scope);
/// Returns `value = ANY (array)`.
Value is_element_of(Binder& binder, const Value& value, const Value& array);
/// Binds `x op ANY (array)` or ALL.
Value bind_any_of_array(Binder& binder, const Node& node, Scope& scope);
/// Binds an A_Expr that compares a row with the only row of a subquery.
Value bind_row_comparison(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
