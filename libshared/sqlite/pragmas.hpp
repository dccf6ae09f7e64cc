// Emulates the PRAGMAs about the database file, which an adopted database does not have.
#pragma once

#include <string_view>

#include "sql/parse/head.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// SQLite's own connection runs it.
bool is_of_outer(const sql::PragmaHead& pragma);

/// A function asks about the schema while the session runs a statement, so the mirror answers.
bool is_for_mirror(const Connection& connection, const sql::PragmaHead& pragma);

/// Runs any other PRAGMA, here or in the session.
sql::SqlResult<sql::StatementResult> run_pragma(Connection& connection, std::string_view sql, Answer& answer);

/// Registers pragma_busy_timeout and its like in the session, for the PRAGMAs that it does not run itself.
void add_pragma_tables(Connection& connection);

/// VACUUM has nothing to compact, but some PRAGMAs take effect with it.
sql::SqlResult<sql::StatementResult> run_vacuum(const Statement& statement, Answer& answer);

/// It may return rows, and can be run an extra time to learn their columns.
bool returns_rows(const sql::PragmaHead& pragma);

}  // namespace ddb::sqlite
