// SQLite's dialect within definitions.
//
// Stored::loosely binds operators, functions and casts to SQLite's own, and leaves unknown names such as rowid to it. A definition has that meaning
// only if PostgreSQL would refuse it, because it is in SQLite's dialect or depends on the time zone in an index or a generated column.
#pragma once

#include <optional>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// For a stored expression. nullopt: the node means what it does in a query.
std::optional<Value> bind_loose(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
