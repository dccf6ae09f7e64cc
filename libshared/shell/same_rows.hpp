// Compares the rows of a ddb table with those of a table in a SQLite file.
#pragma once

#include "shell/sqlite_file.hpp"
#include "sql/parse/schema.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

/// Of a table that both define alike: rowids, types and values, in any order. Reads both once, in constant memory.
/// Stored values of generated columns count, too.
Result<bool> has_same_rows(sql::Session& session, const SqliteFile& file, const sql::Table& table);

/// The same after a copy, either way, which computes generated columns anew. refused: names the column whose values have changed.
Result<void> check_same_rows(sql::Session& session, const SqliteFile& file, const sql::Table& table);

bool has_stored_columns(const sql::Table& table);

}  // namespace ddb::shell
