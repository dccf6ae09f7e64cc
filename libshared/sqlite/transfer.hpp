// Copies rows into the cluster from a query that SQLite runs, because it reads attached databases.
#pragma once

#include <span>
#include <string>

#include "sql/parse/answer.hpp"

namespace ddb::sqlite {

class Connection;

/// INSERT ... SELECT or CREATE TABLE ... AS, taken apart.
struct Transfer {
  std::string query;         // parameters by number
  std::string insert;        // up to VALUES
  std::string create;        // up to the columns; empty: the table is there
  std::string attachment{};  // the adopted attachment that has the table; empty: the main database
};

/// All rows, or none.
sql::SqlResult<sql::StatementResult> run_transfer(Connection& connection, const Transfer& transfer,
                                                  std::span<const sql::Parameter> arguments);

}  // namespace ddb::sqlite
