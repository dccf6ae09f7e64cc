// Expressions by the types of their nodes. Other modules reach it through Binder::expression().
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

Value bind_expression(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
