// What a connection says of itself, and how long it waits for others.
#include <unistd.h>

#include <algorithm>

#include "sql/bind/sources.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite::call {

namespace {

/// As in a file, a statement that has been stepped and has not ended is a transaction, if it uses a table.
int state_of_open_statements(sqlite3* db) {
  int state = SQLITE_TXN_NONE;
  for (sqlite3_stmt* stmt = nullptr; (stmt = own.sqlite3_next_stmt(db, stmt)) != nullptr;) {
    const Statement* const statement = ::sqlite3_stmt_busy(stmt) != 0 ? Connection::find(stmt) : nullptr;
    if (statement == nullptr) continue;
    if (statement->writes) return SQLITE_TXN_WRITE;
    if (!sql::sources_of(sql::parse_statement(statement->sql)).empty()) state = SQLITE_TXN_READ;
  }
  return state;
}

}  // namespace

int sqlite3_changes(sqlite3* db) {
  return Connection::find_any(db) != nullptr ? static_cast<int>(call::sqlite3_changes64(db)) : own.sqlite3_changes(db);
}

sqlite3_int64 sqlite3_changes64(sqlite3* db) {
  const auto* const connection = Connection::find_any(db);
  if (connection == nullptr) return own.sqlite3_changes64(db);
  return connection->local ? connection->local->changes() : connection->counts.changes();
}

int sqlite3_total_changes(sqlite3* db) {
  return Connection::find_any(db) != nullptr ? static_cast<int>(call::sqlite3_total_changes64(db))
                                             : own.sqlite3_total_changes(db);
}

sqlite3_int64 sqlite3_total_changes64(sqlite3* db) {
  const auto* const connection = Connection::find_any(db);
  if (connection == nullptr) return own.sqlite3_total_changes64(db);
  return connection->counts.total_changes() + (connection->local ? own.sqlite3_total_changes64(db) : 0);
}

sqlite3_int64 sqlite3_last_insert_rowid(sqlite3* db) {
  const auto* const connection = Connection::find(db);
  return connection != nullptr ? connection->counts.last_insert_rowid() : own.sqlite3_last_insert_rowid(db);
}
void sqlite3_set_last_insert_rowid(sqlite3* db, sqlite3_int64 rowid) {
  if (auto* const connection = Connection::find(db); connection != nullptr) connection->counts.set_last_insert_rowid(rowid);
  else own.sqlite3_set_last_insert_rowid(db, rowid);
}

int sqlite3_get_autocommit(sqlite3* db) {
  const auto* const connection = Connection::find(db);
  return connection != nullptr ? static_cast<int>(!connection->in_transaction()) : own.sqlite3_get_autocommit(db);
}
int sqlite3_txn_state(sqlite3* db, const char* schema) {
  resolve_attachment(db, schema);
  const auto* const connection = Connection::find_any(db);
  if (connection == nullptr || !is_main(schema)) return own.sqlite3_txn_state(db, schema);
  const Guard guard{db};
  int state = connection->local ? own.sqlite3_txn_state(db, schema)
                                : std::max(connection->transaction_state(), state_of_open_statements(db));
  for (int i = 2; const char* const name = schema == nullptr ? sqlite3_db_name(db, i) : nullptr; ++i)  // after main and temp
    state = std::max(state, call::sqlite3_txn_state(db, name));
  return state;
}

/// The outer connection's database is in memory, and would not know the operations that programs expect of any file.
int sqlite3_file_control(sqlite3* db, const char* schema, int operation, void* argument) {
  resolve_attachment(db, schema);
  auto* const connection = Connection::find(db);
  if (connection == nullptr || !is_main(schema)) return own.sqlite3_file_control(db, schema, operation, argument);
  switch (operation) {
    case SQLITE_FCNTL_DATA_VERSION: {
      const auto version = connection->data_version();
      if (version) *static_cast<unsigned*>(argument) = static_cast<unsigned>(*version) + connection->own_commits();
      return version ? SQLITE_OK : SQLITE_IOERR;
    }
    case SQLITE_FCNTL_HAS_MOVED:
      *static_cast<int*>(argument) = ::access(connection->file_name(), F_OK) != 0 ? 1 : 0;
      return SQLITE_OK;
    case SQLITE_FCNTL_PERSIST_WAL: *static_cast<int*>(argument) = std::max(*static_cast<int*>(argument), 0); return SQLITE_OK;
    case SQLITE_FCNTL_CHUNK_SIZE:
    case SQLITE_FCNTL_SIZE_HINT: return SQLITE_OK;
    default: return own.sqlite3_file_control(db, schema, operation, argument);
  }
}

