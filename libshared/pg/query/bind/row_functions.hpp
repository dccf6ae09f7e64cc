// Functions in FROM, and those that return rows in a select list.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/bind/user_calls.hpp"

namespace ddb::pg::queries {

/// Binds the call of a built-in function that returns rows, in a select list.
Value bind_row_call(Binder& binder, const Node& node, Scope& scope);
/// Does the same for a user's function.
Value bind_row_call(Binder& binder, const Node& node, Scope& scope, const UserCall& call);
/// Binds a RangeFunction, and fills `source`.
From bind_function_source(Binder& binder, const Node& node, Scope& scope, Source& source);

}  // namespace ddb::pg::queries
