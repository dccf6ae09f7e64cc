// Changes of sqlite_schema under PRAGMA writable_schema, and ALTER TABLE under PRAGMA legacy_alter_table.
//
// An edit runs on a copy of the rows of sqlite_schema. Each row that differs afterwards becomes definitions, and all of them run as one statement.
#pragma once

#include "sql/parse/head.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// An INSERT, UPDATE or DELETE of the main database's sqlite_schema.
bool edits_schema(const sql::ParsedStatement& statement);
/// Whether the program has set SQLITE_DBCONFIG_DEFENSIVE.
bool is_defensive(const Connection& connection);
/// Whether the program has set PRAGMA writable_schema.
bool may_edit_schema(const Connection& connection);

/// Errors: refused if the rows of a table could not stay as they are; nothing has changed then.
sql::SqlResult<sql::StatementResult> run_schema_edit(const Statement& statement, Answer& answer);
sql::SqlResult<sql::StatementResult> run_alter_table(const Statement& statement, Answer& answer);

}  // namespace ddb::sqlite
