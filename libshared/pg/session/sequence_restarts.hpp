// TRUNCATE ... RESTART IDENTITY and ALTER SEQUENCE ... RESTART. A sequence is no part of any transaction, so a rollback has to set it again, or
// it would give the numbers of the rows that have come back.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/session/sql_connection.hpp"
#include "sql/parse/savepoints.hpp"

namespace ddb::pg {

/// Of one transaction at a time. Not thread-safe; calls may suspend the caller.
class SequenceRestarts {
 public:
  explicit SequenceRestarts(SqlConnection& connection) : connection_{connection} {}

  /// Before the restart. `sequence`: as nextval() takes it.
  SqlResult<void> note(const std::string& sequence);
  void savepoint(std::string_view name) { savepoints_.set(name, undo_.size()); }
  void release(std::string_view name) { savepoints_.release(name); }
  /// Both after the session has done so.
  void roll_back_to(std::string_view name);
  void end_transaction(bool committed);

 private:
  void undo_to(size_t kept);

  SqlConnection& connection_;
  std::vector<std::string> undo_;  // statements, the last one first
  sql::Savepoints<size_t> savepoints_;
};

}  // namespace ddb::pg
