// sqlite_schema as a file would have it: with sqlite_sequence, and with the tables in which FTS5 keeps a full-text table, its *parts*.
//
// The cluster has no such parts. A statement that reads one has FTS5 build them in a temporary file, which is how .dump gets their rows.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "sql/parse/schema.hpp"
#include "sqlite/shown_tables.hpp"

struct sqlite3;

namespace ddb::sqlite {

/// Replaces the sqlite_schema of a session's connection. `present` gives the schema of the running statement.
void list_schema(sqlite3* inner, std::function<std::shared_ptr<const sql::Schema>()> present);

/// A part of the full-text table `owner`, for the outer connection. Errors: failed, if this SQLite is too old for the table.
Result<ShownTables::Table> shown_part(Connection& connection, const sql::Table& owner, const std::string& part);

}  // namespace ddb::sqlite
