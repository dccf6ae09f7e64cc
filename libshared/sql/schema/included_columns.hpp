// Keeps the INCLUDE lists of indexes up to date, which SQLite does not see.
#pragma once

#include <string_view>

#include "base/result.hpp"

struct sqlite3;

namespace ddb::sql {

/// Call it after SQLite has run ALTER TABLE ... RENAME COLUMN or DROP COLUMN. Other statements change nothing.
Result<void> rename_included_columns(sqlite3* db, std::string_view ddl);

}  // namespace ddb::sql
