// Prepares a program's statement: the session describes its result, and SQLite prepares a SELECT of the same shape.
#pragma once

#include <optional>
#include <string_view>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

/// The first statement of a script, with what stands before it: so much of the text. SQLite's own answer for a text without any is
/// everything.
struct Cut {
  size_t begin = 0;  // behind statements with nothing in them
  size_t end = 0;
};
Cut first_statement(std::string_view script);

/// `flags`: of sqlite3_prepare_v3, or `legacy` for sqlite3_prepare. Returns SQLite's code, and leaves its message at the connection.
constexpr unsigned legacy = 1U << 31;
int prepare(Connection& connection, std::string_view script, unsigned flags, sqlite3_stmt** stmt, size_t& taken);

/// Before a statement runs: asks an authorizer that was set after it was prepared. nullopt: it is not denied.
std::optional<Trouble> judge_again(Statement& statement);

}  // namespace ddb::sqlite
