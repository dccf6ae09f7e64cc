// What goes into the executor for one statement, and what comes out.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/execute/session_options.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::sql {

using OwnedRows = std::vector<std::vector<Value>>;

/// A statement as the client has sent it. It borrows all that it refers to.
struct Request {
  std::string_view sql;
  std::span<const Parameter> parameters = {};
  const ParsedStatement* parsed = nullptr;  // nullptr: `sql` has not been parsed yet
  StatementOptions options = {};
  /// If not empty, the statement is the DELETE that carries out a TRUNCATE of this table, and fires only TRUNCATE triggers.
  std::string_view truncated_table = {};
  /// The caller has checked the TRUNCATE privilege, so the DELETE needs none, and policies do not apply to it.
  bool has_truncate_privilege = false;
  /// Another gateway has checked and rewritten the query, which may have more values than parameters.
  bool is_fragment = false;
};

/// What a statement has done. The rows of RETURNING wait here until the statement can no longer be retried.
struct Outcome {
  StatementResult result;
  std::vector<ColumnInfo> columns = {};
  OwnedRows rows = {};
  std::shared_ptr<SpillQueue> spilled = {};  // rows that come before `rows`; nullptr: none
};

/// The result of a statement that has changed and returned no rows.
inline StatementResult result_of(const ParsedStatement& s) { return {.kind = s.head.kind, .tag = s.head.tag}; }

/// For the codes that imply a SQLSTATE.
[[gnu::cold]] inline std::unexpected<SqlError> refuse(std::string message, Code code) {
  return std::unexpected(to_sql_error({code, std::move(message), {}, {}}));
}

/// Gives an error its SQLSTATE. Errors that name keys go through StatementErrors instead.
inline SqlResult<void> with_sqlstate(Result<void> result) {
  return result ? SqlResult<void>{} : std::unexpected(to_sql_error(std::move(result.error())));
}

}  // namespace ddb::sql
