// Declared types for the results of queries.
#pragma once

#include <span>
#include <string>

#include "pg/query/tree/type_rules.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

/// Of a new column that stores such a result. It is in SQLite's words, in which "integer" has 64 bits.
std::string result_declaration(const Kind& kind, const sql::Schema& schema);

/// Returns a table without an id whose columns read as those of a view do. The triggers and rules of the view get such rows.
sql::Table view_as_table(const sql::Schema& schema, const std::string& name, std::span<const NamedKind> columns);

}  // namespace ddb::pg::queries
