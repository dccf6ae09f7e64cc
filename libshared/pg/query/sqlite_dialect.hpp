// What SQLite's dialect has and PostgreSQL's has not: rowid, relations and functions that only SQLite knows, and GLOB. See TY3.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class SqliteDialect {
 public:
  explicit SqliteDialect(Writers& all);

  /// Resolves a hidden column, or the name of a result, which SQLite also knows in WHERE and HAVING. nullopt: it is neither.
  std::optional<Value> sqlite_column(std::string_view table, std::string_view name, Scope& scope);
  /// Asks SQLite for the columns of what stands in FROM. The source has none if SQLite does not know it either.
  Source sqlite_source(const std::string& sql, const std::string& alias) const;
  /// Writes json_each() of a text, pragma_table_info(), or a search in a table of FTS5. nullopt: it is another function.
  std::optional<From> sqlite_rows(const Node& node, const std::string& alias, Scope& scope);
  /// Writes a function whose result has the type of its arguments, or that function_table.cpp lacks. nullopt: the table decides.
  std::optional<Value> sqlite_call(std::string_view name, std::vector<Value>& given);
  /// Writes GLOB, REGEXP and MATCH, as marks.hpp spells them. nullopt: it is a BETWEEN.
  std::optional<Value> sqlite_match(const Node& node, Scope& scope);
  /// Returns " ORDER BY ... LIMIT ..." of an UPDATE or a DELETE; empty: it has none.
  std::string sqlite_limit(const Node& change, Scope& scope);
  /// Returns the view as a table, for a change that its triggers make. It lives as long as this object.
  const sql::Table& changed_view(const sql::View& view);

 private:
  const Context& context_;
  Conversions& conversions_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  ExpressionWriter& expressions_;
  CallWriter& calls_;

  std::list<sql::Table> changed_views_;
};

}  // namespace ddb::pg::queries
