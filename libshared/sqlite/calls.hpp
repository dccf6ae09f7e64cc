// Lists the functions of SQLite that the library replaces, because the outer connection cannot answer them for an adopted file.
// t/unit/sqlite/calls.cpp classifies every function of sqlite3.h.
#pragma once

#include <sqlite3.h>

#include <cctype>
#include <cstring>

/// X(result, name, parameters, arguments)
#define DDB_SQLITE_CALLS(X) DDB_SQLITE_OPEN_CALLS(X) DDB_SQLITE_OTHER_CALLS(X)

/// These may open an adopted file, some by ATTACH.
#define DDB_SQLITE_OPEN_CALLS(X)                                                                                \
  X(int, sqlite3_open, (const char* name, sqlite3** db), (name, db))                                            \
  X(int, sqlite3_open_v2, (const char* name, sqlite3** db, int flags, const char* vfs), (name, db, flags, vfs)) \
  X(int, sqlite3_exec, (sqlite3 * db, const char* sql, sqlite3_callback callback, void* app, char** error),     \
    (db, sql, callback, app, error))                                                                            \
  X(int, sqlite3_step, (sqlite3_stmt * stmt), (stmt))                                                           \
  X(int, sqlite3_open16, (const void* name, sqlite3** db), (name, db))

#define DDB_SQLITE_OTHER_CALLS(X)                                                                                                \
  X(int, sqlite3_prepare, (sqlite3 * db, const char* sql, int bytes, sqlite3_stmt** stmt, const char** tail),                    \
    (db, sql, bytes, stmt, tail))                                                                                                \
  X(int, sqlite3_prepare_v2, (sqlite3 * db, const char* sql, int bytes, sqlite3_stmt** stmt, const char** tail),                 \
    (db, sql, bytes, stmt, tail))                                                                                                \
  X(int, sqlite3_prepare_v3, (sqlite3 * db, const char* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const char** tail), \
    (db, sql, bytes, flags, stmt, tail))                                                                                         \
  X(int, sqlite3_prepare16, (sqlite3 * db, const void* sql, int bytes, sqlite3_stmt** stmt, const void** tail),                  \
    (db, sql, bytes, stmt, tail))                                                                                                \
  X(int, sqlite3_prepare16_v2, (sqlite3 * db, const void* sql, int bytes, sqlite3_stmt** stmt, const void** tail),               \
    (db, sql, bytes, stmt, tail))                                                                                                \
  X(int, sqlite3_prepare16_v3,                                                                                                   \
    (sqlite3 * db, const void* sql, int bytes, unsigned flags, sqlite3_stmt** stmt, const void** tail),                          \
    (db, sql, bytes, flags, stmt, tail))                                                                                         \
  X(int, sqlite3_reset, (sqlite3_stmt * stmt), (stmt))                                                                           \
  X(int, sqlite3_close, (sqlite3 * db), (db))                                                                                    \
  X(int, sqlite3_close_v2, (sqlite3 * db), (db))                                                                                 \
  X(sqlite3_stmt*, sqlite3_next_stmt, (sqlite3 * db, sqlite3_stmt * stmt), (db, stmt))                                           \
  X(int, sqlite3_finalize, (sqlite3_stmt * stmt), (stmt))                                                                        \
  X(const char*, sqlite3_sql, (sqlite3_stmt * stmt), (stmt))                                                                     \
  X(char*, sqlite3_expanded_sql, (sqlite3_stmt * stmt), (stmt))                                                                  \
  X(int, sqlite3_stmt_readonly, (sqlite3_stmt * stmt), (stmt))                                                                   \
  X(int, sqlite3_stmt_isexplain, (sqlite3_stmt * stmt), (stmt))                                                                  \
  X(const char*, sqlite3_bind_parameter_name, (sqlite3_stmt * stmt, int parameter), (stmt, parameter))                           \
  X(int, sqlite3_bind_parameter_index, (sqlite3_stmt * stmt, const char* name), (stmt, name))                                    \
  X(int, sqlite3_bind_pointer, (sqlite3_stmt * stmt, int parameter, void* pointer, const char* type, void (*destroy)(void*)),    \
    (stmt, parameter, pointer, type, destroy))                                                                                   \
  X(int, sqlite3_column_count, (sqlite3_stmt * stmt), (stmt))                                                                    \
  X(int, sqlite3_data_count, (sqlite3_stmt * stmt), (stmt))                                                                      \
  X(const char*, sqlite3_column_name, (sqlite3_stmt * stmt, int column), (stmt, column))                                         \
  X(const void*, sqlite3_column_name16, (sqlite3_stmt * stmt, int column), (stmt, column))                                       \
  X(const char*, sqlite3_column_decltype, (sqlite3_stmt * stmt, int column), (stmt, column))                                     \
  X(const void*, sqlite3_column_decltype16, (sqlite3_stmt * stmt, int column), (stmt, column))                                   \
  X(const char*, sqlite3_column_database_name, (sqlite3_stmt * stmt, int column), (stmt, column))                                \
  X(const void*, sqlite3_column_database_name16, (sqlite3_stmt * stmt, int column), (stmt, column))                              \
  X(const char*, sqlite3_column_table_name, (sqlite3_stmt * stmt, int column), (stmt, column))                                   \
  X(const void*, sqlite3_column_table_name16, (sqlite3_stmt * stmt, int column), (stmt, column))                                 \
  X(const char*, sqlite3_column_origin_name, (sqlite3_stmt * stmt, int column), (stmt, column))                                  \
  X(const void*, sqlite3_column_origin_name16, (sqlite3_stmt * stmt, int column), (stmt, column))                                \
  X(int, sqlite3_changes, (sqlite3 * db), (db))                                                                                  \
  X(sqlite3_int64, sqlite3_changes64, (sqlite3 * db), (db))                                                                      \
  X(int, sqlite3_total_changes, (sqlite3 * db), (db))                                                                            \
  X(sqlite3_int64, sqlite3_total_changes64, (sqlite3 * db), (db))                                                                \
  X(sqlite3_int64, sqlite3_last_insert_rowid, (sqlite3 * db), (db))                                                              \
  X(void, sqlite3_set_last_insert_rowid, (sqlite3 * db, sqlite3_int64 rowid), (db, rowid))                                       \
  X(int, sqlite3_get_autocommit, (sqlite3 * db), (db))                                                                           \
  X(int, sqlite3_txn_state, (sqlite3 * db, const char* schema), (db, schema))                                                    \
  X(int, sqlite3_file_control, (sqlite3 * db, const char* schema, int operation, void* argument),                                \
    (db, schema, operation, argument))                                                                                           \
  X(int, sqlite3_error_offset, (sqlite3 * db), (db))                                                                             \
  X(void, sqlite3_interrupt, (sqlite3 * db), (db))                                                                               \
  X(int, sqlite3_busy_timeout, (sqlite3 * db, int ms), (db, ms))                                                                 \
  X(int, sqlite3_busy_handler, (sqlite3 * db, int (*handler)(void*, int), void* app), (db, handler, app))                        \
  X(const char*, sqlite3_db_filename, (sqlite3 * db, const char* schema), (db, schema))                                          \
  X(int, sqlite3_db_readonly, (sqlite3 * db, const char* schema), (db, schema))                                                  \
  X(int, sqlite3_table_column_metadata,                                                                                          \
    (sqlite3 * db, const char* schema, const char* table, const char* column, const char** type, const char** collation,         \
     int* not_null, int* primary_key, int* autoincrement),                                                                       \
    (db, schema, table, column, type, collation, not_null, primary_key, autoincrement))                                          \
  X(int, sqlite3_create_function,                                                                                                \
    (sqlite3 * db, const char* name, int arguments, int encoding, void* app,                                                     \
     void (*function)(sqlite3_context*, int, sqlite3_value**), void (*step)(sqlite3_context*, int, sqlite3_value**),             \
     void (*final)(sqlite3_context*)),                                                                                           \
    (db, name, arguments, encoding, app, function, step, final))                                                                 \
  X(int, sqlite3_create_function16,                                                                                              \
    (sqlite3 * db, const void* name, int arguments, int encoding, void* app,                                                     \
     void (*function)(sqlite3_context*, int, sqlite3_value**), void (*step)(sqlite3_context*, int, sqlite3_value**),             \
     void (*final)(sqlite3_context*)),                                                                                           \
    (db, name, arguments, encoding, app, function, step, final))                                                                 \
  X(int, sqlite3_create_function_v2,                                                                                             \
    (sqlite3 * db, const char* name, int arguments, int encoding, void* app,                                                     \
     void (*function)(sqlite3_context*, int, sqlite3_value**), void (*step)(sqlite3_context*, int, sqlite3_value**),             \
     void (*final)(sqlite3_context*), void (*destroy)(void*)),                                                                   \
    (db, name, arguments, encoding, app, function, step, final, destroy))                                                        \
  X(int, sqlite3_create_window_function,                                                                                         \
    (sqlite3 * db, const char* name, int arguments, int encoding, void* app,                                                     \
     void (*step)(sqlite3_context*, int, sqlite3_value**), void (*final)(sqlite3_context*), void (*value)(sqlite3_context*),     \
     void (*inverse)(sqlite3_context*, int, sqlite3_value**), void (*destroy)(void*)),                                           \
    (db, name, arguments, encoding, app, step, final, value, inverse, destroy))                                                  \
  X(int, sqlite3_overload_function, (sqlite3 * db, const char* name, int arguments), (db, name, arguments))                      \
  X(void, sqlite3_result_error_code, (sqlite3_context * context, int code), (context, code))                                     \
  X(void*, sqlite3_user_data, (sqlite3_context * context), (context))                                                            \
  X(int, sqlite3_create_collation,                                                                                               \
    (sqlite3 * db, const char* name, int encoding, void* app, int (*compare)(void*, int, const void*, int, const void*)),        \
    (db, name, encoding, app, compare))                                                                                          \
  X(int, sqlite3_create_collation_v2,                                                                                            \
    (sqlite3 * db, const char* name, int encoding, void* app, int (*compare)(void*, int, const void*, int, const void*),         \
     void (*destroy)(void*)),                                                                                                    \
    (db, name, encoding, app, compare, destroy))                                                                                 \
  X(int, sqlite3_create_collation16,                                                                                             \
    (sqlite3 * db, const void* name, int encoding, void* app, int (*compare)(void*, int, const void*, int, const void*)),        \
    (db, name, encoding, app, compare))                                                                                          \
  X(int, sqlite3_collation_needed, (sqlite3 * db, void* app, void (*needed)(void*, sqlite3*, int, const char*)),                 \
    (db, app, needed))                                                                                                           \
  X(int, sqlite3_collation_needed16, (sqlite3 * db, void* app, void (*needed)(void*, sqlite3*, int, const void*)),               \
    (db, app, needed))                                                                                                           \
  X(int, sqlite3_create_module, (sqlite3 * db, const char* name, const sqlite3_module* module, void* app),                       \
    (db, name, module, app))                                                                                                     \
  X(int, sqlite3_create_module_v2,                                                                                               \
    (sqlite3 * db, const char* name, const sqlite3_module* module, void* app, void (*destroy)(void*)),                           \
    (db, name, module, app, destroy))                                                                                            \
  X(int, sqlite3_drop_modules, (sqlite3 * db, const char** keep), (db, keep))                                                    \
  X(int, sqlite3_load_extension, (sqlite3 * db, const char* file, const char* entry, char** error), (db, file, entry, error))    \
  X(int, sqlite3_set_authorizer,                                                                                                 \
    (sqlite3 * db, int (*authorize)(void*, int, const char*, const char*, const char*, const char*), void* app),                 \
    (db, authorize, app))                                                                                                        \
  X(int, sqlite3_trace_v2, (sqlite3 * db, unsigned mask, int (*trace)(unsigned, void*, void*, void*), void* app),                \
    (db, mask, trace, app))                                                                                                      \
  X(void*, sqlite3_trace, (sqlite3 * db, void (*trace)(void*, const char*), void* app), (db, trace, app))                        \
  X(void*, sqlite3_profile, (sqlite3 * db, void (*profile)(void*, const char*, sqlite3_uint64), void* app), (db, profile, app))  \
  X(void, sqlite3_progress_handler, (sqlite3 * db, int steps, int (*progress)(void*), void* app), (db, steps, progress, app))    \
  X(void*, sqlite3_commit_hook, (sqlite3 * db, int (*hook)(void*), void* app), (db, hook, app))                                  \
  X(void*, sqlite3_rollback_hook, (sqlite3 * db, void (*hook)(void*), void* app), (db, hook, app))                               \
  X(void*, sqlite3_update_hook, (sqlite3 * db, void (*hook)(void*, int, const char*, const char*, sqlite3_int64), void* app),    \
    (db, hook, app))                                                                                                             \
  X(int, sqlite3_rtree_geometry_callback,                                                                                        \
    (sqlite3 * db, const char* name, int (*geometry)(sqlite3_rtree_geometry*, int, sqlite3_rtree_dbl*, int*), void* app),        \
    (db, name, geometry, app))                                                                                                   \
  X(int, sqlite3_rtree_query_callback,                                                                                           \
    (sqlite3 * db, const char* name, int (*query)(sqlite3_rtree_query_info*), void* app, void (*destroy)(void*)),                \
    (db, name, query, app, destroy))                                                                                             \
  X(int, sqlite3_limit, (sqlite3 * db, int id, int value), (db, id, value))                                                      \
  X(int, sqlite3_blob_open,                                                                                                      \
    (sqlite3 * db, const char* schema, const char* table, const char* column, sqlite3_int64 rowid, int flags,                    \
     sqlite3_blob** blob),                                                                                                       \
    (db, schema, table, column, rowid, flags, blob))                                                                             \
  X(int, sqlite3_blob_reopen, (sqlite3_blob * blob, sqlite3_int64 rowid), (blob, rowid))                                         \
  X(int, sqlite3_blob_close, (sqlite3_blob * blob), (blob))                                                                      \
  X(void*, sqlite3_preupdate_hook, (sqlite3 * db, ddb::sqlite::PreupdateHook hook, void* app), (db, hook, app))                  \
  X(int, sqlite3_preupdate_old, (sqlite3 * db, int column, sqlite3_value** value), (db, column, value))                          \
  X(int, sqlite3_preupdate_new, (sqlite3 * db, int column, sqlite3_value** value), (db, column, value))                          \
  X(int, sqlite3_preupdate_count, (sqlite3 * db), (db))                                                                          \
  X(int, sqlite3_preupdate_depth, (sqlite3 * db), (db))                                                                          \
  X(sqlite3*, sqlite3_context_db_handle, (sqlite3_context * context), (context))                                                 \
  X(int, sqlite3_blob_bytes, (sqlite3_blob * blob), (blob))                                                                      \
  X(int, sqlite3_blob_read, (sqlite3_blob * blob, void* to, int bytes, int offset), (blob, to, bytes, offset))                   \
  X(int, sqlite3_blob_write, (sqlite3_blob * blob, const void* from, int bytes, int offset), (blob, from, bytes, offset))        \
  X(sqlite3_backup*, sqlite3_backup_init, (sqlite3 * to, const char* to_name, sqlite3* from, const char* from_name),             \
    (to, to_name, from, from_name))                                                                                              \
  X(int, sqlite3_vtab_on_conflict, (sqlite3 * db), (db))                                                                         \
  X(int, sqlite3_backup_finish, (sqlite3_backup * backup), (backup))                                                             \
  X(unsigned char*, sqlite3_serialize, (sqlite3 * db, const char* schema, sqlite3_int64* bytes, unsigned flags),                 \
    (db, schema, bytes, flags))                                                                                                  \
  X(int, sqlite3_deserialize,                                                                                                    \
    (sqlite3 * db, const char* schema, unsigned char* data, sqlite3_int64 bytes, sqlite3_int64 room, unsigned flags),            \
    (db, schema, data, bytes, room, flags))

