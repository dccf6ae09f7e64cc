// The part of a schema that a definition depends on or changes. SQLite's work for a definition grows with the schema that it
// holds, so the shadow gives it only this part.
#pragma once

#include <optional>
#include <string_view>

#include "sql/parse/possible_names.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// A schema on which the CREATE, ALTER or DROP has the same effect and the same errors as on the whole. nullopt: it needs the
/// whole, or too much of it.
std::optional<Schema> part_for_definition(const Schema& schema, std::string_view ddl);

}  // namespace ddb::sql
