// FROM: its items, their aliases, and joins.
#pragma once

#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Adds the sources to the scope.
std::vector<From> bind_from(Binder& binder, const Node& list, Scope& scope);
/// Does the same for one item.
From bind_source(Binder& binder, const Node& item, Scope& scope);
/// Adds a source under the names that the alias gives. 42712 if the scope has that name.
void add_source(Binder& binder, Source source, const Node& alias, Scope& scope);

}  // namespace ddb::pg::queries
