// Expressions by their nodes, and those that are neither operators, calls nor queries.
#pragma once

#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// What PostgreSQL calls a result that has no AS.
std::string result_name(const Node& expression);

class ExpressionWriter {
 public:
  explicit ExpressionWriter(Writers& all);

  /// Writes any expression, in the way that its place asks for: as a group key, a variable, a stored expression and so on.
  Value expression(const Node& node, Scope& scope);
  /// The step below expression(), which only tells the kinds of nodes apart.
  Value any_expression(const Node& node, Scope& scope);
  /// Writes each item of the list.
  std::vector<Value> expressions(const Node& list, Scope& scope);
  /// Writes an expression that has to be boolean.
  Value condition(const Node& node, Scope& scope);
  /// Writes a ColumnRef. 42703 if the name means nothing.
  Value column(const Node& node, Scope& scope);
  /// Writes a TypeCast.
  Value cast(const Node& node, Scope& scope);
  /// As expressions(), but a `t.*` stands for its columns.
  std::vector<Value> expanded_items(const Node& list, Scope& scope);
  /// Writes a subscript, or a bound of a slice. Returns `absent` if there is none.
  std::string bound(const Node& node, Scope& scope, const char* absent);
  /// Writes the expression, and converts it to the type.
  Value expression_as(uint32_t type, const Node& node, Scope& scope);
  /// True if the node is read as a condition, where NULL and false are alike.
  bool is_tested(const Node& node) const { return &node == tested_; }

 private:
  Value constant(const Node& node);
  Value array(const Node& node, Scope& scope, const Kind* wanted);
  Value row(const Node& node, Scope& scope);
  Value indirection(const Node& node, Scope& scope);
  Value subscript(Value value, const Node& indices, Scope& scope, bool last);
  Value collation(const Node& node, Scope& scope);
  Value cases(const Node& node, Scope& scope);
  Value coalesce(const Node& node, Scope& scope);
  Value extreme(const Node& node, Scope& scope);
  Value session_value(const Node& node, Scope& scope);

  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  GroupWriter& groups_;
  ReturningWriter& returning_;
  OperatorWriter& operators_;
  SubqueryWriter& subqueries_;
  CallWriter& calls_;
  UserCallWriter& user_calls_;
  CallPlan& call_plan_;
  VolatilityGuard& volatility_;
  SqliteDialect& dialect_;
  PortableWriter& portable_;

  const Node* tested_ = nullptr;  // the last one that was read as a condition, and not for its value
};

}  // namespace ddb::pg::queries
