// Preparing, and letting go of, statements.
#include <cstring>

#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/prepare.hpp"
#include "sqlite/utf16.hpp"

namespace ddb::sqlite::call {

namespace {

int prepare_utf8(Connection& connection, const char* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const char** tail) {
  const Guard guard{connection.outer()};
  const size_t size = bytes < 0 ? std::strlen(sql) : ::strnlen(sql, static_cast<size_t>(bytes));
  size_t taken = size;
  const int code = prepare(connection, {sql, size}, flags, stmt, taken);
  if (tail != nullptr) *tail = sql + taken;
  return code;
}

int prepare_utf16(Connection& connection, const void* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const void** tail) {
  const Guard guard{connection.outer()};
  const std::string text = from_utf16(sql, bytes);
  size_t taken = text.size();
  const int code = prepare(connection, text, flags, stmt, taken);
  if (tail != nullptr) *tail = static_cast<const char16_t*>(sql) + to_utf16(std::string_view{text}.substr(0, taken)).size();
  return code;
}

void finalize_spares(sqlite3* db) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return;
  const Guard guard{db};
  for (const StatementCache::Spare& spare : connection->spares.close()) call::sqlite3_finalize(spare.stmt);
}

}  // namespace

int sqlite3_prepare(sqlite3* db, const char* sql, int bytes, sqlite3_stmt** stmt, const char** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf8(*connection, sql, bytes, legacy, stmt, tail)
                               : own.sqlite3_prepare(db, sql, bytes, stmt, tail);
}
int sqlite3_prepare_v2(sqlite3* db, const char* sql, int bytes, sqlite3_stmt** stmt, const char** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf8(*connection, sql, bytes, 0, stmt, tail)
                               : own.sqlite3_prepare_v2(db, sql, bytes, stmt, tail);
}
int sqlite3_prepare_v3(sqlite3* db, const char* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const char** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf8(*connection, sql, bytes, flags, stmt, tail)
                               : own.sqlite3_prepare_v3(db, sql, bytes, flags, stmt, tail);
}
int sqlite3_prepare16(sqlite3* db, const void* sql, int bytes, sqlite3_stmt** stmt, const void** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf16(*connection, sql, bytes, legacy, stmt, tail)
                               : own.sqlite3_prepare16(db, sql, bytes, stmt, tail);
}
int sqlite3_prepare16_v2(sqlite3* db, const void* sql, int bytes, sqlite3_stmt** stmt, const void** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf16(*connection, sql, bytes, 0, stmt, tail)
                               : own.sqlite3_prepare16_v2(db, sql, bytes, stmt, tail);
}
int sqlite3_prepare16_v3(sqlite3* db, const void* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const void** tail) {
  auto* const connection = Connection::find_any(db);
  return connection != nullptr ? prepare_utf16(*connection, sql, bytes, flags, stmt, tail)
                               : own.sqlite3_prepare16_v3(db, sql, bytes, flags, stmt, tail);
}

int sqlite3_finalize(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return LocalMain::end(stmt, own.sqlite3_finalize);
  Connection& connection = statement->connection;
  {
    const Guard guard{connection.outer()};
    if (connection.spares.keep({stmt, statement->shown, statement->flags}, statement->about.kind)) return own.sqlite3_reset(stmt);
  }
  const int ended = statement->writes && ::sqlite3_stmt_busy(stmt) != 0 ? call::sqlite3_reset(stmt) : SQLITE_OK;
  // A connection that was closed before ends with its last statement.
  auto forgotten = connection.statements().remove(stmt);
  const int code = own.sqlite3_finalize(stmt);
  return ended != SQLITE_OK ? ended : code;
}

sqlite3_stmt* sqlite3_next_stmt(sqlite3* db, sqlite3_stmt* stmt) {
  const auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_next_stmt(db, stmt);
  const Guard guard{db};
  stmt = own.sqlite3_next_stmt(db, stmt);
  while (connection->spares.has(stmt)) stmt = own.sqlite3_next_stmt(db, stmt);
  return stmt;
}

int sqlite3_close(sqlite3* db) {
  finalize_spares(db);
  return own.sqlite3_close(db);
}
int sqlite3_close_v2(sqlite3* db) {
  finalize_spares(db);
  return own.sqlite3_close_v2(db);
}

int sqlite3_error_offset(sqlite3* db) {
  const auto* const connection = Connection::find(db);
  return connection != nullptr ? connection->error_offset : own.sqlite3_error_offset(db);
}

}  // namespace ddb::sqlite::call
