// A SQLite database in an unnamed temporary file, for intermediate data that may not fit in memory.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/row/query.hpp"

namespace ddb::shell {

/// It begins a transaction, which nobody has to commit. Errors: failed, in SQLite's words.
class Spool {
 public:
  static Result<std::unique_ptr<Spool>> open();
  ~Spool();
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;

  sqlite3* get() const { return db_; }
  /// One statement.
  Result<void> run(std::string_view sql) const;

 private:
  explicit Spool(sqlite3* db) : db_{db} {}
  sqlite3* db_;
};

/// Calls `take` with the values of each row of a query. Errors: failed, and those of `take`.
Result<void> each_row_of(sqlite3* db, const std::string& query,
                         const std::function<Result<void>(std::span<const sql::ValueView>)>& take);

}  // namespace ddb::shell
