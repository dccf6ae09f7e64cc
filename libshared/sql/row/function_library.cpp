#include "sql/row/function_library.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <atomic>
#include <string>

#include "sql/parse/head.hpp"
#include "sql/parse/parse_counts.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/parse/table_collations.hpp"
#include "sql/row/limited_change.hpp"
#include "sql/row/prepare_hook.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

namespace {

std::atomic<FunctionLibrary> library_in_use{nullptr};

/// The parser of SQLite 3.46 to 3.51 takes any depth, and what recurses over its tree would overflow a session's stack.
bool is_nested_too_deeply(std::string_view sql) {
  constexpr std::ptrdiff_t parentheses_max = 500;
  if (std::ssize(sql) <= parentheses_max || sqlite3_libversion_number() < 3'046'000 ||
      std::ranges::count(sql, '(') <= parentheses_max)
    return false;
  return parentheses_depth(sql) > parentheses_max;
}

bool is_about_limit(const Error& error) {
  return error.cause == Cause::syntax && (equal_nocase(error.about().name, "ORDER") || equal_nocase(error.about().name, "LIMIT"));
}

/// From 3.44 on, SQLite compiles the generated columns of a new table while the statement runs, which cannot be repeated.
void add_collations_of_table(sqlite3* db, std::string_view sql) {
  if (sqlite3_libversion_number() < 3'044'000) return;
  for (const std::string& name : table_collations(sql)) {
    sqlite3_stmt* probe = nullptr;
    (void)prepare_with_library(db, "SELECT '' < '' COLLATE " + quote_name(name), 0, &probe);
    sqlite3_finalize(probe);
  }
}

}  // namespace

void use_function_library(FunctionLibrary library) { library_in_use = library; }

int prepare_with_library(sqlite3* db, std::string_view sql, unsigned flags, sqlite3_stmt** statement, const char** tail) {
  if (is_nested_too_deeply(sql)) return prepare_with_library(db, failing_query("parser stack overflow"), flags, statement);
  add_collations_of_table(db, sql);
  for (Error last;;) {
    ++parse_counts.prepares;
    const int code = sqlite3_prepare_v3(db, sql.data(), static_cast<int>(sql.size()), flags, statement, tail);
    if (code == SQLITE_OK) return code;
    const FunctionLibrary library = library_in_use;
    const Error error = sqlite_error(db);
    if (error != last && is_about_limit(error)) {
      const ParsedStatement s = parse_statement(sql.substr(0, sql.find('\0')));
      if (const auto rewritten = with_limit_in_subquery(db, s)) {
        if (tail != nullptr) *tail = sql.data() + s.tail;
        return prepare_with_library(db, *rewritten, flags, statement);
      }
      last = error;  // once more, to restore the connection's error
      continue;
    }
    const bool is_collation = error.cause == Cause::no_such_collation;
    if (library == nullptr || (!is_collation && error.cause != Cause::no_such_function) || error == last) return code;
    library(db, is_collation ? Missed::collation : Missed::function, to_lower(error.about().name));
    last = error;
  }
}

Result<void> run_with_library(sqlite3* db, std::string_view sql) {
  return PrepareHook::run(db, sql).and_then([&] { return run_declared(db, sql); });
}

Result<void> run_declared(sqlite3* db, std::string_view sql) {
  const std::string text{sql};  // SQLite copies a text that does not end with a zero
  for (const char* rest = text.c_str(); *rest != '\0';) {
    sqlite3_stmt* statement = nullptr;
    const char* const begin = rest;
    CollationStandIns stand_ins{db};
    while (prepare_with_library(db, {begin, text.c_str() + text.size() + 1}, 0, &statement, &rest) != SQLITE_OK)
      if (!stand_ins.add_missed_by(begin)) return std::unexpected(sqlite_error(db));
    while (statement != nullptr && sqlite3_step(statement) == SQLITE_ROW) {
    }
    if (sqlite3_finalize(statement) != SQLITE_OK) return std::unexpected(sqlite_error(db));
  }
  return {};
}

void add_called_functions(sqlite3* db, std::string_view sql) {
  const ExpressionUses uses = ExpressionUses::decode(parse_statement(sql), 0);
  for (const auto& function : uses.functions) (void)Query::prepare(db, "SELECT " + quote_name(function.first) + "()");
}

}  // namespace ddb::sql
