// Why a statement cannot be bound or rewritten.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "pg/type/error.hpp"

namespace ddb::pg::queries {

/// Thrown by the binder and the rewrites, which recurse along the tree, and caught by write_statement().
struct Refusal {
  SqlError error;
};

/// `offset`: in the statement; npos: there is no place to show.
[[noreturn]] inline void stop(SqlError error, size_t offset = std::string_view::npos) {
  if (offset != std::string_view::npos) error.position = sql::Position{.offset = offset};
  throw Refusal{std::move(error)};
}
[[noreturn]] inline void stop(SqlState sqlstate, std::string message, size_t offset = std::string_view::npos) {
  stop(refuse(sqlstate, std::move(message)).error(), offset);
}
/// PostgreSQL has an answer, and SQLite would give another one.
[[noreturn]] inline void unsupported(const std::string& what, size_t offset, std::string remedy = {}) {
  stop(refuse("0A000", what + " is not supported", std::move(remedy)).error(), offset);
}

}  // namespace ddb::pg::queries
