// Calls of the functions behind operators: jsonb_exists(a, b) is a ? b.
#pragma once

#include <optional>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// nullopt: the FuncCall names another function.
std::optional<Value> bind_operator_call(Binder& binder, const Node& call, Scope& scope);

}  // namespace ddb::pg::queries
