// Statements that create, use, rename or drop a virtual table of the adopted database, other than of FTS5. SQLite's own connection runs
// them, where the module is (modules.hpp); the session keeps the stand-in (sql::ModuleTable).
#pragma once

#include <optional>

#include "sql/parse/head.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

bool is_about_module_table(Connection& connection, const sql::ParsedStatement& statement);

/// Says what such a statement returns, and how it is run. A result: why it cannot be.
std::optional<Trouble> describe_for_module(Statement& statement, const sql::ParsedStatement& parsed);

}  // namespace ddb::sqlite
