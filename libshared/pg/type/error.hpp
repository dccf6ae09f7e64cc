// Refusals in PostgreSQL's terms.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

using sql::refuse;
using sql::SqlError;
using sql::SqlResult;

template <class Value>
SqlResult<Value> or_refusal(std::optional<Value> value, SqlState state, const char* message) {
  return value ? SqlResult<Value>{*std::move(value)} : refuse(state, message);
}
/// The text is no value of the type: 22007 of a date, a time or an interval, else 22P02.
std::unexpected<SqlError> invalid_input(std::string_view type, std::string_view text);

}  // namespace ddb::pg
