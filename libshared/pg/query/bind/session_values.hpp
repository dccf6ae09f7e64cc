// Keywords that stand for a value of the session, such as current_user and localtime. SQLite reserves few of them, so a column of
// such a name takes the keyword's place, except in a policy, and where an operator such as = compares the two.
#pragma once

#include <optional>

#include "pg/parse/tree.hpp"
#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Of an SQLValueFunction.
Value bind_session_value(Binder& binder, const Node& node, Scope& scope);
/// Of an A_Expr such as "user" = user, which would compare a column with itself if that took the keyword's place. nullopt: it is another.
std::optional<Value> bind_keyword_beside_namesake(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
