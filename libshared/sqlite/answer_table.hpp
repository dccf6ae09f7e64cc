// The virtual table behind the SELECT that represents a program's statement. Scanning it runs the statement.
//
//   SELECT c0 AS "id", c1 AS "name" FROM ddb WHERE statement = 7 AND arguments = ddb_arguments(7, 0, ?1)
#pragma once

#include <memory>
#include <string>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// SQLite owns the connection from now on, and lets it go with its own. Returns SQLite's code.
int add_answer_table(sqlite3* outer, std::unique_ptr<Connection> connection);

/// The SELECT that runs the statement.
std::string select_for(const Statement& statement);

/// Columns of a program's query that it may get beyond those that it had when it was prepared: SELECT * after ALTER TABLE.
constexpr size_t spare_columns = 8;
/// SQLite allows a table 2000 columns, and this one needs two for itself.
constexpr size_t width_max = 1998;

}  // namespace ddb::sqlite
