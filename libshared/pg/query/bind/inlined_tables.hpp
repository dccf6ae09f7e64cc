// Puts the query of a function in SQL in the place of its call in FROM, as PostgreSQL does. Conditions, orders and LIMIT then reach its tables.
//
//   FROM posts_of(7) p      FROM (SELECT id, title FROM (SELECT * FROM post WHERE author_id = 7)) p
//
// The tables are read with the rights and policies of the caller, which is why a function with SECURITY DEFINER stays a call.
#pragma once

#include <optional>

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// `call`: an Op::user_call. `columns`: those that it gives in FROM. nullopt: it has to be called.
std::optional<Select> inlined_table(Binder& binder, const Value& call, std::span<const Column> columns);

}  // namespace ddb::pg::queries
