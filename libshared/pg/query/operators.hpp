// Operators, comparisons and tests.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// True for =, <>, <, and their like.
bool is_comparison(std::string_view symbol);

class OperatorWriter {
 public:
  explicit OperatorWriter(Writers& all);

  /// Writes an A_Expr: an operator, IN, BETWEEN, LIKE, NULLIF and their like.
  Value operation(const Node& node, Scope& scope);
  /// Chooses the operator for these operands, and applies it. 42883 if there is none.
  Value apply(std::string_view symbol, Value left, Value right, size_t offset);
  /// Writes AND, OR or NOT.
  Value logic(const Node& node, Scope& scope);
  /// Writes IS [NOT] NULL. A row is null if all its fields are, and not null if none is.
  Value null_test(const Node& node, Scope& scope);
  /// Writes IS TRUE and its like.
  Value truth_test(const Node& node, Scope& scope);
  /// Writes LIKE or ILIKE.
  Value like(const Node& node, Scope& scope);
  /// Converts the others for a comparison with `left`, and returns `left` as converted for all.
  /// nullopt: they need different conversions, and nothing has changed.
  std::optional<Value> compare_each(const Value& left, std::vector<Value>& others, bool equality);
  /// Writes `left [NOT] IN (items)`.
  Value among(Value left, std::vector<Value> items, bool negate);

 private:
  Value equal(Value left, Value right);
  Value between(const Node& node, Scope& scope);
  Value null_if(const Node& node, Scope& scope);

  const Context& context_;
  Conversions& conversions_;
  QueryWriter& queries_;
  SourceWriter& sources_;
  ExpressionWriter& expressions_;
  SubqueryWriter& subqueries_;
  CallWriter& calls_;
  SqliteDialect& dialect_;
};

}  // namespace ddb::pg::queries
