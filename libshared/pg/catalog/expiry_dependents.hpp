// Counts what pg_dump defines after a table's rows, although the expiry of these rows depends on it (JB5).
#pragma once

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// The number of foreign keys that refer to the table, and of its triggers of PostgreSQL; with those of all tables that its deletions cascade to.
uint32_t count_expiry_dependents(const sql::Schema& schema, const sql::Table& table);

}  // namespace ddb::pg
