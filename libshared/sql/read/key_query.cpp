#include "sql/read/key_query.hpp"

#include <sqlite3.h>

namespace ddb::sql {

KeyQueries::List KeyQueries::of_running(sqlite3* db) {
  List all;
  for (sqlite3_stmt* statement = nullptr; derive_ && (statement = sqlite3_next_stmt(db, statement)) != nullptr;) {
    if (sqlite3_stmt_busy(statement) == 0) continue;
    const auto [at, is_new] = derived_.try_emplace(statement);
    if (is_new) at->second = derive_(statement);
    all.insert(all.end(), at->second.begin(), at->second.end());
  }
  return all;
}

}  // namespace ddb::sql
