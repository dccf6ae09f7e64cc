// A query that only calls rtreecheck() or one function of the program, as SELECT CreateSpatialIndex('roads', 'geom').
//
// The outer connection runs it. So the session is free, and the function can run any statement, as in SQLite.
#pragma once

#include "sql/parse/head.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// Its arguments are literals and parameters.
bool is_lone_call(const Connection& connection, const sql::ParsedStatement& statement);
sql::SqlResult<sql::StatementResult> run_lone_call(const Statement& statement, Answer& answer);

}  // namespace ddb::sqlite
