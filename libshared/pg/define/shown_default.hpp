// Reads a stored DEFAULT back into PostgreSQL's dialect.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// A column's DEFAULT as PostgreSQL words it; empty: none.
std::string default_text(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);

}  // namespace ddb::pg