void sqlite3_interrupt(sqlite3* db) {
  if (auto* const connection = Connection::find_any(db); connection != nullptr) connection->interrupt();
  else own.sqlite3_interrupt(db);
}

int sqlite3_busy_timeout(sqlite3* db, int ms) {
  if (auto* const connection = Connection::find(db); connection != nullptr) {
    const Guard guard{db};
    connection->settings.patience = {.timeout_ms = std::max(ms, 0)};
  }
  const ReentrancyGuard inside;  // SQLite sets a busy handler of its own
  return own.sqlite3_busy_timeout(db, ms);
}
int sqlite3_busy_handler(sqlite3* db, int (*handler)(void*, int), void* app) {
  if (auto* const connection = Connection::find(db); connection != nullptr) {
    const Guard guard{db};
    connection->settings.patience = {.handler = handler, .app = app};
  }
  return own.sqlite3_busy_handler(db, handler, app);
}

const char* sqlite3_db_filename(sqlite3* db, const char* schema) {
  resolve_attachment(db, schema);
  const auto* const connection = Connection::find(db);
  return connection != nullptr && is_main(schema) ? connection->file_name() : own.sqlite3_db_filename(db, schema);
}
int sqlite3_db_readonly(sqlite3* db, const char* schema) {
  resolve_attachment(db, schema);
  const auto* const connection = Connection::find(db);
  return connection != nullptr && is_main(schema) ? static_cast<int>(connection->settings.read_only)
                                                  : own.sqlite3_db_readonly(db, schema);
}

int sqlite3_table_column_metadata(sqlite3* db, const char* schema, const char* table, const char* column, const char** type,
                                  const char** collation, int* not_null, int* primary_key, int* autoincrement) {
  resolve_attachment(db, schema);
  auto* const connection = Connection::find(db);
  if (connection == nullptr || is_attached(schema)) {
    const ReentrancyGuard inside;
    return own.sqlite3_table_column_metadata(db, schema, table, column, type, collation, not_null, primary_key, autoincrement);
  }
  sqlite3* const mirror = connection->fitted_mirror().db();
  const int code =
      own.sqlite3_table_column_metadata(mirror, schema, table, column, type, collation, not_null, primary_key, autoincrement);
  return code == SQLITE_OK ? code : set_error(db, {code, sqlite3_errmsg(mirror)});
}

/// The outer connection has the program's values and attached databases. Other limits would be in the way of the SELECTs that stand for
/// statements: the mirror applies them when a statement is prepared, and the session when it runs.
int sqlite3_limit(sqlite3* db, int id, int value) {
  auto* const connection = Connection::find(db);
  const bool of_outer = id == SQLITE_LIMIT_VARIABLE_NUMBER || id == SQLITE_LIMIT_ATTACHED;
  if (connection == nullptr || of_outer || id < 0 || id > SQLITE_LIMIT_WORKER_THREADS) return own.sqlite3_limit(db, id, value);
  if (id == SQLITE_LIMIT_LENGTH) {
    constexpr int longest = 1'000'000'000;  // SQLite's default
    const Guard guard{db};
    const int before = own.sqlite3_limit(db, id, value);
    if (value >= longest) connection->settings.limits.erase(id);
    else if (value >= 0) connection->settings.limits[id] = own.sqlite3_limit(db, id, -1);
    return before;
  }
  const int most = own.sqlite3_limit(db, id, -1);
  const Guard guard{db};
  const auto set = connection->settings.limits.find(id);
  const int before = set == connection->settings.limits.end() ? most : set->second;
  if (value >= most) connection->settings.limits.erase(id);
  else if (value >= 0) connection->settings.limits[id] = value;
  return before;
}

}  // namespace ddb::sqlite::call
