// PRAGMA user_version and application_id. The session sets them at once, but a program expects them to be a part of its transaction.
#pragma once

#include <map>
#include <string>

#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/savepoints.hpp"
#include "sqlite/answer.hpp"

namespace ddb::sqlite {

class Connection;

/// Keeps the values that an open transaction has assigned, and stores them after its commit.
class Numbers {
 public:
  static bool has(const sql::PragmaHead& pragma) { return pragma.name == "user_version" || pragma.name == "application_id"; }
  sql::SqlResult<sql::StatementResult> run(Connection& connection, const sql::ParsedStatement& pragma, Answer& answer);
  /// After each statement of the program; `kind`: empty if it has failed.
  sql::SqlResult<void> follow(Connection& connection, std::string_view sql, sql::StatementKind kind);

 private:
  using Values = std::map<std::string, int32_t>;
  Values assigned_;
  sql::Savepoints<Values> at_savepoints_;
};

}  // namespace ddb::sqlite
