#include "sqlite/shown_tables.hpp"

#include <algorithm>
#include <memory>

#include "sql/row/query.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

constexpr const char* shown_module_name = "ddb_shown";

struct ShownTable : sqlite3_vtab {
  Connection* connection = nullptr;
  ShownTables::Table about;
};

/// Reads the rows once, however often a join goes through them.
struct ShownCursor : sqlite3_vtab_cursor {
  std::optional<Answer> rows;
  size_t row = 0;

  static ShownCursor& of(sqlite3_vtab_cursor* cursor) { return *static_cast<ShownCursor*>(cursor); }
};

int connect_shown(sqlite3* outer, void* data, int, const char* const* words, sqlite3_vtab** table, char**) {
  auto* const connection = static_cast<Connection*>(data);
  const ShownTables::Table* const about = connection->beside.shown().find(words[1], words[2]);
  // A rollback can bring back a table that is no longer shown, and SQLite connects to it before it drops it.
  const int code = sqlite3_declare_vtab(outer, about != nullptr ? about->declaration.c_str() : "CREATE TABLE x(gone)");
  if (code != SQLITE_OK) return code;
  auto made = std::make_unique<ShownTable>();
  made->connection = connection;
  if (about != nullptr) made->about = *about;
  *table = made.release();
  return SQLITE_OK;
}

int filter_shown(sqlite3_vtab_cursor* where, int, const char*, int, sqlite3_value**) {
  ShownCursor& cursor = ShownCursor::of(where);
  auto& table = *static_cast<ShownTable*>(where->pVtab);
  cursor.row = 0;
  if (cursor.rows) return SQLITE_OK;
  Answer rows;
  const auto read = table.connection->run(table.about.query, {}, rows);
  if (read && std::ranges::equal(rows.columns(), table.about.columns, {}, &sql::ColumnInfo::name, &sql::ColumnInfo::name)) {
    cursor.rows = std::move(rows);
    return SQLITE_OK;
  }
  const Trouble trouble = read ? Trouble{SQLITE_SCHEMA, "database schema has changed"} : trouble_of(read.error());
  sqlite3_free(table.zErrMsg);
  table.zErrMsg = sqlite3_mprintf("%s", trouble.message.c_str());
  return trouble.code;
}

constexpr sqlite3_module shown_module = [] {
  sqlite3_module module{};
  // Another function than xConnect, or the module would be a table of its own name.
  module.xCreate = [](sqlite3* outer, void* data, int count, const char* const* words, sqlite3_vtab** table, char** error) {
    return connect_shown(outer, data, count, words, table, error);
  };
  module.xConnect = connect_shown;
  module.xBestIndex = [](sqlite3_vtab*, sqlite3_index_info*) { return SQLITE_OK; };
  module.xDestroy = module.xDisconnect = [](sqlite3_vtab* table) {
    delete static_cast<ShownTable*>(table);
    return SQLITE_OK;
  };
  module.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor** cursor) {
    *cursor = std::make_unique<ShownCursor>().release();
    return SQLITE_OK;
  };
  module.xClose = [](sqlite3_vtab_cursor* cursor) {
    delete static_cast<ShownCursor*>(cursor);
    return SQLITE_OK;
  };
  module.xFilter = filter_shown;
  module.xNext = [](sqlite3_vtab_cursor* cursor) {
    ++ShownCursor::of(cursor).row;
    return SQLITE_OK;
  };
  module.xEof = [](sqlite3_vtab_cursor* where) {
    const ShownCursor& cursor = ShownCursor::of(where);
    return cursor.row >= cursor.rows->rows() ? 1 : 0;
  };
  module.xColumn = [](sqlite3_vtab_cursor* where, sqlite3_context* context, int column) {
    const ShownCursor& cursor = ShownCursor::of(where);
    sql::set_result(context, codec::to_view(cursor.rows->at(cursor.row, static_cast<size_t>(column) + 1)));
    return SQLITE_OK;
  };
  module.xRowid = [](sqlite3_vtab_cursor* where, sqlite3_int64* rowid) {
    const ShownCursor& cursor = ShownCursor::of(where);
    const auto* const stored = std::get_if<int64_t>(&cursor.rows->at(cursor.row, 0));
    *rowid = stored != nullptr ? *stored : static_cast<int64_t>(cursor.row);
    return SQLITE_OK;
  };
  return module;
}();

