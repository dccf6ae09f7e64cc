#include "sqlite/module_proxy.hpp"

#include <algorithm>
#include <list>

#include "sql/read/virtual_table.hpp"
#include "sql/row/query.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

struct Proxy : sqlite3_vtab {
  struct Cursor : sqlite3_vtab_cursor {
    sqlite3_vtab* table = nullptr;  // of `real`
    sqlite3_vtab_cursor* real = nullptr;
    bool at_end = true;
  };
  /// A function that the module has in the place of another, as its relay has found it.
  struct Function {
    Proxy* proxy;
    void* overload;

    bool operator==(const Function&) const = default;
  };

  Connection& connection;
  sqlite3* inner;
  std::string name;
  std::list<Function> functions{};

  static Proxy& of(sqlite3_vtab* table) { return *static_cast<Proxy*>(table); }

  int fail(int code, const std::string& message) {
    sqlite3_free(zErrMsg);
    zErrMsg = sqlite3_mprintf("%s", message.c_str());
    return code;
  }

  /// The table of the outer connection. nullptr: there is none, and zErrMsg says why.
  sqlite3_vtab* find() {
    ModuleProxies& proxies = connection.modules.proxies;
    const std::string key = sql::to_lower(name);
    sqlite3_vtab* const real = connection.modules.connected(name);
    if (real != nullptr && proxies.checked_.contains(key)) return real;
    if (const auto error = proxies.errors_.extract(key)) return fail(SQLITE_ERROR, error.mapped()), nullptr;
    proxies.wanted_ = name;
    return fail(SQLITE_ERROR, "database schema has changed"), nullptr;
  }

  /// Calls the module as a function of the program is called. `body` returns SQLite's code.
  template <class Body>
  int call(sqlite3_vtab* real, Body body) {
    int code = SQLITE_OK;
    {
      const LoopUnlock others{connection.home().loop_lock()};
      const Modules::Nested nested{connection.modules};
      const int64_t changes = connection.counts.changes(), rowid = connection.counts.last_insert_rowid();
      ++connection.functions.running;
      code = body();
      --connection.functions.running;
      connection.counts.set_changes(changes);
      connection.counts.set_last_insert_rowid(rowid);
    }
    connection.pass_interrupt();
    if (connection.functions.failed_within) return fail(SQLITE_ERROR, connection.functions.failed_within->error.message);
    if (real != nullptr && real->zErrMsg != nullptr)
      std::swap(zErrMsg, real->zErrMsg), sqlite3_free(std::exchange(real->zErrMsg, nullptr));
    return code;
  }

  /// A method of a cursor, unless the outer connection has let its table go.
  template <class Body>
  static int on_cursor(sqlite3_vtab_cursor* where, Body body) {
    Cursor& cursor = *static_cast<Cursor*>(where);
    Proxy& self = of(where->pVtab);
    if (self.connection.modules.connected(self.name) != cursor.table)
      return self.fail(SQLITE_ERROR, "database schema has changed");
    return self.call(cursor.table, [&] { return body(*cursor.table->pModule, cursor); });
  }

  std::string declaration() const {
    std::string columns;
    const auto rows = sql::Query::prepare(connection.outer(), "PRAGMA main.table_xinfo(" + sql::quote_name(name) + ")");
    while (rows && rows->step() == SQLITE_ROW) {
      columns += (columns.empty() ? "" : ",") + sql::quote_name(rows->text(1)) + " " + rows->text(2);
      if (rows->integer(6) != 0) columns += " HIDDEN";
    }
    return "CREATE TABLE x(" + columns + ")";
  }

  static int connect(sqlite3* inner, void* connection, int, const char* const* words, sqlite3_vtab** table, char** error) {
    auto made = std::make_unique<Proxy>(Proxy{{}, *static_cast<Connection*>(connection), inner, words[0]});
    if (made->find() == nullptr) return *error = made->zErrMsg, SQLITE_ERROR;
    if (const int code = sqlite3_declare_vtab(inner, made->declaration().c_str()); code != SQLITE_OK) return code;
    sqlite3_vtab_config(inner, SQLITE_VTAB_CONSTRAINT_SUPPORT, 1);
    *table = made.release();
    return SQLITE_OK;
  }

  static int best_index(sqlite3_vtab* table, sqlite3_index_info* plan) {
    sqlite3_vtab* const real = of(table).find();
    return real == nullptr ? SQLITE_ERROR : of(table).call(real, [&] { return real->pModule->xBestIndex(real, plan); });
  }

  static int open(sqlite3_vtab* table, sqlite3_vtab_cursor** cursor) {
    auto made = std::make_unique<Cursor>();
    made->table = of(table).find();
    if (made->table == nullptr) return SQLITE_ERROR;
    const int code = of(table).call(made->table, [&] { return made->table->pModule->xOpen(made->table, &made->real); });
    if (code != SQLITE_OK) return code;
    made->real->pVtab = made->table;
    *cursor = made.release();
    return SQLITE_OK;
  }

  static int close(sqlite3_vtab_cursor* where) {
    on_cursor(where, [](const sqlite3_module& module, const Cursor& cursor) { return module.xClose(cursor.real); });
    sqlite3_free(std::exchange(where->pVtab->zErrMsg, nullptr));
    delete static_cast<Cursor*>(where);
    return SQLITE_OK;
  }

