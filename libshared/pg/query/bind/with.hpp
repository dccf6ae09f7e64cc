// WITH: the names and types of its parts, and recursion.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Appends the parts of the clause, which may be absent, to Binder::commons.
void bind_with(Binder& binder, const Node& clause, Scope* outer);

}  // namespace ddb::pg::queries
