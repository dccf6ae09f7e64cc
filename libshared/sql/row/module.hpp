// What virtual tables that are read from the front have in common: SQLite's interface for them, over two classes.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <type_traits>

#include "sql/parse/sqlite_error.hpp"
#include "sql/row/program_collations.hpp"

namespace ddb::sql {

/// The base of a table whose methods can fail.
struct FallibleTable : sqlite3_vtab {
  /// Returns the code that the method has to return.
  int report(Error error) { return set_error(connection, *this, std::move(error)); }

  sqlite3* connection = nullptr;
};

/// Table derives from sqlite3_vtab or FallibleTable, and has
///   static std::unique_ptr<Table> connect(void* aux, const char* name, std::string& declaration);  // nullptr: an error
///   int best_index(sqlite3_index_info& info);
/// Cursor derives from sqlite3_vtab_cursor, stands at the first row after filter(), and has
///   int filter(int plan, std::span<sqlite3_value*> arguments);
///   void next();  // or int
///   bool at_end() const;
///   void column(sqlite3_context* context, int column) const;
///   int64_t rowid() const;
/// An int is a code of SQLite's.
template <class Table, class Cursor>
inline const sqlite3_module table_module = [] {
  sqlite3_module module{};
  module.xConnect = [](sqlite3* db, void* aux, int, const char* const* names, sqlite3_vtab** vtab, char**) {
    std::string declaration;
    std::unique_ptr<Table> table = Table::connect(aux, names[0], declaration);
    const int rc = table == nullptr ? SQLITE_ERROR : declare_virtual_table(db, declaration);
    if (rc != SQLITE_OK) return rc;
    if constexpr (std::is_base_of_v<FallibleTable, Table>) table->connection = db;
    *vtab = table.release();
    return rc;
  };
  module.xDisconnect = [](sqlite3_vtab* vtab) {
    delete static_cast<Table*>(vtab);
    return SQLITE_OK;
  };
  module.xBestIndex = [](sqlite3_vtab* vtab, sqlite3_index_info* info) { return static_cast<Table*>(vtab)->best_index(*info); };
  module.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor** cursor) {
    *cursor = new Cursor{};
    return SQLITE_OK;
  };
  module.xClose = [](sqlite3_vtab_cursor* cursor) {
    delete static_cast<Cursor*>(cursor);
    return SQLITE_OK;
  };
  module.xFilter = [](sqlite3_vtab_cursor* cursor, int plan, const char*, int count, sqlite3_value** values) {
    return static_cast<Cursor*>(cursor)->filter(plan, {values, static_cast<size_t>(count)});
  };
  module.xNext = [](sqlite3_vtab_cursor* cursor) {
    Cursor& own = *static_cast<Cursor*>(cursor);
    if constexpr (std::is_void_v<decltype(own.next())>) return own.next(), SQLITE_OK;
    else return own.next();
  };
  module.xEof = [](sqlite3_vtab_cursor* cursor) -> int { return static_cast<Cursor*>(cursor)->at_end(); };
  module.xColumn = [](sqlite3_vtab_cursor* cursor, sqlite3_context* context, int column) {
    static_cast<Cursor*>(cursor)->column(context, column);
    return SQLITE_OK;
  };
  module.xRowid = [](sqlite3_vtab_cursor* cursor, sqlite3_int64* id) {
    *id = static_cast<Cursor*>(cursor)->rowid();
    return SQLITE_OK;
  };
  return module;
}();

}  // namespace ddb::sql
