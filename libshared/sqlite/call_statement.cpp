// What a prepared statement is, and what it returns: for SQLite it is the SELECT that stands for it.
#include "sql/rewrite/rewriter.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/endless_queries.hpp"
#include "sqlite/expanded.hpp"
#include "sqlite/mirror.hpp"
#include "sqlite/utf16.hpp"

namespace ddb::sqlite::call {

namespace {

/// Valid as long as the statement, as SQLite's names are.
const void* wide(Statement& statement, const char* text) {
  if (text == nullptr) return nullptr;
  return statement.wide.emplace_back(to_utf16(text)).c_str();
}

const char* text_or_null(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

const char* declared_type(const Statement& statement, int column) {
  const auto& columns = statement.about.columns;
  const auto at = static_cast<size_t>(column);
  return column >= 0 && at < columns.size() ? text_or_null(columns[at].declared_type) : nullptr;
}

/// From where the rows come is asked seldom, and the mirror of the schema tells.
const char* origin(Statement& statement, int column, std::string Origin::* part) {
  if (!statement.origins) statement.origins = statement.connection.fitted_mirror().origins(statement.sql);
  const auto at = static_cast<size_t>(column);
  return column >= 0 && at < statement.origins->size() ? text_or_null((*statement.origins)[at].*part) : nullptr;
}

/// Unlike sqlite3_stmt_readonly(), not true of BEGIN and COMMIT.
bool only_reads(const Statement& statement) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = statement.about.kind;
  return kind == select || kind == explain || (kind == pragma && !statement.writes);
}

/// The opposite of sqlite3_stmt_readonly(), which answers for what EXPLAIN explains.
bool may_change_file(const sql::ParsedStatement& s) {
  using enum sql::StatementKind;
  const size_t explained = s.head.explained;
  if (s.head.kind == explain && explained < s.tokens.size())
    return may_change_file(sql::parse_statement(s.text.substr(s.tokens[explained].offset)));
  if (s.is(0, "ATTACH") || s.is(0, "DETACH")) return false;
  return may_write(s.head) || begins_with_lock(s) || s.head.kind == analyze || s.head.kind == other ||
         (s.head.kind == pragma && s.head.pragma.name == "journal_mode");
}

}  // namespace

int sqlite3_step(sqlite3_stmt* stmt) {
  if (Statement* const statement = Connection::find(stmt)) {
    if (statement->connection.local) return LocalMain::step(stmt);
    if (::sqlite3_stmt_busy(stmt) == 0) statement->connection.expire_verdicts();
    const ReentrancyGuard inside;  // SQLite may prepare the SELECT anew
    return only_reads(*statement) ? own.sqlite3_step(stmt) : statement->connection.open_changes.step(*statement, stmt);
  }
  Connection* const connection = stmt == nullptr ? nullptr : Connection::find(sqlite3_db_handle(stmt));
  if (connection == nullptr) return LocalMain::step(stmt);
  const bool of_attached = connection->beside.is_used() && !connection->modules.are_at_work();
  // A generator reads no schema, so the calls that come back are those of the program's functions.
  const ReentrancyGuard inside{of_attached || connection->modules.are_at_work() || !begins_like_generator(own.sqlite3_sql(stmt))};
  return of_attached ? connection->step_attached(stmt) : own.sqlite3_step(stmt);
}

/// A change whose rows were not all read commits here.
int sqlite3_reset(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return LocalMain::end(stmt, own.sqlite3_reset);
  if (!statement->writes) return own.sqlite3_reset(stmt);
  Connection& connection = statement->connection;
  const Guard guard{connection.outer()};
  const auto ended = connection.open_changes.end(*statement);
  const int code = own.sqlite3_reset(stmt);
  return ended ? code : set_error(connection.outer(), connection.trouble(ended.error()));
}

const char* sqlite3_sql(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  return statement != nullptr ? statement->shown.c_str() : own.sqlite3_sql(stmt);
}

char* sqlite3_expanded_sql(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return own.sqlite3_expanded_sql(stmt);
  const ReentrancyGuard inside;
  char* const select = own.sqlite3_expanded_sql(stmt);
  if (select == nullptr) return nullptr;
  const std::string expanded = expand(statement->shown, select);
  sqlite3_free(select);
  return sqlite3_mprintf("%s", expanded.c_str());
}

int sqlite3_stmt_readonly(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return own.sqlite3_stmt_readonly(stmt);
  const sql::StatementKind kind = statement->about.kind;
  if (kind == sql::StatementKind::select || statement->writes) return statement->writes ? 0 : 1;
  return may_change_file(sql::parse_statement(statement->sql)) ? 0 : 1;
}

int sqlite3_bind_pointer(sqlite3_stmt* stmt, int parameter, void* pointer, const char* type, void (*destroy)(void*)) {
  const int code = own.sqlite3_bind_pointer(stmt, parameter, pointer, type, destroy);
  Statement* const statement = code == SQLITE_OK ? Connection::find(stmt) : nullptr;
  if (statement != nullptr) statement->pointers.bind(static_cast<size_t>(parameter - 1), type);
  return code;
}

int sqlite3_stmt_isexplain(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return own.sqlite3_stmt_isexplain(stmt);
  if (statement->about.kind != sql::StatementKind::explain) return 0;
  const sql::ParsedStatement s = sql::parse_statement(statement->sql);
  // A shell takes 1 for a listing of opcodes, and would cut the table of EXPLAIN ROUTE to its eight columns.
  return s.head.explains_plan ? 2 : s.is(1, "ROUTE") ? 0 : 1;
}

/// The SELECT has a number where the program has a bare question mark.
const char* sqlite3_bind_parameter_name(sqlite3_stmt* stmt, int parameter) {
  const Statement* const statement = Connection::find(stmt);
  const char* const name = own.sqlite3_bind_parameter_name(stmt, parameter);
  if (statement == nullptr || name == nullptr || *name != '?') return name;
  for (const sql::ParameterUse& use : sql::parameter_uses(sql::parse_statement(statement->sql)))
    if (use.text == name) return name;
  return nullptr;
}

int sqlite3_bind_parameter_index(sqlite3_stmt* stmt, const char* name) {
  const int parameter = own.sqlite3_bind_parameter_index(stmt, name);
  return parameter > 0 && call::sqlite3_bind_parameter_name(stmt, parameter) == nullptr ? 0 : parameter;
}

int sqlite3_column_count(sqlite3_stmt* stmt) {
  const Statement* const statement = Connection::find(stmt);
  return statement != nullptr ? static_cast<int>(statement->about.columns.size()) : own.sqlite3_column_count(stmt);
}

int sqlite3_data_count(sqlite3_stmt* stmt) {
  const int count = own.sqlite3_data_count(stmt);
  return count > 0 && Connection::find(stmt) != nullptr ? call::sqlite3_column_count(stmt) : count;
}

const char* sqlite3_column_name(sqlite3_stmt* stmt, int column) {
  const Statement* const statement = Connection::find(stmt);
  if (statement == nullptr) return own.sqlite3_column_name(stmt, column);
  const auto& columns = statement->about.columns;
  return column >= 0 && static_cast<size_t>(column) < columns.size() ? columns[static_cast<size_t>(column)].name.c_str()
                                                                     : nullptr;
}
const void* sqlite3_column_name16(sqlite3_stmt* stmt, int column) {
  Statement* const statement = Connection::find(stmt);
  return statement != nullptr ? wide(*statement, call::sqlite3_column_name(stmt, column))
                              : own.sqlite3_column_name16(stmt, column);
}

const char* sqlite3_column_decltype(sqlite3_stmt* stmt, int column) {
  const Statement* const statement = Connection::find(stmt);
  return statement != nullptr ? declared_type(*statement, column) : own.sqlite3_column_decltype(stmt, column);
}
const void* sqlite3_column_decltype16(sqlite3_stmt* stmt, int column) {
  Statement* const statement = Connection::find(stmt);
  return statement != nullptr ? wide(*statement, declared_type(*statement, column)) : own.sqlite3_column_decltype16(stmt, column);
}

#define DDB_ORIGIN(part, name, name16)                                                                                    \
  const char* name(sqlite3_stmt* stmt, int column) {                                                                      \
    Statement* const statement = Connection::find(stmt);                                                                  \
    return statement != nullptr ? origin(*statement, column, &Origin::part) : own.name(stmt, column);                     \
  }                                                                                                                       \
  const void* name16(sqlite3_stmt* stmt, int column) {                                                                    \
    Statement* const statement = Connection::find(stmt);                                                                  \
    return statement != nullptr ? wide(*statement, origin(*statement, column, &Origin::part)) : own.name16(stmt, column); \
  }
DDB_ORIGIN(database, sqlite3_column_database_name, sqlite3_column_database_name16)
DDB_ORIGIN(table, sqlite3_column_table_name, sqlite3_column_table_name16)
DDB_ORIGIN(column, sqlite3_column_origin_name, sqlite3_column_origin_name16)
#undef DDB_ORIGIN

}  // namespace ddb::sqlite::call
