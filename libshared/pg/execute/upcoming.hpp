// A client's or a function's statement, as the SQL session's Prefetcher takes it.
#pragma once

#include <span>

#include "pg/execute/statement_traits.hpp"
#include "sql/execute/upcoming.hpp"

namespace ddb::pg {

/// True if it runs as one query or change of the SQL session.
inline bool is_one_step(const Statement& statement) {
  return statement.is_sql() && (statement.kind == sql::StatementKind::select || changes_rows(statement)) &&
         !statement.has_steps() && statement.written.locking.empty() && !statement.written.minds_locks;
}

inline sql::Upcoming upcoming(const Statement& statement, std::span<const sql::Parameter> parameters) {
  return {is_one_step(statement) ? statement.sql() : std::string_view{}, parameters, statement.written.lock_mode};
}

}  // namespace ddb::pg
