// What a program wants to be asked, or told, about its statements.
#include <utility>

#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite::call {

namespace {

/// SQLite traces the SELECTs that stand for statements, and those of the library itself, which no program is to see.
int trace_all(unsigned event, void* data, void* subject, void* detail) {
  const ReentrancyGuard outside{false};
  auto& connection = *static_cast<Connection*>(data);
  const Hooks& hooks = connection.hooks;
  auto* const stmt = static_cast<sqlite3_stmt*>(subject);
  const bool of_statement = event != SQLITE_TRACE_CLOSE;
  const Statement* const statement = of_statement ? Connection::find(stmt) : nullptr;
  if (of_statement && statement == nullptr && is_raise(stmt)) return 0;
  if (event == SQLITE_TRACE_STMT && statement != nullptr) detail = const_cast<char*>(statement->shown.c_str());
  if ((hooks.trace.mask & event) != 0) hooks.trace.trace(event, hooks.trace.app, subject, detail);
  const bool traces = event == SQLITE_TRACE_STMT && hooks.old_trace.trace != nullptr;
  const bool profiles = event == SQLITE_TRACE_PROFILE && hooks.profile.profile != nullptr;
  if (!traces && !profiles) return 0;
  if (profiles) {
    const auto nanoseconds = static_cast<sqlite3_uint64>(*static_cast<sqlite3_int64*>(detail));
    hooks.profile.profile(hooks.profile.app, call::sqlite3_sql(stmt), nanoseconds);
    return 0;
  }
  char* const text = call::sqlite3_expanded_sql(stmt);
  hooks.old_trace.trace(hooks.old_trace.app, text);
  ::sqlite3_free(text);
  return 0;
}

int trace_as_wanted(Connection& connection) {
  const Hooks& hooks = connection.hooks;
  const unsigned mask = hooks.trace.mask | (hooks.old_trace.trace != nullptr ? SQLITE_TRACE_STMT : 0U) |
                        (hooks.profile.profile != nullptr ? SQLITE_TRACE_PROFILE : 0U);
  return own.sqlite3_trace_v2(connection.outer(), mask, mask != 0 ? trace_all : nullptr, &connection);
}

}  // namespace

int sqlite3_trace_v2(sqlite3* db, unsigned mask, int (*trace)(unsigned, void*, void*, void*), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_trace_v2(db, mask, trace, app);
  const Guard guard{db};
  connection->hooks.trace = {trace != nullptr ? mask : 0, trace, app};
  return trace_as_wanted(*connection);
}
void* sqlite3_trace(sqlite3* db, void (*trace)(void*, const char*), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_trace(db, trace, app);
  const Guard guard{db};
  void* const before = std::exchange(connection->hooks.old_trace, {trace, app}).app;
  trace_as_wanted(*connection);
  return before;
}
void* sqlite3_profile(sqlite3* db, void (*profile)(void*, const char*, sqlite3_uint64), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_profile(db, profile, app);
  const Guard guard{db};
  void* const before = std::exchange(connection->hooks.profile, {profile, app}).app;
  trace_as_wanted(*connection);
  return before;
}

/// Asked when a statement is prepared, and about earlier statements when they run next, as in SQLite.
int sqlite3_set_authorizer(sqlite3* db, int (*authorize)(void*, int, const char*, const char*, const char*, const char*),
                           void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_set_authorizer(db, authorize, app);
  const Guard guard{db};
  connection->hooks.authorizer = {authorize, app};
  ++connection->hooks.authorizers;
  return SQLITE_OK;
}

/// Asked by SQLite as it reads rows, and every millisecond or so that the session computes.
void sqlite3_progress_handler(sqlite3* db, int steps, int (*progress)(void*), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_progress_handler(db, steps, progress, app);
  const Guard guard{db};
  connection->watch_progress(steps, progress, app);
}

void* sqlite3_commit_hook(sqlite3* db, int (*hook)(void*), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_commit_hook(db, hook, app);
  const Guard guard{db};
  return std::exchange(connection->hooks.commit, {hook, app}).app;
}
void* sqlite3_rollback_hook(sqlite3* db, void (*hook)(void*), void* app) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_rollback_hook(db, hook, app);
  const Guard guard{db};
  return std::exchange(connection->hooks.rollback, {hook, app}).app;
}

}  // namespace ddb::sqlite::call
