#include "sqlite/mirror.hpp"

#include <cstring>
#include <set>

#include "sql/parse/foreign_messages.hpp"
#include "sql/read/generate_series.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/write/temporary_triggers.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

namespace {

void nothing(sqlite3_context*, int, sqlite3_value**) {}
void no_result(sqlite3_context*) {}
int same(void*, int, const void*, int, const void*) { return 0; }

std::string text_of(const char* text) { return text == nullptr ? "" : text; }

/// Passes SQLite's questions on to the program, and notes what it wants ignored.
struct AuthorizerProxy {
  Authorizer authorizer;
  bool hides = false;    // a part of the statement
  bool ignores = false;  // all of it
  static int ask(void* proxy, int action, const char* a, const char* b, const char* c, const char* trigger) {
    auto& self = *static_cast<AuthorizerProxy*>(proxy);
    const int said = self.authorizer.authorize(self.authorizer.app, action, a, b, c, trigger);
    if (said != SQLITE_IGNORE || action == SQLITE_DELETE) return said;  // SQLite deletes the rows all the same
    const bool part = action == SQLITE_READ || action == SQLITE_UPDATE || action == SQLITE_FUNCTION || action == SQLITE_SELECT ||
                      action == SQLITE_RECURSIVE || trigger != nullptr;
    (part ? self.hides : self.ignores) = true;
    return said;
  }
};

template <class Body>
void each_row(sqlite3* db, std::string_view query, Body body) {
  const auto rows = sql::Query::prepare(db, query);
  while (rows && rows->step() == SQLITE_ROW) body(*rows);
}

}  // namespace

Mirror::~Mirror() { ::sqlite3_close(db_); }

/// The mirror only prepares statements, so a function needs its name and kind alone.
void Mirror::copy_functions(sqlite3* inner) {
  std::set<std::string> known;
  each_row(db_, "PRAGMA function_list", [&](const sql::Query& row) { known.insert(row.text(0) + "/" + row.text(4)); });
  each_row(inner, "PRAGMA function_list", [&](const sql::Query& row) {
    const std::string name = row.text(0);
    const int arguments = static_cast<int>(row.integer(4));
    if (known.contains(name + "/" + row.text(4))) return;
    if (row.text(2) == "s")
      own.sqlite3_create_function_v2(db_, name.c_str(), arguments, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr, nothing, nullptr,
                                     nullptr, nullptr);
    else
      own.sqlite3_create_window_function(db_, name.c_str(), arguments, SQLITE_UTF8, nullptr, nothing, no_result, no_result,
                                         nothing, nullptr);
  });
}

void Mirror::fit(const std::shared_ptr<const sql::Schema>& schema, sqlite3* inner) {
  if (schema == schema_ && db_ != nullptr) return;
  ::sqlite3_close(db_);
  db_ = nullptr;
  if (own.sqlite3_open_v2(":memory:", &db_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr) != SQLITE_OK) return;
  schema_ = schema;
  copy_functions(inner);
  sql::add_generate_series(db_);
  own.sqlite3_collation_needed(db_, nullptr, [](void*, sqlite3* db, int, const char* name) {
    own.sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, same, nullptr);
  });
  const auto run = [&](const std::string& sql) { (void)sql::run_with_library(db_, sql); };
  run("BEGIN");
  // If the module is SQLite's own, its table and shadow tables take their names first. Otherwise the stand-in does.
  for (const auto& [id, view] : schema->objects())
    if (const auto table = sql::module_table(view)) run(table->sql);
  for (const auto& [id, table] : schema->tables) run(sql::declarable_sql(table));
  for (const auto& [id, table] : schema->tables)
    for (const sql::Index& index : table.indexes) run(sql::declarable_sql(table, index));
  for (const auto& [id, view] : schema->objects()) run(sql::declarable_sql(view));
  for (const auto& [id, trigger] : sql::stored_triggers(*schema)) run(sql::declarable_sql(trigger));
  run("PRAGMA writable_schema = ON");  // the sqlite3 shell has a table sqlite_parameters
  // SQLite keeps these without the word TEMP, which an index does not take.
  each_row(inner,
           "SELECT iif(type = 'index', sql, 'CREATE TEMP' || substr(sql, 7)) FROM sqlite_temp_schema WHERE sql NOT NULL AND name "
           "NOT GLOB '$$*'",
           [&](const sql::Query& object) { run(object.text(0)); });
  each_row(inner, sql::TemporaryTriggers::definitions_query(), [&](const sql::Query& trigger) { run(trigger.text(0)); });
  run("PRAGMA writable_schema = OFF");
  run("COMMIT");
}

std::vector<Origin> Mirror::origins(const std::string& sql) const {
  std::vector<Origin> found;
  sqlite3_stmt* stmt = nullptr;
  if (own.sqlite3_prepare_v2(db_, sql.c_str(), -1, &stmt, nullptr) != SQLITE_OK) return found;
  for (int i = 0; i < own.sqlite3_column_count(stmt); ++i) {
    found.push_back({text_of(own.sqlite3_column_database_name(stmt, i)), text_of(own.sqlite3_column_table_name(stmt, i)),
                     text_of(own.sqlite3_column_origin_name(stmt, i))});
  }
  own.sqlite3_finalize(stmt);
  return found;
}

Verdict Mirror::authorize(const std::string& sql, const Authorizer& authorizer) const {
  AuthorizerProxy proxy{authorizer};
  own.sqlite3_set_authorizer(db_, AuthorizerProxy::ask, &proxy);
  sqlite3_stmt* stmt = nullptr;
  const int code = own.sqlite3_prepare_v2(db_, sql.c_str(), -1, &stmt, nullptr);
  const std::string message = sqlite3_errmsg(db_);
  own.sqlite3_finalize(stmt);
  own.sqlite3_set_authorizer(db_, nullptr, nullptr);
  if (code != SQLITE_OK && sql::read_sqlite_message(code, message).cause == Cause::not_authorized)
    return {.denied = Trouble{code, message}};
  // NULL in place of a column, or a change that is left out: the session has no such thing.
  if (proxy.hides)
    return {.denied =
                Trouble{SQLITE_AUTH, "not authorized: an adopted database denies a statement of which a part is to be ignored"}};
  return {.ignored = proxy.ignores, .whole = code == SQLITE_OK};
}

std::optional<Trouble> Mirror::beyond(const std::string& sql, const std::map<int, int>& limits) const {
  std::map<int, int> before;
  for (const auto& [id, value] : limits) before[id] = own.sqlite3_limit(db_, id, value);
  sqlite3_stmt* stmt = nullptr;
  const int code = own.sqlite3_prepare_v2(db_, sql.c_str(), -1, &stmt, nullptr);
  const std::string message = sqlite3_errmsg(db_);
  own.sqlite3_finalize(stmt);
  for (const auto& [id, value] : before) own.sqlite3_limit(db_, id, value);
  // Of others the session tells.
  if (code == SQLITE_OK || sql::read_sqlite_message(code, message).cause != Cause::over_sqlite_limit) return std::nullopt;
  return Trouble{code, message};
}

}  // namespace ddb::sqlite
