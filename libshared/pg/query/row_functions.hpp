// Functions that return rows, in FROM and in the select list. Most give arrays, which table_functions.hpp turns into rows.
#pragma once

#include <optional>
#include <string>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class RowFunctionWriter {
 public:
  explicit RowFunctionWriter(Writers& all);

  /// Writes a call in the select list as a column of a source that join_row_functions() adds later.
  Value row_function(const Node& call, Scope& scope);
  /// Returns what those calls add to FROM.
  std::string join_row_functions(Scope& scope, bool has_from);
  /// Returns a query of the array's elements.
  Select elements(const Value& array);
  /// Writes a function in FROM, and adds it to the scope.
  From function_source(const Node& node, Scope& scope);

 private:
  Rows rows(const Node& call, Scope& scope);
  std::optional<Source> json_records(const Node& call, const Node& definitions, const std::string& alias, Scope& scope,
                                     std::string& sql);

  const Context& context_;
  Conversions& conversions_;
  Aliases& aliases_;
  SourceWriter& sources_;
  ExpressionWriter& expressions_;
  CallWriter& calls_;
  UserCallWriter& user_calls_;
  VolatilityGuard& volatility_;
  SqliteDialect& dialect_;
};

}  // namespace ddb::pg::queries
