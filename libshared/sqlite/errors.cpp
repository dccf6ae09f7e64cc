#include "sqlite/errors.hpp"

#include <utility>
#include <vector>

#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite {

namespace {

constexpr std::pair<std::string_view, int> codes_of_states[] = {
    {SqlState::unique_violation, SQLITE_CONSTRAINT_UNIQUE},
    {SqlState::not_null_violation, SQLITE_CONSTRAINT_NOTNULL},
    {SqlState::foreign_key_violation, SQLITE_CONSTRAINT_FOREIGNKEY},
    {SqlState::check_violation, SQLITE_CONSTRAINT_CHECK},
    {SqlState::invalid_character_value_for_cast, SQLITE_MISMATCH},
    {SqlState::integrity_constraint_violation, SQLITE_CONSTRAINT_TRIGGER},
    {SqlState::deadlock_detected, SQLITE_BUSY},
    {SqlState::lock_not_available, SQLITE_BUSY},
    {SqlState::serialization_failure, SQLITE_BUSY_SNAPSHOT},
    {SqlState::insufficient_resources, SQLITE_BUSY},
    {SqlState::query_canceled, SQLITE_BUSY},
    {SqlState::statement_completion_unknown, SQLITE_IOERR},
    {SqlState::connection_failure, SQLITE_IOERR},
    {SqlState::disk_full, SQLITE_FULL},
    {SqlState::program_limit_exceeded, SQLITE_TOOBIG},
    {SqlState::out_of_memory, SQLITE_NOMEM},
    {SqlState::wrong_parameter_count, SQLITE_RANGE},
    {SqlState::read_only_sql_transaction, SQLITE_READONLY},
    {SqlState::data_corrupted, SQLITE_CORRUPT},
    {SqlState::internal_error, SQLITE_INTERNAL},
};

int result_code_of(const sql::SqlError& error) {
  switch (error.error.cause) {
    case Cause::interrupted: return SQLITE_INTERRUPT;
    case Cause::not_authorized: return SQLITE_AUTH;
    case Cause::commit_hook: return SQLITE_CONSTRAINT_COMMITHOOK;
    case Cause::wrong_strict_type: return SQLITE_CONSTRAINT_DATATYPE;
    case Cause::no_such_collation: return SQLITE_ERROR_MISSING_COLLSEQ;
    case Cause::duplicate_key:
      return error.error.about().columns == std::vector<std::string>{"rowid"} ? SQLITE_CONSTRAINT_ROWID
                                                                              : SQLITE_CONSTRAINT_UNIQUE;
    default: break;
  }
  if (error.error.code == Code::failed && error.sqlstate == SqlState::query_canceled)
    return SQLITE_ERROR;  // of a function: no lock is in the way
  for (const auto& [state, code] : codes_of_states)
    if (error.sqlstate == state || error.error.state.text() == state) return code;
  return SQLITE_ERROR;
}

/// An SQLSTATE of the library's own, before SQLite's code.
constexpr std::string_view of_sqlite = "sqlite ";

constexpr std::string_view raise_text = "SELECT ddb_raise(?, ?)";

/// What ddb adds to a message of SQLite's: programs compare texts.
std::string in_words(const sql::SqlError& error, int code) {
  if ((code & 0xff) == SQLITE_BUSY) return "database is locked";
  if (code == SQLITE_READONLY) return "attempt to write a readonly database";
  const std::string& message = error.error.message;
  if (error.error.cause == Cause::virtual_table) return message + ": create it in temp, or in an attached file";
  const bool own = !error.error.hint.empty() && ((code & 0xff) == SQLITE_ERROR || code == SQLITE_IOERR || code == SQLITE_FULL);
  return own ? to_string(error.error) : message;
}

void raise_function(sqlite3_context* context, int, sqlite3_value** values) {
  sqlite3_result_error(context, reinterpret_cast<const char*>(sqlite3_value_text(values[1])), sqlite3_value_bytes(values[1]));
  sqlite3_result_error_code(context, sqlite3_value_int(values[0]));
}

}  // namespace

Trouble trouble_of(const sql::SqlError& error) {
  if (error.sqlstate.starts_with(of_sqlite)) return {std::stoi(error.sqlstate.substr(of_sqlite.size())), error.error.message};
  const int code = result_code_of(error);
  return {code, in_words(error, code)};
}

Trouble trouble_of(const Error& error) {
  const bool is_locked = error.code == Code::busy || error.code == Code::conflict;
  return trouble_of(is_locked ? sql::to_sql_error(error) : sql::SqlError{error, "", std::nullopt});
}

sql::SqlError to_error(const Trouble& trouble) {
  Error error = sql::read_sqlite_message(trouble.code, trouble.message);
  error.message = trouble.message;
  return {std::move(error), std::string{of_sqlite} + std::to_string(trouble.code), std::nullopt};
}

Trouble trouble_at(sqlite3* outer) { return {sqlite3_extended_errcode(outer), sqlite3_errmsg(outer)}; }

bool is_conflict(const sql::SqlError& error) { return error.sqlstate == "40001" || error.sqlstate == "40P01"; }

bool is_passing(const sql::SqlError& error) {
  return is_conflict(error) || error.sqlstate == "53000" || error.error.code == Code::try_again || error.error.code == Code::busy;
}

bool keeps_changes(std::string_view sql, const sql::SqlError& error, int64_t changes) {
  if (!error.sqlstate.starts_with("23")) return false;
  const bool is_of_row = error.sqlstate != "23503" && error.sqlstate != "23000";  // neither a foreign key nor RAISE()
  return changes > 0 || (is_of_row && sql::parse_statement(sql).head.dml.on_conflict == sql::OnConflict::fail);
}

Trouble read_only_trouble() { return {SQLITE_READONLY, sqlite3_errstr(SQLITE_READONLY)}; }
sql::SqlError interrupt_error() { return to_error({SQLITE_INTERRUPT, "interrupted"}); }
bool is_interrupt(const sql::SqlError& error) { return trouble_of(error).code == SQLITE_INTERRUPT; }

void add_raise(sqlite3* outer) {
  own.sqlite3_create_function_v2(outer, "ddb_raise", 2, SQLITE_UTF8, nullptr, raise_function, nullptr, nullptr, nullptr);
}

bool is_raise(sqlite3_stmt* stmt) {
  const char* const sql = own.sqlite3_sql(stmt);
  return sql != nullptr && std::string_view{sql} == raise_text;
}

int set_error(sqlite3* outer, const Trouble& trouble) {
  const ReentrancyGuard inside;
  sqlite3_stmt* stmt = nullptr;
  int code = own.sqlite3_prepare_v2(outer, raise_text.data(), -1, &stmt, nullptr);
  if (code != SQLITE_OK) return code;
  sqlite3_bind_int(stmt, 1, trouble.code);
  sqlite3_bind_text(stmt, 2, trouble.message.data(), static_cast<int>(trouble.message.size()), SQLITE_TRANSIENT);
  code = sqlite3_step(stmt);
  own.sqlite3_finalize(stmt);
  return code;
}

}  // namespace ddb::sqlite
