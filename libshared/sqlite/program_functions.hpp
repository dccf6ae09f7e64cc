// What a connection knows of the program's functions and modules that its session calls.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "sql/parse/sql_error.hpp"

namespace ddb::sqlite {

/// Under SQLite's mutex of the connection.
struct ProgramFunctions {
  std::set<std::string> names;  // in lower case
  int running = 0;
  /// A query of such a function has failed for a reason that is not its own, so the statement that called the function fails too.
  std::optional<sql::SqlError> failed_within;
  int error_code = 0;        // what a function has given to sqlite3_result_error_code() in the last statement
  bool is_dry_pass = false;  // the session runs a change only to learn which rows it needs
};

}  // namespace ddb::sqlite
