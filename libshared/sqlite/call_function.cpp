// The program's own functions and collations: they belong to the session's connection, which runs the SQL.
//
// They run in the thread that called SQLite, and without the loop lock: another thread may hold what they wait for, such as an interpreter's lock, and wait
// for the loop lock itself.
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/report/replaced_names.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/write/dry_pass.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/utf16.hpp"

namespace ddb::sqlite::call {

namespace {

using Step = void (*)(sqlite3_context*, int, sqlite3_value**);
using Final = void (*)(sqlite3_context*);
using Destroy = void (*)(void*);

struct Function {
  Connection& connection;
  void* app;
  Step function, step;
  Final final, value;
  Step inverse;
  Destroy destroy;
};

/// What a function that runs now gets from sqlite3_user_data() and sqlite3_context_db_handle().
struct Running {
  const sqlite3_context* context;
  const Function& function;
  const Running* before;
};
thread_local const Running* running = nullptr;

template <class Body>
void call_program(sqlite3_context* context, Body body) {
  const auto& function = *static_cast<const Function*>(own.sqlite3_user_data(context));
  Connection& connection = function.connection;
  // The session does without that pass then, so the program's function is called once for a row.
  if (connection.functions.is_dry_pass) return sql::set_error(context, sql::end_of_dry_pass());
  {
    const LoopUnlock others{connection.home().loop_lock()};
    const Running now{context, function, running};
    running = &now;
    ++connection.functions.running;
    body(function);
    --connection.functions.running;
    running = now.before;
  }
  connection.pass_interrupt();
  if (connection.functions.failed_within) sql::set_error(context, sql::from_sql_error(*connection.functions.failed_within));
}

void call_function(sqlite3_context* context, int count, sqlite3_value** values) {
  call_program(context, [&](const Function& one) { one.function(context, count, values); });
}
void call_step(sqlite3_context* context, int count, sqlite3_value** values) {
  call_program(context, [&](const Function& one) { one.step(context, count, values); });
}
void call_inverse(sqlite3_context* context, int count, sqlite3_value** values) {
  call_program(context, [&](const Function& one) { one.inverse(context, count, values); });
}
void call_final(sqlite3_context* context) {
  call_program(context, [&](const Function& one) { one.final(context); });
}
void call_value(sqlite3_context* context) {
  call_program(context, [&](const Function& one) { one.value(context); });
}
void destroy_function(void* gone) {
  const std::unique_ptr<Function> function{static_cast<Function*>(gone)};
  if (function->destroy == nullptr || is_ending()) return;
  const LoopUnlock others{function->connection.home().loop_lock()};
  function->destroy(function->app);
}

struct Collation {
  Connection& connection;
  void* app;
  int (*compare)(void*, int, const void*, int, const void*);
  Destroy destroy;
};
int call_compare(void* data, int a_bytes, const void* a, int b_bytes, const void* b) {
  const auto& collation = *static_cast<const Collation*>(data);
  const LoopUnlock others{collation.connection.home().loop_lock()};
  return collation.compare(collation.app, a_bytes, a, b_bytes, b);
}
void destroy_collation(void* gone) {
  const std::unique_ptr<Collation> collation{static_cast<Collation*>(gone)};
  if (collation->destroy == nullptr || is_ending()) return;
  const LoopUnlock others{collation->connection.home().loop_lock()};
  collation->destroy(collation->app);
}

/// Runs `body` on the session's connection, and has its error, if any, at the program's.
template <class Body>
int on_inner(Connection& connection, Body body) {
  Trouble trouble;
  const auto done = connection.with_inner([&](sqlite3* inner) {
    trouble.code = body(inner);
    if (trouble.code != SQLITE_OK) trouble.message = sqlite3_errmsg(inner);
  });
  if (!done) trouble = trouble_of(done.error());
  return trouble.code == SQLITE_OK ? SQLITE_OK : set_error(connection.outer(), trouble);
}

int add(Connection& connection, const char* name, int arguments, int encoding, const Function& function) {
  connection.mirror().forget();
  const std::string own_name = name != nullptr ? name : "";
  connection.functions.names.insert(sql::to_lower(own_name));
  sql::report::declare_replaced(own_name);
  if ((encoding & SQLITE_DETERMINISTIC) == 0) sql::declare_volatile(own_name);
  connection.beside.adopted().share(sql::to_lower(own_name) + "/" + std::to_string(arguments), [=](sqlite3* db) {
    Connection& attachment = *Connection::find(db);
    add(attachment, own_name.c_str(), arguments, encoding,
        {attachment, function.app, function.function, function.step, function.final, function.value, function.inverse, nullptr});
  });
  // For queries that name attached databases or virtual tables, which SQLite runs by itself.
  if (function.value != nullptr)
    own.sqlite3_create_window_function(connection.outer(), name, arguments, encoding, function.app, function.step, function.final,
                                       function.value, function.inverse, nullptr);
  else
    own.sqlite3_create_function_v2(connection.outer(), name, arguments, encoding, function.app, function.function, function.step,
                                   function.final, nullptr);
  const bool none = function.function == nullptr && function.step == nullptr;
  auto* const kept = std::make_unique<Function>(function).release();  // SQLite destroys it, even where it fails
  return on_inner(connection, [&](sqlite3* inner) {
    if (function.value != nullptr || function.inverse != nullptr) {
      return own.sqlite3_create_window_function(inner, name, arguments, encoding, kept, function.step ? call_step : nullptr,
                                                function.final ? call_final : nullptr, function.value ? call_value : nullptr,
                                                function.inverse ? call_inverse : nullptr, destroy_function);
    }
    return own.sqlite3_create_function_v2(inner, name, arguments, encoding, kept, function.function ? call_function : nullptr,
                                          function.step ? call_step : nullptr,
                                          none             ? nullptr
                                          : function.final ? call_final
                                                           : nullptr,
                                          destroy_function);
  });
}

int add(Connection& connection, const char* name, int encoding, const Collation& collation) {
  // Stored keys and CHECKs rely on ddb's own. That of the sqlite3 shell takes 2.0 for another number than 2.
  if (name != nullptr && sqlite3_stricmp(name, "decimal") == 0)
    return own.sqlite3_create_collation_v2(connection.outer(), name, encoding, collation.app, collation.compare,
                                           collation.destroy);
  own.sqlite3_create_collation_v2(connection.outer(), name, encoding, collation.app, collation.compare, nullptr);
  const std::string own_name = name != nullptr ? name : "";
  sql::declare_collation(own_name);
  sql::report::declare_replaced(own_name);
  connection.beside.adopted().share(sql::to_lower(own_name), [=](sqlite3* db) {
    call::sqlite3_create_collation(db, own_name.c_str(), encoding, collation.app, collation.compare);
  });
  if (collation.compare == nullptr)
    return on_inner(connection, [&](sqlite3* inner) {
      return own.sqlite3_create_collation_v2(inner, name, encoding, nullptr, nullptr, nullptr);
    });
  auto kept = std::make_unique<Collation>(collation);
  const int code = on_inner(connection, [&](sqlite3* inner) {
    return own.sqlite3_create_collation_v2(inner, name, encoding, kept.get(), call_compare, destroy_collation);
  });
  if (code == SQLITE_OK) (void)kept.release();  // which SQLite would not destroy
  return code;
}

}  // namespace

void* sqlite3_user_data(sqlite3_context* context) {
  for (const Running* one = running; one != nullptr; one = one->before)
    if (one->context == context) return one->function.app;
  const auto of_module = Modules::user_data(context);
  return of_module ? *of_module : own.sqlite3_user_data(context);
}

/// The session's errors have no room for it.
void sqlite3_result_error_code(sqlite3_context* context, int code) {
  if (running != nullptr && running->context == context) running->function.connection.functions.error_code = code;
  own.sqlite3_result_error_code(context, code);
}

sqlite3* sqlite3_context_db_handle(sqlite3_context* context) {
  // SQLite asks, too, while it computes a result for the function.
  for (const Running* one = ReentrancyGuard::now ? nullptr : running; one != nullptr; one = one->before)
    if (one->context == context) return one->function.connection.outer();
  return own.sqlite3_context_db_handle(context);
}

int sqlite3_create_function_v2(sqlite3* db, const char* name, int arguments, int encoding, void* app, Step function, Step step,
                               Final final, Destroy destroy) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr)
    return own.sqlite3_create_function_v2(db, name, arguments, encoding, app, function, step, final, destroy);
  return add(*connection, name, arguments, encoding, {*connection, app, function, step, final, nullptr, nullptr, destroy});
}
int sqlite3_create_function(sqlite3* db, const char* name, int arguments, int encoding, void* app, Step function, Step step,
                            Final final) {
  if (Connection::find(db) == nullptr)
    return own.sqlite3_create_function(db, name, arguments, encoding, app, function, step, final);
  return call::sqlite3_create_function_v2(db, name, arguments, encoding, app, function, step, final, nullptr);
}
int sqlite3_create_function16(sqlite3* db, const void* name, int arguments, int encoding, void* app, Step function, Step step,
                              Final final) {
  if (Connection::find(db) == nullptr)
    return own.sqlite3_create_function16(db, name, arguments, encoding, app, function, step, final);
  return call::sqlite3_create_function_v2(db, from_utf16(name, -1).c_str(), arguments, encoding, app, function, step, final,
                                          nullptr);
}
int sqlite3_create_window_function(sqlite3* db, const char* name, int arguments, int encoding, void* app, Step step, Final final,
                                   Final value, Step inverse, Destroy destroy) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr)
    return own.sqlite3_create_window_function(db, name, arguments, encoding, app, step, final, value, inverse, destroy);
  return add(*connection, name, arguments, encoding, {*connection, app, nullptr, step, final, value, inverse, destroy});
}
int sqlite3_overload_function(sqlite3* db, const char* name, int arguments) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_overload_function(db, name, arguments);
  const ReentrancyGuard inside;
  own.sqlite3_overload_function(db, name, arguments);
  return on_inner(*connection, [&](sqlite3* inner) { return own.sqlite3_overload_function(inner, name, arguments); });
}

