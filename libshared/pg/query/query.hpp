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
#include "pg/query/value.hpp"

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

/// What an expression in a table's definition is for. With neither it keeps its own type, as the key of an index does.
struct Purpose {
  bool condition = false;               // a CHECK, or the WHERE of an index
  const sql::Column* column = nullptr;  // that stores it: a DEFAULT, a generated column, or USING
};

/// It sees the columns of `table`, which need not be in the schema, and names them without the table.
std::expected<Value, Refusal> write_expression(const Node& node, size_t size, const sql::Table& table, const Purpose& purpose,
                                               const Context& context);

}  // namespace ddb::pg::queries
