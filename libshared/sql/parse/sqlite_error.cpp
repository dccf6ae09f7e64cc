#include "sql/parse/sqlite_error.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

namespace {

/// The last error of each connection's callbacks. Before SQLite 3.44 a connection cannot hold it, and neither can a thread:
/// the progress handler may switch fibers before the failed step returns.
class PendingErrors {
 public:
  /// Never destroyed: programs use the drop-in library while they exit.
  static PendingErrors& all() {
    static auto* const errors = new PendingErrors;
    return *errors;
  }

  void put(sqlite3* db, Error error) {
    error.state = sqlstate(error);
    if (std::exchange(error.code, Code::failed) != Code::failed) error.detail.clear();  // a key, which clients must not see
    const std::lock_guard lock{mutex_};
    std::erase_if(entries_, [db](const Entry& entry) { return entry.db == db; });
    if (entries_.size() == entries_max) entries_.erase(entries_.begin());
    entries_.push_back({db, std::move(error)});
  }

  std::optional<Error> take(sqlite3* db) {
    const std::lock_guard lock{mutex_};
    const auto found = std::ranges::find(entries_, db, &Entry::db);
    if (found == entries_.end()) return std::nullopt;
    Error error = std::move(found->error);
    entries_.erase(found);
    return error;
  }

 private:
  struct Entry {
    sqlite3* db;
    Error error;
  };
  static constexpr size_t entries_max = 1024;  // some callers never ask why a step has failed

  std::mutex mutex_;
  std::vector<Entry> entries_;  // oldest first
};

}  // namespace

void set_error(sqlite3_context* context, Error error) {
  sqlite3_result_error(context, error.message.c_str(), -1);
  PendingErrors::all().put(sqlite3_context_db_handle(context), std::move(error));
}

int set_error(sqlite3* db, sqlite3_vtab& table, Error error) {
  sqlite3_free(std::exchange(table.zErrMsg, sqlite3_mprintf("%s", error.message.c_str())));
  PendingErrors::all().put(db, std::move(error));
  return SQLITE_ERROR;
}

Error sqlite_error(sqlite3* db) {
  return read_sqlite_message(sqlite3_extended_errcode(db), sqlite3_errmsg(db), PendingErrors::all().take(db));
}

}  // namespace ddb::sql