  /// After a move of the cursor, which has ended with this code.
  static int moved(int code, const sqlite3_module& module, Cursor& cursor) {
    cursor.at_end = code != SQLITE_OK || module.xEof(cursor.real) != 0;
    return code;
  }

  static int filter(sqlite3_vtab_cursor* where, int plan, const char* text, int count, sqlite3_value** values) {
    return on_cursor(where, [&](const sqlite3_module& module, Cursor& cursor) {
      return moved(module.xFilter(cursor.real, plan, text, count, values), module, cursor);
    });
  }

  static int next(sqlite3_vtab_cursor* where) {
    return on_cursor(
        where, [](const sqlite3_module& module, Cursor& cursor) { return moved(module.xNext(cursor.real), module, cursor); });
  }

  static int column(sqlite3_vtab_cursor* where, sqlite3_context* context, int number) {
    return on_cursor(
        where, [&](const sqlite3_module& module, const Cursor& cursor) { return module.xColumn(cursor.real, context, number); });
  }

  static int rowid(sqlite3_vtab_cursor* where, sqlite3_int64* id) {
    return on_cursor(where, [&](const sqlite3_module& module, const Cursor& cursor) { return module.xRowid(cursor.real, id); });
  }

  static int update(sqlite3_vtab* table, int count, sqlite3_value** values, sqlite3_int64* id) {
    Proxy& self = of(table);
    sqlite3_vtab* const real = self.find();
    if (real == nullptr) return SQLITE_ERROR;
    if (real->pModule->xUpdate == nullptr) return self.fail(SQLITE_ERROR, "table " + self.name + " may not be modified");
    Modules& modules = self.connection.modules;
    const auto before = std::exchange(modules.proxies.on_conflict_, own.sqlite3_vtab_on_conflict(self.inner));
    const int code = self.call(real, [&] {
      const int changed = real->pModule->xUpdate(real, count, values, id);
      const auto synced = modules.sync(changed == SQLITE_OK);
      modules.end(changed == SQLITE_OK && synced);
      return synced ? changed : self.fail(SQLITE_ERROR, synced.error().error.message);
    });
    modules.proxies.on_conflict_ = before;
    return code;
  }

  static void call_function(sqlite3_context* context, int count, sqlite3_value** values) {
    const auto& function = *static_cast<const Function*>(own.sqlite3_user_data(context));
    const auto body = [&] { return Modules::call_overload(function.overload, context, count, values), SQLITE_OK; };
    if (function.proxy->call(nullptr, body) != SQLITE_OK) sqlite3_result_error(context, function.proxy->zErrMsg, -1);
  }

  static int find_function(sqlite3_vtab* table, int count, const char* function_name,
                           void (**function)(sqlite3_context*, int, sqlite3_value**), void** data) {
    Proxy& self = of(table);
    sqlite3_vtab* const real = self.find();
    Function found{&self, nullptr};
    int kind = 0;
    if (real != nullptr)
      self.call(real, [&] {
        return kind = real->pModule->xFindFunction(real, count, function_name, function, &found.overload), SQLITE_OK;
      });
    if (kind == 0) return 0;
    const auto known = std::ranges::find(self.functions, found);
    *data = known != self.functions.end() ? &*known : &self.functions.emplace_back(found);
    *function = call_function;
    return kind;
  }

  static sqlite3_module methods() {
    sqlite3_module module{};
    module.xConnect = connect;
    module.xBestIndex = best_index;
    module.xDisconnect = [](sqlite3_vtab* table) { return delete &of(table), SQLITE_OK; };
    module.xOpen = open;
    module.xClose = close;
    module.xFilter = filter;
    module.xNext = next;
    module.xEof = [](sqlite3_vtab_cursor* cursor) { return static_cast<Cursor*>(cursor)->at_end ? 1 : 0; };
    module.xColumn = column;
    module.xRowid = rowid;
    module.xUpdate = update;
    module.xFindFunction = find_function;
    return module;
  }
};

void ModuleProxies::provide(Connection& connection, sqlite3* inner, const std::string& name) {
  static const sqlite3_module module = Proxy::methods();
  checked_.erase(sql::to_lower(name));
  own.sqlite3_create_module_v2(inner, name.c_str(), &module, &connection, nullptr);
}

bool ModuleProxies::connect_wanted(Connection& connection, bool has_failed) {
  if (wanted_.empty()) return false;
  const std::string name = std::exchange(wanted_, {});
  if (!has_failed) return false;  // the session has only checked a definition's syntax
  const auto schema = connection.schema();
  if (!schema) return false;
  const auto table = sql::find_module_table(**schema, name);
  if (!table) return false;
  const auto shown = connection.beside.shown().show(connection, *table, false);
  if (shown && connection.modules.connected(name) != nullptr) checked_.insert(sql::to_lower(name));
  else errors_[sql::to_lower(name)] = shown ? "vtable constructor failed: " + name : shown.error().message;
  return true;
}

int call::sqlite3_vtab_on_conflict(sqlite3* db) {
  const auto* const connection = Connection::find(db);
  const auto of_proxy = connection != nullptr ? connection->modules.proxies.on_conflict() : std::nullopt;
  return of_proxy ? *of_proxy : own.sqlite3_vtab_on_conflict(db);
}

}  // namespace ddb::sqlite
