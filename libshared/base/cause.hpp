// What callers may know of an error beyond its code and SQLSTATE, so that none has to read its message.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace ddb {

/// Never stored or sent. A user's RAISE can choose any SQLSTATE and message, but no cause. The comments list the facts.
enum class Cause : uint8_t {
  none,
  interrupted,
  other_cluster,
  no_oracle_given,
  size_limit,  // of a database (DB3); a full disk has the same code

  // An unknown `name`.
  no_such_table,  // table: whose foreign key refers to it, if any
  no_such_view,
  no_such_index,
  no_such_column,  // table: if it is the target of an INSERT
  no_such_function,
  no_such_collation,
  no_such_savepoint,
  no_such_type,
  no_such_label,
  no_such_schema,
  no_such_object,  // of any other kind

  // Other faults of a statement.
  syntax,  // name: the token, if SQLite has found the fault
  incomplete_input,
  nested_too_deeply,
  missing_alias,
  repeated_clause,
  subquery_too_wide,
  ambiguous_column,      // name
  duplicate_column,      // name
  duplicate_table,       // name
  wrong_argument_count,  // name
  no_window_function,    // name
  not_deterministic,
  over_sqlite_limit,
  needs_other_sqlite,
  virtual_table,
  not_authorized,  // by an authorizer of SQLite
  lacks_policies,
  stale_plan,

  // Violated constraints.
  duplicate_key,      // table, columns and values; only the name for an index of expressions
  excluded_key,       // name, values, other_values
  null_value,         // table, columns
  failed_check,       // name, or the expression of a CHECK that has none
  no_parent_row,      // table, columns, parent, parent_columns, values
  restricted_parent,  // the same without values
  partly_null_key,    // the same without values
  no_parent_key,
  wrong_strict_type,
  rowid_not_integer,
  rowid_clash,
  commit_hook,

  ends_dry_pass,  // sql/write/dry_pass.hpp
};

/// The objects and values that a message names. Relations have their stored names.
struct ErrorFacts {
  std::string name{};
  std::string table{};
  std::vector<std::string> columns{};
  std::string parent{};
  std::vector<std::string> parent_columns{};
  std::vector<std::string> values{};  // as SQL literals; empty if the role may not read them
  std::vector<std::string> other_values{};
  bool is_indirect = false;  // the fault is in a stored definition, not in the statement
};

/// True if the statement itself names something that does not exist.
inline bool is_unknown_name(const Error& error) {
  return error.cause >= Cause::no_such_table && error.cause <= Cause::no_such_object && !error.about().is_indirect;
}

}  // namespace ddb
