// Errors as SQL clients know them: five-character states and places in the text.
#pragma once

#include <string_view>

#include "base/cause.hpp"
#include "sql/parse/answer.hpp"

namespace ddb::sql {

/// The state that the error was raised with, or else that of its code.
SqlState sqlstate(const Error& error);

/// Offset in the statement to line and column.
Position position_at(std::string_view sql, size_t offset);

[[gnu::cold]] SqlError to_sql_error(Error error);
/// Keeps the SQLSTATE, and drops the position.
[[gnu::cold]] Error from_sql_error(SqlError error);

/// As fail(), for a function that returns an SqlResult.
[[gnu::cold]] std::unexpected<SqlError> refuse(SqlState state, std::string message, std::string hint = {});
[[gnu::cold]] std::unexpected<SqlError> refuse(Error error);

// Errors that SQLite has too, in its words, with their causes and facts.

Error no_such_table(std::string_view name);
Error no_such_column(std::string_view name);
Error no_such_index(std::string_view name);
Error no_such_function(std::string_view name);
Error no_such_collation(std::string_view name);
Error no_such_savepoint(std::string_view name);
Error no_such_schema(std::string_view name);
/// `kind` is a noun, such as "sequence".
Error no_such_object(SqlState state, std::string_view kind, std::string_view name);
Error null_value_error(const std::string& table, const std::string& column, std::string hint = {});
/// Code::exists. The default hint shows the key's values.
Error duplicate_key_error(ErrorFacts key, std::string hint = {});
/// "t.a, t.b", or "index 'i'" for a key without columns.
std::string shown_key(const ErrorFacts& key);

/// Of a change under AS OF SYSTEM TIME.
inline SqlError only_reads() {
  return {{Code::refused, "what runs AS OF SYSTEM TIME only reads", "leave AS OF SYSTEM TIME out to change something", {}}, "25006", std::nullopt};
}

/// Of a change under PRAGMA query_only.
inline SqlError read_only_session() {
  return to_sql_error(Error{Code::refused, "attempt to write a readonly database", "PRAGMA query_only = OFF allows it"}.with(SqlState::read_only_sql_transaction));
}

}  // namespace ddb::sql
