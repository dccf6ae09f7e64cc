// The CREATE VIEW that a session gives to SQLite for a stored view.
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/tree/statement_writer.hpp"

struct sqlite3;

namespace ddb::sql {

/// It has what read tables need in any statement, and the remedies for SQLite's bugs. What a view reads without indexes depends on
/// whether there are any, so the text holds for this schema alone.
StatementPtr view_definition(const View& view, const Schema& schema, sqlite3* db);

}  // namespace ddb::sql
