// What a RETURN or BEGIN ATOMIC body names. A dump has to create that before the function.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

/// Returns the stored names of relations, types and routines. nullopt: the routine has another kind of body, or one that names
/// what is gone or cannot come first, which PostgreSQL would accept only in quotes.
std::optional<std::set<std::string>> objects_in_bound_body(const sql::SchemaObject& routine, const sql::Schema& schema);

}  // namespace ddb::pg::depend
