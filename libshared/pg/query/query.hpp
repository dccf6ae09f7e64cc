// Queries and changes in PostgreSQL's dialect, written for SQLite from their parse trees. ../README.md follows one of them.
//
// TY2. Every part of a tree is read, and every value has a type, or the statement is refused. Nothing is passed on to mean what it does in SQLite.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/context.hpp"
#include "pg/query/refusal.hpp"

namespace ddb::pg::queries {

struct Written {
  std::string sql;
  std::vector<NamedKind> columns = {};  // that it returns
  /// By number from 1, as far as anything tells them. Those of type numeric are bound as text.
  std::map<size_t, uint32_t> parameters = {};
  env::LockMode lock_mode = env::LockMode::none;  // the strongest of FOR UPDATE and its weaker forms
  bool minds_locks = false;                       // it says SKIP LOCKED or NOWAIT
};

/// Of SELECT, VALUES, INSERT, UPDATE and DELETE. `size`: of its text, which bounds the work (54001). Any thread.
std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context);

}  // namespace ddb::pg::queries
