// Windows and their frames.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds a WindowDef, with what it takes from named windows. 42704, 42P20.
Window bind_window(Binder& binder, const Node& definition, Scope& scope);

}  // namespace ddb::pg::queries
