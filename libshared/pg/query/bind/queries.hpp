// SELECT, VALUES and set operations.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds all of a SelectStmt but its WITH. Other modules reach it through Binder::query().
Select bind_query(Binder& binder, const Node& node, Scope* outer);
/// Joins two queries by UNION, INTERSECT or EXCEPT, and gives their columns common types. `right` becomes the last term.
Select combine(Binder& binder, const Node& operation, Select left, Select right);

}  // namespace ddb::pg::queries
