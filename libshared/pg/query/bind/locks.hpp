// FOR UPDATE and its weaker forms, and the relations that they apply to.
#pragma once

#include "pg/parse/tree.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// Fills Select::locks from a SelectStmt, and marks the relations of Select::from.
void bind_locks(const Node& node, Select& select, const Scope& scope);
/// The same for VALUES or a set operation, which locks whatever it reads. 0A000 for SKIP LOCKED and NOWAIT.
void bind_locks_of_combination(const Node& node, Select& select);

}  // namespace ddb::pg::queries
