// The binder gives a parse tree PostgreSQL's meaning. Its modules are functions that take a Binder, and follow the grammar's recursion only
// through it. All may throw a Refusal.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/bind/context.hpp"
#include "pg/query/tree/aliases.hpp"
#include "pg/query/tree/complexity.hpp"
#include "pg/query/tree/select.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::pg::queries {

struct Scope;

/// For one statement. Not thread-safe.
class Binder {
 public:
  Binder(const Binder&) = delete;
  Binder& operator=(const Binder&) = delete;

  virtual Value expression(const Node& node, Scope& scope) = 0;
  /// Any SelectStmt, INSERT, UPDATE or DELETE, with its WITH. `outer`: the query whose columns it may read; nullptr: there is none.
  virtual Select query(const Node& node, Scope* outer) = 0;
  /// Binds an expression of a stored view, whose names depend on neither the session nor the statement. `stored`: its SQL.
  virtual Value view_expression(const Node& node, Scope& scope, std::string_view stored) = 0;

  const Context& context;
  const bool in_definition;  // it binds a part of a definition, such as a CHECK
  ComplexityLimits limits;
  Aliases aliases{context.alias_prefix};
  std::map<size_t, uint32_t> parameters;     // their types by number, as declared or as first used
  Variables* variables = context.variables;  // nullptr: it is not within a function
  std::vector<Common> commons;               // the visible parts of WITH, inner ones last
  std::set<std::string> common_ids;          // of all parts, in lower case
  std::vector<std::string> inlining;         // the functions whose bodies are being bound
  std::map<size_t, std::string> stars;       // as Written has them
  sql::ViewPaths view_paths;                 // of the views that it changes
  int32_t held = 0;                          // calls of once() that are under way
  bool returns_inserted = false;             // it binds the RETURNING of an INSERT, which has xmax
  bool has_row_version = false;              // the statement reads the xmin of a table
  struct {
    bool may_be_null = false;  // a value for it, which a trigger may replace
    bool has_default = false;  // a row says DEFAULT for it, which becomes NULL too
  } keys;                      // the serial key of an INSERT, for Written::gives_keys

 protected:
  /// `size`: of the statement's text, in bytes.
  Binder(const Context& given, size_t size, bool is_part) : context{given}, in_definition{is_part}, limits{size} {}
  ~Binder() = default;
};

}  // namespace ddb::pg::queries
