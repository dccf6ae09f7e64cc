// What a change knows of the rows that it has come to so far. SQLite may run it as many statements.
//
// pg_affects(key...) fails when ON CONFLICT DO UPDATE comes to one for the second time (define/checked_change.hpp). pg_inserts(key...) notes one
// and is true, and pg_inserted(key...) asks for it (query/rewrite/returning.cpp). pg_keep(result, key, number, value, number, value...) keeps values of a
// row for RETURNING, and pg_kept(key, number[, the result if there is none]) returns one.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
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
  struct Known {
    std::set<std::string> keys;
    std::map<std::pair<std::string, int64_t>, codec::Value> kept;

    bool empty() const { return keys.empty() && kept.empty(); }
  };
  Known now_;
  std::vector<std::unique_ptr<Known>> of_callers_;  // of the statements that this one is nested in
  bool is_dry_pass_ = false;                        // the statement only finds out which rows it needs, and will run again
};

}  // namespace ddb::pg
