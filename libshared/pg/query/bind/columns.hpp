// References to columns and to whole rows.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds a ColumnRef. As in SQLite, it may also name a hidden column, or a result in WHERE and HAVING. 42703, 42P01.
Value bind_column(Binder& binder, const Node& node, Scope& scope);
/// Binds c(t), which means t.c. nullopt: the FuncCall is another call.
std::optional<Value> bind_field_as_call(Binder& binder, const Node& call, Scope& scope);

}  // namespace ddb::pg::queries
