#include "sql/parse/sql_error.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include "proto/overload.hpp"
#include "sql/parse/foreign_messages.hpp"

namespace ddb::sql {
namespace {

SqlState state_of_code(Code code) {
  switch (code) {
    case Code::conflict:
    case Code::too_old: return SqlState::serialization_failure;
    case Code::deadlock: return SqlState::deadlock_detected;
    case Code::busy: return SqlState::lock_not_available;
    case Code::unknown_outcome: return SqlState::statement_completion_unknown;
    case Code::exists: return SqlState::unique_violation;
    case Code::unavailable: return SqlState::connection_failure;
    case Code::try_again: return SqlState::query_canceled;
    case Code::store_full: return SqlState::disk_full;
    case Code::too_long: return SqlState::program_limit_exceeded;
    case Code::refused: return SqlState::insufficient_privilege;
    case Code::bad_data: return SqlState::data_corrupted;
    case Code::internal: return SqlState::internal_error;
    default: return SqlState::general_error;
  }
}

std::string qualified_columns(const ErrorFacts& facts) {
  std::string list;
  for (const std::string& column : facts.columns) list.append(list.empty() ? "" : ", ").append(facts.table).append(".").append(column);
  return list;
}

Error unknown_name(SqlState state, Cause cause, std::string_view words, std::string_view name) {
  return Error{state, std::string{words}.append(name)}.with(cause, {.name = std::string{name}});
}

}  // namespace

SqlState sqlstate(const Error& error) {
  if (!error.state.empty()) return error.state;
  if (proto::time_to_come_back(error)) return SqlState::insufficient_resources;
  if (is_lock_queue_full(error)) return SqlState::too_many_connections;
  return state_of_code(error.code);
}

SqlError to_sql_error(Error error) {
  const SqlState state = sqlstate(error);
  return {std::move(error), std::string{state.text()}, std::nullopt};
}

Error from_sql_error(SqlError error) { return std::move(error.error).with(SqlState::parse(error.sqlstate, {})); }

std::unexpected<SqlError> refuse(Error error) { return std::unexpected(to_sql_error(std::move(error))); }

std::unexpected<SqlError> refuse(SqlState state, std::string message, std::string hint) {
  return refuse(Error{state, std::move(message), std::move(hint)});
}

Error no_such_table(std::string_view name) {
  return unknown_name(SqlState::undefined_table, Cause::no_such_table, "no such table: ", name);
}

Error no_such_column(std::string_view name) {
  return unknown_name(SqlState::undefined_column, Cause::no_such_column, "no such column: ", name);
}

Error no_such_index(std::string_view name) {
  return unknown_name(SqlState::undefined_object, Cause::no_such_index, "no such index: ", name);
}

Error no_such_function(std::string_view name) {
  return unknown_name(SqlState::undefined_function, Cause::no_such_function, "no such function: ", name);
}

Error no_such_collation(std::string_view name) {
  return unknown_name(SqlState::undefined_object, Cause::no_such_collation, "no such collation sequence: ", name);
}

Error no_such_savepoint(std::string_view name) {
  return unknown_name(SqlState::invalid_savepoint_specification, Cause::no_such_savepoint, "no such savepoint: ", name);
}

Error no_such_schema(std::string_view name) {
  return unknown_name(SqlState::invalid_schema_name, Cause::no_such_schema, "unknown database ", name);
}

Error no_such_object(SqlState state, std::string_view kind, std::string_view name) {
  return unknown_name(state, Cause::no_such_object, "no such " + std::string{kind} + ": ", name);
}

Error null_value_error(const std::string& table, const std::string& column, std::string hint) {
  ErrorFacts facts{.table = table, .columns = {column}};
  Error error{SqlState::not_null_violation, "NOT NULL constraint failed: " + qualified_columns(facts), std::move(hint)};
  return std::move(error).with(Cause::null_value, std::move(facts));
}

Error duplicate_key_error(ErrorFacts key, std::string hint) {
  if (hint.empty() && key.values.empty()) hint = "another row has these values";
  if (hint.empty()) hint = fmt::format("a row with ({}) is already there", fmt::join(key.values, ", "));
  Error error{Code::exists, "UNIQUE constraint failed: " + shown_key(key), std::move(hint)};
  return std::move(error).with(Cause::duplicate_key, std::move(key));
}

std::string shown_key(const ErrorFacts& key) { return key.columns.empty() ? "index '" + key.name + "'" : qualified_columns(key); }

Position position_at(std::string_view sql, size_t offset) {
  const std::string_view before = sql.substr(0, std::min(offset, sql.size()));
  const size_t line_start = before.rfind('\n') + 1;  // npos + 1 is 0
  return {before.size(), 1 + static_cast<size_t>(std::ranges::count(before, '\n')), before.size() - line_start + 1};
}

}  // namespace ddb::sql
