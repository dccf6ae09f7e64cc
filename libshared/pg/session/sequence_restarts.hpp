// TRUNCATE ... RESTART IDENTITY and ALTER SEQUENCE ... RESTART. A sequence is no part of any transaction, so a rollback has to set it again, or
// it would give the numbers of the rows that have come back.
#pragma once

#include <string>
#include <vector>

#include "pg/session/sql_connection.hpp"

namespace ddb::pg {

/// Of one transaction at a time. Not thread-safe; calls may suspend the caller.
class SequenceRestarts {
 public:
  explicit SequenceRestarts(SqlConnection& connection) : connection_{connection} {}

  /// Before the restart. `sequence`: as nextval() takes it.
  SqlResult<void> note(const std::string& sequence);
  size_t mark() const { return undo_.size(); }
  /// Undoes the restarts since mark() returned `kept`. Call it, and end_transaction(), after the session has rolled back.
  void undo_to(size_t kept);
  void end_transaction(bool committed);

 private:
  SqlConnection& connection_;
  std::vector<std::string> undo_;  // statements, the last one first
};

}  // namespace ddb::pg
