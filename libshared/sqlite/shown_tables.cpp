#include "sqlite/shown_tables.hpp"

#include <algorithm>
#include <memory>

#include "sql/parse/text_definition.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/query.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/listed_schema.hpp"

namespace ddb::sqlite {

namespace {

constexpr const char* shown_module_name = "ddb_shown";

struct ShownTable : sqlite3_vtab {
  Connection* connection = nullptr;
  ShownTables::Table about;
};

/// Looks rows up by a key, or reads all of them once, however often a join goes through them.
struct ShownCursor : sqlite3_vtab_cursor {
  std::optional<Answer> rows;
  bool has_all = false;
  size_t row = 0;

  static ShownCursor& of(sqlite3_vtab_cursor* cursor) { return *static_cast<ShownCursor*>(cursor); }
};

int connect_shown(sqlite3* outer, void* data, int, const char* const* words, sqlite3_vtab** table, char**) {
  auto* const connection = static_cast<Connection*>(data);
  const ShownTables::Table* const about = connection->beside.shown().find(words[1], words[2]);
  // A rollback can bring back a table that is no longer shown, and SQLite connects to it before it drops it.
  const int code = sql::declare_virtual_table(outer, about != nullptr ? about->declaration : "CREATE TABLE x(gone)");
  if (code != SQLITE_OK) return code;
  auto made = std::make_unique<ShownTable>();
  made->connection = connection;
  if (about != nullptr) made->about = *about;
  *table = made.release();
  return SQLITE_OK;
}

/// A plan's number is this more than the position of its key; zero: it has none.
constexpr int key_plans = 2;

/// SQLite checks each row again, so a lookup may give more rows than match. It would evaluate a volatile operand again for that (BI6),
/// so then only numeric keys serve, whose lookups are exact.
int plan_shown(sqlite3_vtab* where, sqlite3_index_info* plan) {
  const auto& table = *static_cast<ShownTable*>(where);
  // Another statement may run outside of a transaction, where each lookup would have a snapshot of its own.
  if (!table.connection->modules.in_statement()) return SQLITE_OK;
  const auto& keys = table.about.keys;
  plan->estimatedCost = 1e12;  // more than a lookup for each of the million rows that a module may expect
  for (int i = 0; i < plan->nConstraint; ++i) {
    const auto& one = plan->aConstraint[i];
    const auto key = one.usable != 0 && one.op == SQLITE_INDEX_CONSTRAINT_EQ ? keys.find(one.iColumn) : keys.end();
    if (key == keys.end() || !sql::same_name(key->second.collation, sqlite3_vtab_collation(plan, i))) continue;
    const bool is_volatile = table.connection->modules.calls_volatile;
    if (is_volatile && !key->second.is_numeric) continue;
    plan->aConstraintUsage[i] = {.argvIndex = 1, .omit = is_volatile};
    plan->idxNum = one.iColumn + key_plans;
    plan->estimatedCost = 100;
    plan->estimatedRows = 1;
    break;
  }
  return SQLITE_OK;
}

/// The session finds all rows that SQLite takes for equal. SQLite does not tell whether it will compare a column of texts as numbers.
bool finds_all(const ShownTables::Key& key, sqlite3_value* value) {
  if (key.is_numeric) return true;
  const std::unique_ptr<sqlite3_value, void (*)(sqlite3_value*)> copy{sqlite3_value_dup(value), sqlite3_value_free};
  const int type = copy ? sqlite3_value_numeric_type(copy.get()) : SQLITE_INTEGER;
  return type != SQLITE_INTEGER && type != SQLITE_FLOAT;
}

int reach_shown(ShownCursor& cursor) { return cursor.rows->reach(cursor.row) ? SQLITE_OK : SQLITE_IOERR; }

int filter_shown(sqlite3_vtab_cursor* where, int plan, const char*, int, sqlite3_value** values) {
  ShownCursor& cursor = ShownCursor::of(where);
  auto& table = *static_cast<ShownTable*>(where->pVtab);
  cursor.row = 0;
  if (cursor.has_all) return reach_shown(cursor);
  const auto* const key = plan != 0 ? &table.about.keys.at(plan - key_plans) : nullptr;
  std::string query = table.about.query;
  std::vector<sql::Parameter> wanted;
  if (key != nullptr && finds_all(*key, values[0])) {
    query += " WHERE " + key->name + " = ? COLLATE " + key->collation;
    wanted.push_back({"", codec::to_owned(sql::view_of(values[0]))});
  }
  Answer rows;
  const auto read = table.about.read ? table.about.read(query, wanted, rows) : sql::SqlResult<void>{};
  if (read && table.about.read &&
      std::ranges::equal(rows.columns(), table.about.columns, {}, &sql::ColumnInfo::name, &sql::ColumnInfo::name)) {
    cursor.rows = std::move(rows);
    cursor.has_all = wanted.empty();
    return reach_shown(cursor);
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
  module.xBestIndex = plan_shown;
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
    return reach_shown(ShownCursor::of(cursor));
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

constexpr sqlite3_module eponymous_shown_module = [] {
  sqlite3_module module = shown_module;
  module.xCreate = nullptr;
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
  table.read = [&connection](const std::string& query, std::span<const sql::Parameter> wanted, Answer& rows) {
    const auto read = connection.run(query, wanted, rows);
    return read ? sql::SqlResult<void>{} : std::unexpected(read.error());
  };
  return table;
}

/// None without a rowid: SQLite tells the rows of several lookups apart by it.
std::map<int, ShownTables::Key> keys_of(const sql::Table& table) {
  if (!table.has_rowid() || table.text) return {};
  std::map<int, ShownTables::Key> keys{{-1, {"_rowid_", "BINARY", true}}};
  const auto add = [&](const sql::KeyColumn& first) {
    const sql::Column* const column = table.column(first.column);
    if (column == nullptr || first.collation == sql::Collation::of_type) return;
    keys.emplace(table.position(column->id),
                 ShownTables::Key{sql::quote_name(column->name), std::string{sql::collation_name(first.collation)},
                                  column->affinity != sql::Affinity::text && column->affinity != sql::Affinity::blob});
  };
  if (!table.primary_key.empty()) add(table.primary_key.front());
  for (const sql::Index& index : table.indexes)
    if (!index.has_expressions() && index.tokens == sql::Tokens::none) add(index.columns.front());
  return keys;
}

/// Its CREATE TABLE on SQLite's own connection; empty: none.
std::string text_at(sqlite3* outer, const std::string& table) {
  const auto query = sql::Query::prepare(outer, "SELECT sql FROM main.sqlite_schema WHERE name = ? COLLATE NOCASE");
  if (query) query->bind(1, std::string_view{table});
  return query && query->step() == SQLITE_ROW ? query->text(0) : "";
}

}  // namespace

Result<void> drop_shown(Connection& connection, const std::string& database, const std::string& name) {
  const Modules::Intends intends{connection.modules, Modules::Intent::forget};
  return run_outer(connection.outer(), "DROP TABLE IF EXISTS " + sql::quote_name(database) + "." + sql::quote_name(name));
}

Result<void> run_outer(sqlite3* outer, const std::string& sql) {
  const ReentrancyGuard inside;
  if (own.sqlite3_exec(outer, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return std::unexpected(sql::sqlite_error(outer));
}

bool is_forbidden(int action, const char* module, const char* database) {
  if (action != SQLITE_CREATE_TABLE && action != SQLITE_CREATE_VTABLE) return false;
  const bool is_ours = action == SQLITE_CREATE_VTABLE && (sql::same_name(module, shown_module_name) || Modules::is_relay(module));
  return !is_ours && is_main(database);
}

void forbid_tables(sqlite3* outer) {
  const auto ask = [](void*, int action, const char*, const char* module, const char* database, const char*) {
    return is_forbidden(action, module, database) ? SQLITE_DENY : SQLITE_OK;
  };
  own.sqlite3_set_authorizer(outer, ask, nullptr);
}

Result<void> ShownTables::show(Connection& connection, const std::string& database, const std::string& name,
                               const std::string& source) {
  const ReentrancyGuard inside;
  sqlite3* const outer = connection.outer();
  const auto schema = connection.schema();
  if (!schema) return std::unexpected(schema.error());
  const bool in_main = is_main(database.c_str());
  if (const auto table = in_main ? sql::find_module_table(**schema, name) : std::nullopt) return show(connection, *table, false);
  if (!std::exchange(has_module_, true))
    own.sqlite3_create_module_v2(outer, shown_module_name, &shown_module, &connection, nullptr);
  const sql::Table* const owner = in_main ? sql::owner_of_part(**schema, name) : nullptr;
  Connection* const attachment = connection.beside.adopted().find(database);
  auto now =
      owner != nullptr ? shown_part(connection, *owner, name) : look_at(attachment != nullptr ? *attachment : connection, source);
  if (!now) return std::unexpected(now.error());
  if (const sql::Table* const table = in_main ? (*schema)->find_table(name) : nullptr) now->keys = keys_of(*table);
  Table& known = tables_[{database, sql::to_lower(name)}];
  if (known.declaration != now->declaration) {
    if (auto dropped = drop_shown(connection, database, name); !dropped) return dropped;
  }
  known = *std::move(now);
  return run_outer(outer, "CREATE VIRTUAL TABLE IF NOT EXISTS " + sql::quote_name(database) + "." + sql::quote_name(name) +
                              " USING " + shown_module_name);
}

Result<void> ShownTables::show(Connection& connection, const sql::ModuleTable& table, bool is_new) {
  const ReentrancyGuard inside;
  sqlite3* const outer = connection.outer();
  const auto relay = connection.modules.relay_for(table.module);
  if (!relay) return fail(Code::failed, "no such module: " + table.module);
  const std::string name = sql::quote_name(table.name);
  const std::string create = "CREATE VIRTUAL TABLE " + name + " USING " + sql::quote_name(*relay) + table.arguments;
  const Modules::Intends intends{connection.modules, is_new ? Modules::Intent::create : Modules::Intent::use};
  if (is_new || text_at(outer, table.name) != create) {
    if (auto dropped = drop_shown(connection, "main", table.name); !dropped) return dropped;
    if (auto made = run_outer(outer, create); !made) return made;
  }
  tables_[{"main", sql::to_lower(table.name)}] = {.source = "main." + name, .query = "", .declaration = create};
  // Now, because a module that connects runs statements, which must not come in between those of a caller.
  const auto connected = sql::Query::prepare(outer, "PRAGMA main.table_info(" + name + ")");
  return connected ? Result<void>{} : std::unexpected(connected.error());
}

/// Prepared statements may still use an earlier form of the table, so each form has a name of its own.
Result<std::string> ShownTables::show_eponymous(Connection& connection, const std::string& database, const std::string& name) {
  const ReentrancyGuard inside;
  auto table = look_at(*connection.beside.adopted().find(database), sql::quote_name(name));
  if (!table) return std::unexpected(table.error());
  std::string shown = sql::to_lower(database + "." + name);
  for (; const Table* const known = find("main", shown); shown += '+')
    if (known->declaration == table->declaration && known->query == table->query) return shown;
  table->read = [&connection, database](const std::string& query, std::span<const sql::Parameter> wanted,
                                        Answer& rows) -> sql::SqlResult<void> {
    Connection* const attachment = connection.beside.adopted().find(database);
    if (attachment == nullptr) return std::unexpected(to_error({SQLITE_ERROR, "unknown database " + database}));
    const auto read = attachment->run(query, wanted, rows);
    return read ? sql::SqlResult<void>{} : std::unexpected(read.error());
  };
  tables_[{"main", shown}] = *std::move(table);
  own.sqlite3_create_module_v2(connection.outer(), shown.c_str(), &eponymous_shown_module, &connection, nullptr);
  return shown;
}

void ShownTables::refresh(Connection& connection) {
  for (const auto& [place, table] : std::map{tables_}) {
    if (show(connection, place.first, place.second, table.source)) continue;
    // A table that the session no longer has would hide one of an attached database.
    if (drop_shown(connection, place.first, place.second)) losses_ += tables_.erase(place);
  }
}

void ShownTables::forget(const std::string& database) {
  losses_ += std::erase_if(tables_, [&](const auto& entry) { return sql::same_name(entry.first.first, database); });
}

const ShownTables::Table* ShownTables::find(const std::string& database, const std::string& name) const {
  const auto found = tables_.find({sql::to_lower(database), sql::to_lower(name)});
  return found == tables_.end() ? nullptr : &found->second;
}

}  // namespace ddb::sqlite
