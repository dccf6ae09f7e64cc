// An empty SQLite database with the adopted schema. It answers questions about a statement that the session cannot.
#pragma once

#include <sqlite3.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

/// Where a column of a query comes from; empty: an expression.
struct Origin {
  std::string database;
  std::string table;
  std::string column;
};

/// The program's, see sqlite3_set_authorizer().
struct Authorizer {
  int (*authorize)(void*, int, const char*, const char*, const char*, const char*) = nullptr;
  void* app = nullptr;
};

/// What an authorizer has said of a statement.
struct Verdict {
  std::optional<Trouble> denied{};
  bool ignored = false;  // the statement is to do nothing
  bool whole = true;     // false: SQLite could not prepare the statement, so the authorizer has not heard all of it
};

class Mirror {
 public:
  Mirror() = default;
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  /// `inner`: the session's connection, which has the temporary objects and the functions.
  void fit(const std::shared_ptr<const sql::Schema>& schema, sqlite3* inner);
  /// Those of `inner` have changed.
  void forget() { schema_.reset(); }

  /// The authorizer hears of their checks and actions.
  void keep_foreign_keys(bool on) const { ::sqlite3_db_config(db_, SQLITE_DBCONFIG_ENABLE_FKEY, on ? 1 : 0, nullptr); }

  std::vector<Origin> origins(const std::string& sql) const;
  Verdict authorize(const std::string& sql, const Authorizer& authorizer) const;
  /// The statement is too large for a limit that the program has set; by the limits' numbers.
  std::optional<Trouble> beyond(const std::string& sql, const std::map<int, int>& limits) const;
  sqlite3* db() const { return db_; }

 private:
  void copy_functions(sqlite3* inner);

  std::shared_ptr<const sql::Schema> schema_;
  sqlite3* db_ = nullptr;
};

}  // namespace ddb::sqlite