std::string collation_of(Mirror& mirror, const Origin& origin) {
  const char* name = nullptr;
  const int code = own.sqlite3_table_column_metadata(mirror.db(), origin.database.c_str(), origin.table.c_str(),
                                                     origin.column.c_str(), nullptr, &name, nullptr, nullptr, nullptr);
  return code == SQLITE_OK && name != nullptr ? " COLLATE " + sql::quote_name(name) : "";
}

Result<ShownTables::Table> look_at(Connection& connection, const std::string& source) {
  ShownTables::Table table{
      .source = source, .query = "SELECT _rowid_, * FROM " + source, .declaration = "CREATE TABLE x", .columns = {}};
  auto about = connection.describe(table.query);
  if (!about) about = connection.describe(table.query = "SELECT NULL, * FROM " + source);  // it has no rowid
  if (!about) return std::unexpected(about.error().error);
  table.columns = std::move(about->columns);
  Mirror& mirror = connection.fitted_mirror();
  const std::vector<Origin> origins = mirror.origins(table.query);
  for (size_t i = 1; i < table.columns.size(); ++i) {
    const sql::ColumnInfo& column = table.columns[i];
    table.declaration += (i == 1 ? "(" : ",") + sql::quote_name(column.name);
    if (!column.declared_type.empty()) table.declaration += " " + sql::quote_name(column.declared_type);
    if (i < origins.size()) table.declaration += collation_of(mirror, origins[i]);
  }
  table.declaration += ")";
  return table;
}

Result<void> drop_shown(sqlite3* outer, const std::string& database, const std::string& name) {
  return run_outer(outer, "DROP TABLE IF EXISTS " + database + "." + sql::quote_name(name));
}

}  // namespace

Result<void> run_outer(sqlite3* outer, const std::string& sql) {
  const Inside inside;
  if (own.sqlite3_exec(outer, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return std::unexpected(sql::sqlite_error(outer));
}

void forbid_tables(sqlite3* outer) {
  const auto ask = [](void*, int action, const char*, const char* module, const char* database, const char*) {
    const bool creates =
        action == SQLITE_CREATE_TABLE || (action == SQLITE_CREATE_VTABLE && ::sqlite3_stricmp(module, shown_module_name) != 0);
    return creates && is_main(database) ? SQLITE_DENY : SQLITE_OK;
  };
  own.sqlite3_set_authorizer(outer, ask, nullptr);
}

Result<void> ShownTables::show(Connection& connection, const std::string& database, const std::string& name,
                               const std::string& source) {
  const Inside inside;
  sqlite3* const outer = connection.outer();
  if (!std::exchange(has_module_, true))
    own.sqlite3_create_module_v2(outer, shown_module_name, &shown_module, &connection, nullptr);
  auto now = look_at(connection, source);
  if (!now) return std::unexpected(now.error());
  Table& known = tables_[{database, sql::to_lower(name)}];
  if (known.declaration != now->declaration) {
    if (auto dropped = drop_shown(outer, database, name); !dropped) return dropped;
  }
  known = *std::move(now);
  return run_outer(
      outer, "CREATE VIRTUAL TABLE IF NOT EXISTS " + database + "." + sql::quote_name(name) + " USING " + shown_module_name);
}

void ShownTables::refresh(Connection& connection) {
  for (const auto& [place, table] : std::map{tables_}) {
    if (show(connection, place.first, place.second, table.source)) continue;
    // A table that the session no longer has would hide one of an attached database.
    if (drop_shown(connection.outer(), place.first, place.second)) tables_.erase(place);
  }
}

const ShownTables::Table* ShownTables::find(const std::string& database, const std::string& name) const {
  const auto found = tables_.find({database, sql::to_lower(name)});
  return found == tables_.end() ? nullptr : &found->second;
}

}  // namespace ddb::sqlite
