// Refusals in PostgreSQL's terms.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "sql/session.hpp"

namespace ddb::pg {

using sql::SqlError;
using sql::SqlResult;

/// Of an error that an SQL function has worded, for SQLite passes on its words alone; HY000: it is none of pg/'s.
std::string_view sqlstate_of(std::string_view message);

/// `sqlstate` from PostgreSQL's appendix A.
[[gnu::cold]] inline std::unexpected<SqlError> refuse(std::string sqlstate, std::string message, std::string hint = {}) {
  return std::unexpected(SqlError{{Code::failed, std::move(message), std::move(hint), {}}, std::move(sqlstate), std::nullopt});
}

/// One whose SQLSTATE follows from its words.
inline std::unexpected<SqlError> refuse(std::string message) { return refuse("HY000", std::move(message)); }
template <class Value>
SqlResult<Value> or_refusal(std::optional<Value> value, const char* message) {
  return value ? SqlResult<Value>{*std::move(value)} : refuse(message);
}
/// The text is no value of the type: 22007 of a date, a time or an interval, else 22P02.
std::unexpected<SqlError> invalid_input(std::string_view type, std::string_view text);

}  // namespace ddb::pg
