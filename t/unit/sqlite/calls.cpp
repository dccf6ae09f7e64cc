// Every function of sqlite3.h: replaced, or right as it is for an adopted database, and why.
#include "sqlite/calls.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>
#include <string>

namespace {

struct Group {
  const char* why;
  const char* names;  // without sqlite3_
};
/// Those that call SQLite's own.
constexpr Group as_they_are[] = {
    {"of no database: memory, texts, settings and files of the process",
     "activate_cerod auto_extension cancel_auto_extension compileoption_get compileoption_used complete "
     "complete16 config create_filename database_file_object enable_shared_cache errstr filename_database "
     "filename_journal filename_wal free free_filename free_table global_recover hard_heap_limit64 initialize "
     "keyword_check keyword_count keyword_name libversion libversion_number log malloc malloc64 memory_alarm "
     "memory_highwater memory_used mprintf msize mutex_alloc mutex_enter mutex_free mutex_held mutex_leave "
     "mutex_notheld mutex_try os_end os_init randomness realloc realloc64 release_memory reset_auto_extension "
     "shutdown sleep snprintf soft_heap_limit soft_heap_limit64 sourceid status status64 str_append "
     "str_appendall str_appendchar str_appendf str_errcode str_finish str_length str_new str_reset str_value "
     "str_vappendf strglob stricmp strlike strnicmp test_control thread_cleanup threadsafe uri_boolean "
     "uri_int64 uri_key uri_parameter value_dup value_free vfs_find vfs_register vfs_unregister vmprintf "
     "vsnprintf win32_set_directory win32_set_directory16 win32_set_directory8"},
    {"of the SELECT that stands for a statement: it has the same parameters and rows",
     "bind_blob bind_blob64 bind_double bind_int bind_int64 bind_null bind_parameter_count "
     "bind_text bind_text16 bind_text64 bind_value bind_zeroblob bind_zeroblob64 clear_bindings column_blob "
     "column_bytes column_bytes16 column_double column_int column_int64 column_text column_text16 column_type "
     "column_value db_handle expired normalized_sql stmt_busy stmt_scanstatus "
     "stmt_scanstatus_reset stmt_status transfer_bindings"},
    {"of values and contexts, wherever a function runs",
     "aggregate_context aggregate_count get_auxdata result_blob result_blob64 result_double "
     "result_error result_error16 result_error_nomem result_error_toobig result_int "
     "result_int64 result_null result_pointer result_subtype result_text result_text16 result_text16be "
     "result_text16le result_text64 result_value result_zeroblob result_zeroblob64 set_auxdata value_blob "
     "value_bytes value_bytes16 value_double value_encoding value_frombind value_int value_int64 "
     "value_nochange value_numeric_type value_pointer value_subtype value_text value_text16 value_text16be "
     "value_text16le value_type"},
    {"of a virtual table's module, on the connection where it is registered",
     "declare_vtab vtab_collation vtab_config vtab_distinct vtab_in vtab_in_first vtab_in_next vtab_nochange "
     "vtab_rhs_value"},
    {"of SQLite's own connection: its errors, mutex and settings are the program's",
     "backup_pagecount backup_remaining backup_step db_cacheflush db_mutex db_name "
     "db_release_memory db_status enable_load_extension errcode errmsg errmsg16 extended_errcode "
     "extended_result_codes get_table system_errno unlock_notify"},
    {"of a file's log and pages, which an adopted database has not: they succeed, and nothing is to be done",
     "autovacuum_pages snapshot_cmp snapshot_free snapshot_get snapshot_open snapshot_recover "
     "wal_autocheckpoint wal_checkpoint wal_checkpoint_v2 wal_hook"},
    {"of versions after 3.40, for the reasons above",
     "carray_bind carray_bind_v2 db_status64 get_clientdata incomplete is_interrupted result_str set_clientdata set_errmsg "
     "setlk_timeout stmt_scanstatus_v2 str_free str_truncate"},
    {"it explains the SELECT that stands for the statement, and changes no row", "stmt_explain"},
    {"a write to a blob is reported as the UPDATE that it is here", "preupdate_blobwrite"},
};

std::set<std::string> replaced() {
  std::set<std::string> names{"sqlite3_db_config"};  // in the preloaded library itself: it has arguments of any number
#define DDB_SQLITE_NAME(result, name, parameters, arguments) names.insert(#name);
  DDB_SQLITE_CALLS(DDB_SQLITE_NAME)
#undef DDB_SQLITE_NAME
  return names;
}

std::set<std::string> declared() {
  std::ifstream file{"/usr/include/sqlite3.h"};
  const std::string text{std::istreambuf_iterator<char>{file}, {}};
  const std::regex function{R"(SQLITE_API[^;{]*?\b(sqlite3_\w+)\s*\()"};
  std::set<std::string> names;
  // One declaration at a time: std::regex recurses.
  for (size_t at = 0; (at = text.find("\nSQLITE_API", at)) != std::string::npos; ++at) {
    const std::string one = text.substr(at + 1, text.find(';', at) - at);
    std::smatch found;
    if (std::regex_search(one, found, function)) names.insert(found[1]);
  }
  return names;
}

}  // namespace

TEST_CASE("every function of sqlite3.h is either replaced or right as it is") {
  std::set<std::string> known = replaced();
  for (const Group& group : as_they_are) {
    std::istringstream names{group.names};
    for (std::string name; names >> name;) CHECK_MESSAGE(known.insert("sqlite3_" + name).second, name);
  }
  const auto all = declared();
  if (all.empty()) return;  // no header where it is usually
  CHECK(all.size() > 200);
  for (const auto& name : all) CHECK_MESSAGE(known.contains(name), name << " is new: see libshared/sqlite/calls.hpp");
}
