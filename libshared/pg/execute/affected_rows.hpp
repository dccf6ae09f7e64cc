// The keys of the rows that an INSERT has come to so far.
//
// pg_affects(key...) fails when ON CONFLICT DO UPDATE comes to one for the second time (define/checked_change.hpp). pg_inserts(key...) notes one
// and is true, and pg_inserted(key...) asks for it (query/returning.cpp).
#pragma once

#include <set>
#include <string>
#include <vector>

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
  std::vector<std::set<std::string>> of_callers_;  // of the statements that this one is nested in
  bool looks_ = false;                             // the statement only finds out which rows it needs, and will run again
};

}  // namespace ddb::pg
