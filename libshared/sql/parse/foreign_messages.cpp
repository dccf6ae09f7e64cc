#include "sql/parse/foreign_messages.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "sql/parse/hidden_names.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

/// In a pattern, % stands for any text, and @ for one token.
struct KnownMessage {
  std::string_view pattern;
  SqlState state;
  Cause cause = Cause::none;
};

/// The messages of SQLITE_ERROR. The first that matches counts.
constexpr KnownMessage known_messages[] = {
    {R"(near "%": syntax error)", SqlState::syntax_error, Cause::syntax},
    {"incomplete input", SqlState::syntax_error, Cause::incomplete_input},
    {"unrecognized token: %", SqlState::syntax_error},
    {"fts5: syntax error%", SqlState::syntax_error},
    {"syntax error after column name %", SqlState::syntax_error},
    {"parser stack overflow", SqlState::general_error, Cause::nested_too_deeply},
    {"Recursion limit", SqlState::general_error, Cause::nested_too_deeply},
    {"no such table: %", SqlState::undefined_table, Cause::no_such_table},
    {"no such view: %", SqlState::undefined_table, Cause::no_such_view},
    {"no such index: %", SqlState::undefined_object, Cause::no_such_index},
    {"no such trigger: %", SqlState::undefined_object, Cause::no_such_object},
    {"no such column: %", SqlState::undefined_column, Cause::no_such_column},
    {"no such table column: %", SqlState::undefined_column, Cause::no_such_column},
    {"no such function: %", SqlState::undefined_function, Cause::no_such_function},
    {"unknown function: %()", SqlState::undefined_function, Cause::no_such_function},
    {"no such collation sequence: %", SqlState::undefined_object, Cause::no_such_collation},
    {"no such savepoint: %", SqlState::invalid_savepoint_specification, Cause::no_such_savepoint},
    {"no such %", SqlState::general_error, Cause::no_such_object},
    {"unknown database %", SqlState::invalid_schema_name, Cause::no_such_schema},
    {"ambiguous column name: %", SqlState::ambiguous_column, Cause::ambiguous_column},
    {"CHECK constraint failed", SqlState::check_violation},  // this and the next of ADD COLUMN
    {"Cannot add a NOT NULL column with default value NULL", SqlState::not_null_violation},
    {"duplicate column name: %", SqlState::duplicate_column, Cause::duplicate_column},
    {"table @ already exists", SqlState::duplicate_table, Cause::duplicate_table},
    {"view @ already exists", SqlState::duplicate_table},
    {"trigger @ already exists", SqlState::duplicate_table},
    {"index % already exists", SqlState::duplicate_table},
    {"there is already %", SqlState::duplicate_table},
    {"table % has no column named %", SqlState::undefined_column, Cause::no_such_column},
    {"table % has @ columns but @ values were supplied", SqlState::syntax_error},
    {"table % has @ values for @ columns", SqlState::syntax_error},
    {"table % has more than one primary key", SqlState::invalid_table_definition},
    {"@ values for @ columns", SqlState::syntax_error},
    {"@ @ BY term out of range - should be between 1 and @", SqlState::invalid_column_reference},
    {"ON CONFLICT clause does not match any PRIMARY KEY or UNIQUE constraint", SqlState::invalid_column_reference},
    {"@ ON CONFLICT clause does not match any PRIMARY KEY or UNIQUE constraint", SqlState::invalid_column_reference},
    {"aggregate functions are not allowed in the GROUP BY clause", SqlState::grouping_error},
    {"parameters are not allowed in views", SqlState::syntax_error},
    {"qualified table names are not allowed on %", SqlState::syntax_error},
    {"the @ @ clause is not allowed on %", SqlState::syntax_error},
    {"AUTOINCREMENT is only allowed on %", SqlState::syntax_error},
    {"AUTOINCREMENT not allowed on %", SqlState::syntax_error},
    {"DISTINCT is not supported for window functions", SqlState::feature_not_supported},
    {"wrong number of arguments to function %()", SqlState::general_error, Cause::wrong_argument_count},
    {"@() may not be used as a window function", SqlState::general_error, Cause::no_window_function},
    {"non-deterministic %", SqlState::general_error, Cause::not_deterministic},
    {"foreign key mismatch - %", SqlState::invalid_foreign_key, Cause::no_parent_key},
    {"argument of ntile must be a positive integer", "22014"},
    {"second argument to nth_value must be a positive integer", "22016"},
    {"frame @ offset must be a non-negative @", SqlState::invalid_preceding_or_following_size},
    {"misuse of window function %", SqlState::windowing_error},
    {"misuse of aggregate%", SqlState::grouping_error},
    {"unknown column % in foreign key definition", SqlState::undefined_column},
    {"views may not be indexed", SqlState::wrong_object_type},
    {"Cannot add a column to a view", SqlState::wrong_object_type},
    {"use DROP @ to delete %", SqlState::wrong_object_type},
    {"cannot UPDATE generated column %", SqlState::generated_always},
    {"cannot INSERT into generated column %", SqlState::generated_always},
    {"cannot modify % because it is a view", SqlState::object_not_in_prerequisite_state},
    {"subqueries prohibited in %", SqlState::feature_not_supported},
    {"default value of column % is not constant", SqlState::feature_not_supported},
    {"generated column loop on %", SqlState::invalid_object_definition},
    {"malformed JSON", SqlState::invalid_text_representation},
    {"integer overflow", SqlState::numeric_value_out_of_range},
    {"cannot start a transaction within a transaction", SqlState::active_sql_transaction},
    {"cannot @ - no transaction is active", SqlState::no_active_sql_transaction},
    {"authorizer malfunction", SqlState::general_error, Cause::not_authorized},
    {"not authorized to use function: %", SqlState::general_error, Cause::not_authorized},
    {"too many %", SqlState::general_error, Cause::over_sqlite_limit},
    {"Expression tree is too large %", SqlState::general_error, Cause::over_sqlite_limit},
};

