// Reads a stored DEFAULT back into PostgreSQL's dialect.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// A column's DEFAULT as PostgreSQL words it; empty: none.
std::string default_text(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);

/// The stored name of the relation that the DEFAULT of a regclass column names; empty: none. A dump has to create that first.
std::string relation_in_default(const sql::Schema& schema, const sql::Column& column);

}  // namespace ddb::pg
