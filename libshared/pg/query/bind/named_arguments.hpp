// The names and defaults of the arguments of built-in functions: make_interval(days => 3).
#pragma once

#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Binds the arguments of a FuncCall, in the function's own order and with the defaults of those that it skips.
/// 42883: a name is unknown or a value is missing; 42601: one without a name follows one with a name.
std::vector<Value> bind_in_order(Binder& binder, const Node& call, Scope& scope);

}  // namespace ddb::pg::queries
