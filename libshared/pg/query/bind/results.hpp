// The results of a query. A UNION or an INSERT learns only afterwards which types they must have.
#pragma once

#include <functional>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds a select list or a RETURNING, and expands its stars.
std::vector<Target> bind_targets(Binder& binder, const Node& list, Scope& scope);
/// Makes texts of the results that have no type yet.
void resolve_results(Binder& binder, Select& select);
/// Returns a plain SELECT of all results of this query.
Select wrapped(Binder& binder, Select select, std::string_view alias = "pg_rows");
/// Replaces each result by what one call of `change` makes of it and its place. The query keeps its rows and their order.
void edit(Binder& binder, Select& select, const std::function<Value(Value, size_t)>& change);

}  // namespace ddb::pg::queries