using Captures = std::vector<std::string_view>;

/// Returns what each % and @ stands for. A % ends where the words after it first occur, except the last one. Takes linear time.
std::optional<Captures> match_message(std::string_view pattern, std::string_view text) {
  Captures captures;
  for (;;) {
    const size_t hole = pattern.find_first_of("%@");
    if (hole == std::string_view::npos) return pattern == text ? std::optional{captures} : std::nullopt;
    if (!text.starts_with(pattern.substr(0, hole))) return std::nullopt;
    const bool is_token = pattern[hole] == '@';
    text.remove_prefix(hole);
    pattern.remove_prefix(hole + 1);
    const std::string_view next = pattern.substr(0, pattern.find_first_of("%@"));
    const size_t size = is_token ? Lexer{text}.next().end() : next == pattern ? text.rfind(next) : text.find(next);
    if (size == std::string_view::npos) return std::nullopt;
    captures.push_back(text.substr(0, size));
    text.remove_prefix(size);
  }
}

/// Of "t.a, t.b". Names may have dots and commas, but the suffix of a stage shows where the table's ends.
ErrorFacts listed_columns(std::string_view list) {
  if (const auto index = match_message("index '%'", list)) return {.name = strip_stage_names(index->front())};
  const size_t suffix = list.find(stage_name("") + ".");
  const size_t dot = suffix != std::string_view::npos ? list.find('.', suffix) : list.substr(0, list.find(", ")).rfind('.');
  if (dot == std::string_view::npos) return {};
  ErrorFacts facts{.table = strip_stage_names(list.substr(0, dot))};
  const std::string separator = ", " + std::string{list.substr(0, dot + 1)};
  for (size_t at = dot + 1; at <= list.size(); at += facts.columns.back().size() + separator.size())
    facts.columns.emplace_back(list.substr(at, list.find(separator, at) - at));
  return facts;
}

/// `original` is the message with the names of stages.
Error with_columns(Error error, Cause cause, std::string_view original) {
  const auto parts = match_message("% constraint failed: %", original);
  return parts ? std::move(error).with(cause, listed_columns(parts->back())) : error;
}

Error of_check(const std::string& message) {
  const std::string words = "CHECK constraint failed: ";
  auto parts = match_message(words + std::string{check_guard} + "%" + std::string{check_guard_end}, message);
  if (!parts) parts = match_message(words + "%", message);
  if (!parts) return {SqlState::check_violation, message};
  const std::string name{parts->front()};
  return Error{SqlState::check_violation, words + name}.with(Cause::failed_check, {.name = name});
}

Error of_constraint(int code, const std::string& message, std::string_view original) {
  switch (code) {
    case SQLITE_CONSTRAINT_UNIQUE:
    case SQLITE_CONSTRAINT_PRIMARYKEY:
    case SQLITE_CONSTRAINT_ROWID: return with_columns({SqlState::unique_violation, message}, Cause::duplicate_key, original);
    case SQLITE_CONSTRAINT_NOTNULL: return with_columns({SqlState::not_null_violation, message}, Cause::null_value, original);
    case SQLITE_CONSTRAINT_CHECK: return of_check(message);
    case SQLITE_CONSTRAINT_FOREIGNKEY: return {SqlState::foreign_key_violation, message};
    case SQLITE_CONSTRAINT_DATATYPE:
      return Error{SqlState::invalid_character_value_for_cast, message}.with(Cause::wrong_strict_type);
    default: return {SqlState::integrity_constraint_violation, std::string{original}};  // the user's RAISE()
  }
}

std::optional<Error> of_placeholder(std::string_view text) {
  if (!text.starts_with(placeholder_mark)) return std::nullopt;
  const std::string reason{text.substr(placeholder_mark.size())};
  if (reason == "parser stack overflow") return Error{SqlState::general_error, reason}.with(Cause::nested_too_deeply);
  return Error{SqlState::feature_not_supported, reason}.with(Cause::needs_other_sqlite);
}