int sqlite3_create_collation_v2(sqlite3* db, const char* name, int encoding, void* app,
                                int (*compare)(void*, int, const void*, int, const void*), Destroy destroy) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_create_collation_v2(db, name, encoding, app, compare, destroy);
  return add(*connection, name, encoding, {*connection, app, compare, destroy});
}
int sqlite3_create_collation(sqlite3* db, const char* name, int encoding, void* app,
                             int (*compare)(void*, int, const void*, int, const void*)) {
  if (Connection::find(db) == nullptr) return own.sqlite3_create_collation(db, name, encoding, app, compare);
  return call::sqlite3_create_collation_v2(db, name, encoding, app, compare, nullptr);
}
int sqlite3_create_collation16(sqlite3* db, const void* name, int encoding, void* app,
                               int (*compare)(void*, int, const void*, int, const void*)) {
  if (Connection::find(db) == nullptr) return own.sqlite3_create_collation16(db, name, encoding, app, compare);
  return call::sqlite3_create_collation_v2(db, from_utf16(name, -1).c_str(), encoding, app, compare, nullptr);
}

/// What it registers for the program's connection goes to the session's.
int sqlite3_collation_needed(sqlite3* db, void* app, void (*needed)(void*, sqlite3*, int, const char*)) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_collation_needed(db, app, needed);
  connection->hooks.collation = {needed, app};
  return on_inner(*connection, [&](sqlite3* inner) {
    if (needed == nullptr) return own.sqlite3_collation_needed(inner, nullptr, nullptr);
    return own.sqlite3_collation_needed(inner, connection, [](void* data, sqlite3*, int encoding, const char* name) {
      auto& self = *static_cast<Connection*>(data);
      const LoopUnlock others{self.home().loop_lock()};
      self.hooks.collation.needed(self.hooks.collation.app, self.outer(), encoding, name);
    });
  });
}
int sqlite3_collation_needed16(sqlite3* db, void* app, void (*needed)(void*, sqlite3*, int, const void*)) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_collation_needed16(db, app, needed);
  return set_error(
      connection->outer(),
      {SQLITE_ERROR, "sqlite3_collation_needed16 is not supported on an adopted database: use sqlite3_collation_needed"});
}

