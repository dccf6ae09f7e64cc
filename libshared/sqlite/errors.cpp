#include "sqlite/errors.hpp"

#include <array>

#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite {

namespace {

struct State {
  std::string_view sqlstate;
  std::string_view part;  // of the message; empty: any
  int code;
};
constexpr std::array<State, 25> states{{{"23505", ".rowid", SQLITE_CONSTRAINT_ROWID},
                                        {"23505", "", SQLITE_CONSTRAINT_UNIQUE},
                                        {"23502", "", SQLITE_CONSTRAINT_NOTNULL},
                                        {"23503", "", SQLITE_CONSTRAINT_FOREIGNKEY},
                                        {"23514", "", SQLITE_CONSTRAINT_CHECK},
                                        {"22018", "datatype mismatch", SQLITE_MISMATCH},
                                        {"22018", "cannot store", SQLITE_CONSTRAINT_DATATYPE},
                                        {"22018", "", SQLITE_MISMATCH},
                                        {"23000", "", SQLITE_CONSTRAINT_TRIGGER},
                                        {"40P01", "", SQLITE_BUSY},
                                        {"55P03", "", SQLITE_BUSY},
                                        {"40001", "", SQLITE_BUSY_SNAPSHOT},
                                        {"53000", "", SQLITE_BUSY},
                                        {"57014", "interrupt", SQLITE_INTERRUPT},
                                        {"57014", "", SQLITE_BUSY},
                                        {"40003", "", SQLITE_IOERR},
                                        {"08006", "", SQLITE_IOERR},
                                        {"53100", "", SQLITE_FULL},
                                        {"54000", "", SQLITE_TOOBIG},
                                        {"42704", "no such collation", SQLITE_ERROR_MISSING_COLLSEQ},
                                        {"53200", "", SQLITE_NOMEM},
                                        {"07001", "", SQLITE_RANGE},
                                        {"25006", "", SQLITE_READONLY},
                                        {"XX001", "", SQLITE_CORRUPT},
                                        {"XX000", "", SQLITE_INTERNAL}}};

/// An SQLSTATE of the library's own, before SQLite's code.
constexpr std::string_view of_sqlite = "sqlite ";

constexpr std::string_view raise_text = "SELECT ddb_raise(?, ?)";

/// What ddb adds to a message of SQLite's: programs compare texts.
std::string in_words(const sql::SqlError& error, int code) {
  if ((code & 0xff) == SQLITE_BUSY) return "database is locked";
  if (code == SQLITE_READONLY) return "attempt to write a readonly database";
  std::string message = error.error.message;
  if ((code & 0xff) == SQLITE_CONSTRAINT) {
    if (const size_t more = message.find(": a row with"); more != std::string::npos) message.resize(more);
    return message;
  }
  if (message.contains(" tables are not supported: ")) return message + ": create it in temp, or in an attached file";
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
  int code = SQLITE_ERROR;
  for (const auto& [sqlstate, part, known] : states) {
    if (error.sqlstate != sqlstate || !error.error.message.contains(part)) continue;
    code = known;
    break;
  }
  if (error.error.message == "not authorized") code = SQLITE_AUTH;
  if (error.error.message == sqlite3_errstr(SQLITE_READONLY)) code = SQLITE_READONLY;
  if (error.error.message == "interrupted") code = SQLITE_INTERRUPT;
  if (code == SQLITE_CONSTRAINT_TRIGGER && error.error.message == commit_refused) code = SQLITE_CONSTRAINT_COMMITHOOK;
  return {code, in_words(error, code)};
}

Trouble trouble_of(const Error& error) {
  const bool is_locked = error.code == Code::busy || error.code == Code::conflict;
  return trouble_of(is_locked ? sql::to_sql_error(error) : sql::SqlError{error, "", std::nullopt});
}

sql::SqlError to_error(const Trouble& trouble) {
  return {{Code::failed, trouble.message, {}, {}}, std::string{of_sqlite} + std::to_string(trouble.code), std::nullopt};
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
