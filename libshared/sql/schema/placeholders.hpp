// Schema changes in a shadow that has placeholders for the definitions of a newer SQLite (SV3 of row/sqlite_versions.hpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// To rename or drop a column, or to rename a table, SQLite compiles all views and triggers, and a placeholder fails that.
/// Drops the placeholders that do not depend on `table`, and what depends on them. Returns the statements that create them again.
Result<std::vector<std::string>> drop_unrelated_placeholders(sqlite3* shadow, const Schema& schema, std::string_view table);

/// `table` was read back from the shadow: replaces its placeholders by the definitions of `before`.
/// failed: the statement has changed more than its set of indexes.
Result<void> restore_definitions(Table& table, const Table& before);

}  // namespace ddb::sql
