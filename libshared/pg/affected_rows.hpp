// pg_affects(key...), which fails when an INSERT ... ON CONFLICT DO UPDATE comes to a row for the second time (define/checked_change.hpp).
#pragma once

#include <set>
#include <string>

#include "base/result.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe.
class AffectedRows {
 public:
  /// It must outlive the connection.
  Result<void> add_to(sqlite3* db);
  void begin(sql::TriggerPass pass);

 private:
  struct Function;
  std::set<std::string> keys_;
  bool looks_ = false;  // the statement only finds out which rows it needs, and will run again
};

}  // namespace ddb::pg