int sqlite3_create_module_v2(sqlite3* db, const char* name, const sqlite3_module* module, void* app, Destroy destroy) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) {
    Registrations::hear(db, name, module, app);
    return own.sqlite3_create_module_v2(db, name, module, app, destroy);
  }
  const Guard guard{db};
  connection->functions.names.insert(sql::to_lower(name));
  connection->modules.add(db, name, module, app, destroy);
  own.sqlite3_create_module_v2(db, name, module, app, nullptr);  // for tables in temp and attached databases
  return on_inner(*connection, [&](sqlite3* inner) { return own.sqlite3_create_module_v2(inner, name, module, app, nullptr); });
}
int sqlite3_create_module(sqlite3* db, const char* name, const sqlite3_module* module, void* app) {
  return call::sqlite3_create_module_v2(db, name, module, app, nullptr);
}
int sqlite3_drop_modules(sqlite3* db, const char** keep) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_drop_modules(db, keep);
  return set_error(connection->outer(), {SQLITE_ERROR, "sqlite3_drop_modules is not supported on an adopted database"});
}

/// These register a function, which only SQLite's own connection needs: it has the R-Trees.
int sqlite3_rtree_geometry_callback(sqlite3* db, const char* name,
                                    int (*geometry)(sqlite3_rtree_geometry*, int, sqlite3_rtree_dbl*, int*), void* app) {
  const ReentrancyGuard inside;
  return own.sqlite3_rtree_geometry_callback(db, name, geometry, app);
}
int sqlite3_rtree_query_callback(sqlite3* db, const char* name, int (*query)(sqlite3_rtree_query_info*), void* app,
                                 Destroy destroy) {
  const ReentrancyGuard inside;
  return own.sqlite3_rtree_query_callback(db, name, query, app, destroy);
}

/// An extension registers its functions where it is loaded: the session needs them, and SQLite's own connection needs its modules.
int sqlite3_load_extension(sqlite3* db, const char* file, const char* entry, char** error) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_load_extension(db, file, entry, error);
  int allowed = 0;
  sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, -1, &allowed);
  connection->mirror().forget();
  const int loaded = on_inner(*connection, [&](sqlite3* inner) {
    sqlite3_db_config(inner, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, allowed, nullptr);
    const int code = own.sqlite3_load_extension(inner, file, entry, error);
    sqlite3_db_config(inner, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0, nullptr);
    return code;
  });
  if (loaded != SQLITE_OK) return loaded;
  const Guard guard{db};
  const ReentrancyGuard inside;
  Registrations of_extension;
  const int code = own.sqlite3_load_extension(db, file, entry, error);
  of_extension.give_to(connection->modules, db);
  return code;
}

}  // namespace ddb::sqlite::call
