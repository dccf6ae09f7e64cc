// The statements that a program has prepared on one connection.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "sql/session.hpp"
#include "sqlite/answer.hpp"
#include "sqlite/mirror.hpp"
#include "sqlite/pointers.hpp"

namespace ddb::sqlite {

class Connection;

/// What a program has prepared. SQLite has a SELECT in its place, of the same parameters and columns (prepare.cpp).
struct Statement {
  Connection& connection;
  int64_t number = 0;  // by which the SELECT finds it
  std::string sql;
  std::string shown;  // as the program has written it
  sql::Session::Description about;
  std::vector<sql::Parameter> arguments{};  // of the run that begins
  /// What the library does itself, in place of the session; empty: the session runs `sql`.
  std::function<sql::SqlResult<sql::StatementResult>(const Statement&, Answer&)> instead{};
  unsigned flags = 0;                            // that it was prepared with
  unsigned authorizer = 0;                       // Hooks::authorizers when it was judged
  bool ignored = false;                          // the authorizer wants it to do nothing
  bool writes = false;                           // it may change the database
  size_t width = 0;                              // columns that the SELECT has
  std::optional<std::vector<Origin>> origins{};  // of its columns, once somebody has asked
  std::deque<std::u16string> wide{};             // texts that the program has been given
  BoundPointers pointers{};
  bool is_recursive = false;   // as may_be_endless() says of its own text
  bool calls_program = false;  // a query: as OpenQueries::may_call_program() said when it was prepared
};

/// Thread-safe. It owns its statements.
class StatementTable {
 public:
  /// A program's statement of any connection, by SQLite's; nullptr: it is SQLite's alone.
  static Statement* find(sqlite3_stmt* stmt);
  /// Around fork().
  static void hold_handles();
  static void release_handles();

  Statement* find(int64_t number) const;
  /// The statement's number is from next_number().
  void add(sqlite3_stmt* stmt, std::unique_ptr<Statement> statement);
  /// The caller lets it go, once SQLite knows nothing of the statement any more.
  std::unique_ptr<Statement> remove(sqlite3_stmt* stmt);
  /// Under SQLite's mutex of the connection.
  int64_t next_number() { return ++last_number_; }

 private:
  int64_t last_number_ = 0;
  mutable std::mutex mutex_;  // of statements_
  std::unordered_map<int64_t, std::unique_ptr<Statement>> statements_;
};

}  // namespace ddb::sqlite
