// The update and preupdate hooks, and what the latter may ask about its row.
#include <utility>

#include "sql/row/query.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/copy.hpp"

namespace ddb::sqlite::call {

namespace {

/// The row that a preupdate hook of this connection is being told of; nullptr: none, or one of an attached database, which SQLite reports.
Hooks::Reported* reported(sqlite3* db) {
  auto* const connection = Connection::find(db);
  return connection != nullptr && connection->hooks.reported.change != nullptr ? &connection->hooks.reported : nullptr;
}

/// Only a statement can make a sqlite3_value.
int give_value(Hooks::Reported& row, const std::vector<sql::Value>& values, int column, sqlite3_value** value) {
  if (values.empty()) return SQLITE_MISUSE;
  if (column < 0 || static_cast<size_t>(column) >= values.size()) return SQLITE_RANGE;
  const ReentrancyGuard inside;
  thread_local const OwnDatabase scratch = memory();
  const auto query = sql::Query::prepare(scratch.get(), "SELECT ?");
  if (!query) return SQLITE_NOMEM;
  query->bind(1, codec::to_view(values[static_cast<size_t>(column)]));
  *value = query->step() == SQLITE_ROW ? ::sqlite3_value_dup(::sqlite3_column_value(query->get(), 0)) : nullptr;
  if (*value == nullptr) return SQLITE_NOMEM;
  row.values.push_back(*value);
  return SQLITE_OK;
}

}  // namespace

/// SQLite itself reports the rows of attached databases.
void* sqlite3_update_hook(sqlite3* db, void (*hook)(void*, int, const char*, const char*, sqlite3_int64), void* app) {
  if (auto* const connection = Connection::find(db); connection != nullptr) {
    const Guard guard{db};
    connection->hooks.update = {hook, app};
  }
  return own.sqlite3_update_hook(db, hook, app);
}

void* sqlite3_preupdate_hook(sqlite3* db, PreupdateHook hook, void* app) {
  if (auto* const connection = Connection::find(db); connection != nullptr) {
    const Guard guard{db};
    connection->hooks.preupdate = {hook, app};
  }
  return own.sqlite3_preupdate_hook(db, hook, app);
}

int sqlite3_preupdate_old(sqlite3* db, int column, sqlite3_value** value) {
  auto* const row = reported(db);
  return row != nullptr ? give_value(*row, row->change->before, column, value) : own.sqlite3_preupdate_old(db, column, value);
}

int sqlite3_preupdate_new(sqlite3* db, int column, sqlite3_value** value) {
  auto* const row = reported(db);
  return row != nullptr ? give_value(*row, row->change->after, column, value) : own.sqlite3_preupdate_new(db, column, value);
}

int sqlite3_preupdate_count(sqlite3* db) {
  const auto* const row = reported(db);
  if (row == nullptr) return own.sqlite3_preupdate_count(db);
  return static_cast<int>((row->change->operation == SQLITE_INSERT ? row->change->after : row->change->before).size());
}

int sqlite3_preupdate_depth(sqlite3* db) {
  const auto* const row = reported(db);
  return row != nullptr ? row->change->depth : own.sqlite3_preupdate_depth(db);
}

}  // namespace ddb::sqlite::call
