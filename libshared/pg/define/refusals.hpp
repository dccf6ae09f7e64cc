// Readers and definers throw their errors as a queries::Refusal. Nothing may suspend the fiber in a catch clause.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "pg/query/tree/refusal.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg::define {

using queries::stop, queries::unsupported;

[[noreturn]] inline void stop(SqlState sqlstate, std::string message, std::string hint) {
  stop(refuse(sqlstate, std::move(message), std::move(hint)).error());
}
[[noreturn]] inline void unsupported(const std::string& what, std::string remedy = {}) {
  unsupported(what, std::string_view::npos, std::move(remedy));
}

/// Throws the error.
template <class Value>
Value must(SqlResult<Value> result) {
  if (!result) stop(std::move(result.error()));
  if constexpr (!std::is_void_v<Value>) return *std::move(result);
}

template <class Value>
Value must(Result<Value> result) {
  if (!result) stop(sql::to_sql_error(std::move(result.error())));
  if constexpr (!std::is_void_v<Value>) return *std::move(result);
}

/// Of a text that the client has not sent: an error has no position.
template <class Value>
SqlResult<Value> unplaced(SqlResult<Value> result) {
  if (!result) result.error().position.reset();
  return result;
}

/// Returns what `body` throws as an error.
auto caught(const auto& body) -> SqlResult<decltype(body())> {
  try {
    if constexpr (std::is_void_v<decltype(body())>) return body(), SqlResult<void>{};
    else return body();
  } catch (queries::Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace ddb::pg::define
