// Queries within expressions, and ANY and ALL.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class SubqueryWriter {
 public:
  explicit SubqueryWriter(Writers& all);

  /// Writes a SubLink: EXISTS, IN, ANY, ALL, ARRAY(...), or a query with one value.
  Value subquery(const Node& node, Scope& scope);
  /// Writes `x op ANY (array)` or ALL.
  Value any_of_array(const Node& node, Scope& scope);

 private:
  Value sole_value(Select select);
  Value movable(const Node& node, Scope& scope, bool moves);
  Value quantified(std::string_view symbol, bool all, Value left, Select select, size_t offset);

  const Context& context_;
  Conversions& conversions_;
  QueryWriter& queries_;
  SourceWriter& sources_;
  ExpressionWriter& expressions_;
  OperatorWriter& operators_;
  RowFunctionWriter& row_functions_;
  VolatilityGuard& volatility_;
};

}  // namespace ddb::pg::queries