namespace ddb::sqlite {

using PreupdateHook = void (*)(void*, sqlite3*, int, const char*, const char*, sqlite3_int64, sqlite3_int64);

/// Whether the SQL, which may be nullptr, has the word ATTACH. It needs nothing but the C library.
inline bool may_attach(const char* sql) {
  while (sql != nullptr && (sql = strcasestr(sql, "attach")) != nullptr) {
    sql += strlen("attach");
    if (isalnum(static_cast<unsigned char>(*sql)) == 0 && *sql != '_') return true;
  }
  return false;
}

/// One function for each. nullptr: an older SQLite has none.
struct Calls {
// A member's name takes no parentheses. NOLINTNEXTLINE(bugprone-macro-parentheses)
#define DDB_SQLITE_MEMBER(result, name, parameters, arguments) decltype(&::name) name = nullptr;
  DDB_SQLITE_CALLS(DDB_SQLITE_MEMBER)
#undef DDB_SQLITE_MEMBER
  /// sqlite3_db_config(), whose arguments are of any number, for options that are on or off. `on`: negative asks. False: SQLite is to
  /// hear of it, too, and to answer.
  bool (*configure)(sqlite3* db, int option, int on, int* now) = nullptr;
};

/// What the preloaded library asks the other one for, by name: given SQLite's own functions, it returns those to call instead, for all
/// databases. Once.
using Attach = const Calls*(const Calls* own);
inline constexpr const char* attach_name = "ddb_sqlite_attach";

/// SQLite's own, for the library itself. Before attach: as the linker finds them.
extern Calls own;

}  // namespace ddb::sqlite