/// SQLite has one code for all faults of a text.
Error of_statement(const std::string& message) {
  auto outer = match_message("error in @ %: %", message);
  if (!outer) outer = match_message("malformed database schema (%) - %", message);
  for (const auto& [pattern, state, cause] : known_messages) {
    const auto names = match_message(pattern, outer ? outer->back() : std::string_view{message});
    if (!names) continue;
    ErrorFacts facts{.is_indirect = outer.has_value()};
    if (!names->empty()) facts.name = names->back();
    if (names->size() > 1) facts.table = names->front();
    if (cause == Cause::no_such_table) {
      const auto qualified = match_message("@.%", facts.name);
      if (auto reason = of_placeholder(qualified ? qualified->back() : names->back())) return *std::move(reason);
    }
    return Error{state, message}.with(cause, std::move(facts));
  }
  return {SqlState::general_error, message};
}

/// Decodes the pairs of hexadecimal digits that the text begins with.
Bytes leading_hex(std::string_view text) {
  Bytes bytes;
  for (; text.size() >= 2; text.remove_prefix(2)) {
    unsigned byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) break;
    bytes.push_back(static_cast<char>(byte));
  }
  return bytes;
}

}  // namespace

Error read_sqlite_message(int code, std::string_view message, std::optional<Error> raised) {
  if (raised) raised->message.resize(std::min(raised->message.size(), raised->message.find('\0')));
  if (raised && raised->message == message) return of_placeholder(message).value_or(*std::move(raised));
  const std::string original = without_drawn(std::string{message}), plain = strip_stage_names(original);
  switch (code & 0xff) {
    case SQLITE_CONSTRAINT: return of_constraint(code, plain, original);
    case SQLITE_MISMATCH: return Error{SqlState::invalid_character_value_for_cast, plain}.with(Cause::rowid_not_integer);
    case SQLITE_TOOBIG: return {SqlState::program_limit_exceeded, plain};
    case SQLITE_NOMEM: return {SqlState::out_of_memory, plain};
    case SQLITE_FULL: return {SqlState::disk_full, plain};
    case SQLITE_READONLY: return {SqlState::read_only_sql_transaction, plain};
    case SQLITE_INTERRUPT: return interruption().error();
    case SQLITE_RANGE: return {SqlState::wrong_parameter_count, plain};
    case SQLITE_AUTH: return Error{SqlState::insufficient_privilege, plain}.with(Cause::not_authorized);
    default: return of_statement(plain);
  }
}

Error read_grammar_message(std::string_view message) {
  constexpr std::pair<std::string_view, Cause> known[] = {{"syntax error%", Cause::syntax},
                                                          {"memory exhausted%", Cause::nested_too_deeply},
                                                          {"@ in FROM must have an alias", Cause::missing_alias},
                                                          {"multiple % not allowed", Cause::repeated_clause}};
  Error error{SqlState::syntax_error, std::string{message}};
  for (const auto& [pattern, cause] : known)
    if (match_message(pattern, message)) error.cause = cause;
  return error;
}

void read_gateway_message(Error& error, std::string_view sqlstate) {
  error.state = SqlState::parse(sqlstate, {});
  const int code = error.state == SqlState::unique_violation     ? SQLITE_CONSTRAINT_UNIQUE
                   : error.state == SqlState::not_null_violation ? SQLITE_CONSTRAINT_NOTNULL
                   : error.message == "datatype mismatch"        ? SQLITE_MISMATCH
                                                                 : SQLITE_ERROR;
  const Error read = read_sqlite_message(code, error.message);
  if (read.state != error.state && error.state != SqlState::general_error) return;  // earlier releases know fewer states
  ErrorFacts facts = read.about();
  if (const auto child = match_message("table % refers to it (%)", error.hint)) facts.table = child->front();
  error = std::move(error).with(read.cause, std::move(facts));
}

bool is_second_primary_key(const Error& error) { return error.message.ends_with("\" has more than one primary key"); }

bool is_lock_queue_full(const Error& error) {
  return error.code == Code::try_again && error.message.starts_with("too many transactions wait");
}

void describe_keys(Error& error, const std::function<std::string(BytesView)>& describe) {
  constexpr std::string_view word = "key ";
  std::string& message = error.message;
  const bool has_waited = error.code == Code::unavailable && message.starts_with(word);
  if (error.code != Code::conflict && error.code != Code::deadlock && error.code != Code::busy && !has_waited) return;
  for (size_t at = message.find(word); at != std::string::npos; at = message.find(word, at)) {
    const Bytes key = leading_hex(std::string_view{message}.substr(at + word.size()));
    const std::string words = describe(key);
    if (!words.empty()) message.replace(at, word.size() + 2 * key.size(), words);
    at += words.empty() ? word.size() : words.size();
  }
}

void describe_range(Error& error, std::string_view table) {
  const size_t at = error.message.find(" has no leader that answers");
  if (at != std::string::npos && !table.empty()) error.message.insert(at, ", with rows of table " + std::string{table} + ",");
}

std::string deadlock_cycle(const Error& error) {
  const auto cycle = match_message("deadlock%: %", error.message);
  return cycle ? std::string{cycle->back()} : error.hint;
}

}  // namespace ddb::sql
