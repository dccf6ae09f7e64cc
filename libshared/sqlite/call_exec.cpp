// sqlite3_exec(). SQLite's own frees its statements without sqlite3_finalize(), so the library would never learn that they are gone.
#include <vector>

#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite::call {

namespace {

/// SQLITE_DONE, an error, or SQLITE_ROW if the callback wants no more.
int give_rows(sqlite3_stmt* stmt, sqlite3_callback callback, void* app) {
  std::vector<char*> texts;
  int code = SQLITE_OK;
  while ((code = call::sqlite3_step(stmt)) == SQLITE_ROW) {
    if (callback == nullptr) continue;
    const int count = call::sqlite3_column_count(stmt);
    texts.clear();
    for (int i = 0; i < count; ++i) texts.push_back(const_cast<char*>(call::sqlite3_column_name(stmt, i)));
    for (int i = 0; i < count; ++i)
      texts.push_back(const_cast<char*>(reinterpret_cast<const char*>(::sqlite3_column_text(stmt, i))));
    texts.push_back(nullptr);
    if (callback(app, count, texts.data() + count, texts.data()) != 0) break;
  }
  return code;
}

}  // namespace

int sqlite3_exec(sqlite3* db, const char* sql, sqlite3_callback callback, void* app, char** error) {
  const bool is_ours = Connection::find_any(db) != nullptr || (db != nullptr && !ReentrancyGuard::now && may_attach(sql));
  if (!is_ours || sql == nullptr || *sql == '\0') return own.sqlite3_exec(db, sql, callback, app, error);
  const Guard guard{db};
  int code = SQLITE_OK;
  while (code == SQLITE_OK && *sql != '\0') {
    sqlite3_stmt* stmt = nullptr;
    code = call::sqlite3_prepare_v2(db, sql, -1, &stmt, &sql);
    if (stmt == nullptr) continue;
    const bool aborted = give_rows(stmt, callback, app) == SQLITE_ROW;
    code = call::sqlite3_finalize(stmt);
    if (aborted && Connection::find_any(db) == nullptr) add_raise(db);
    if (aborted) code = set_error(db, {SQLITE_ABORT, "query aborted"});
  }
  if (error != nullptr) *error = code == SQLITE_OK ? nullptr : ::sqlite3_mprintf("%s", ::sqlite3_errmsg(db));
  return code;
}

}  // namespace ddb::sqlite::call
