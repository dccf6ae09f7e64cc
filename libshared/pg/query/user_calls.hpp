// Calls of users' functions: chooses among those of one name, and writes pg_call() or the inlined body (callee.hpp).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class UserCallWriter {
 public:
  explicit UserCallWriter(Writers& all);

  /// Writes a variable, a cast to a domain, or the call of a user's function. nullopt: the node is none of these.
  std::optional<Value> users_expression(const Node& node, Scope& scope);
  /// Returns the function and all that it may call.
  std::vector<Callee> with_callees(Callee callee) const;
  /// nullopt: the call is of no user's aggregate.
  std::optional<Value> user_aggregate(const Node& call, Scope& scope);
  /// Writes a call in FROM. `columns`: its column definitions, if any. nullopt: it is of no user's function.
  std::optional<Rows> user_rows(const Node& call, Scope& scope, const Node* columns);
  /// Writes a CALL as a query of one row, which has the OUT arguments.
  Select procedure_call(const Node& node);

 private:
  struct UserCall {
    Callee callee;
    Value value;  // of a function that returns rows: an array, with the kind of its elements
  };

  struct Choice {
    Callee callee;
    std::vector<Value> given;
    Polymorphs polymorphs;
  };

  std::optional<int> fit_of(const Callee& callee, const Node& call, std::span<const Value> given, Polymorphs& polymorphs);
  std::vector<Value> arguments_for(const Callee& callee, const Node& call, std::vector<Value> given,
                                   const Polymorphs& polymorphs);
  std::optional<Value> inlined(const Callee& callee, const std::vector<Value>& given, const Declared& result, size_t offset);
  std::string immutable_call(const Callee& callee, size_t offset);
  std::optional<Choice> choose(const Node& call, Scope& scope, bool procedure);
  void note_call(const Node& call, const Callee& callee, std::span<const Value> given);
  bool is_user_aggregate(const Node& call, Scope& scope, std::span<const Callee> candidates);
  std::optional<UserCall> user_call(const Node& node, Scope& scope, const Node* columns = nullptr, bool procedure = false);

  const Context& context_;
  Conversions& conversions_;
  SelectWriter& selects_;
  ChangeWriter& changes_;
  ExpressionWriter& expressions_;
  AggregateWriter& aggregates_;
  RowFunctionWriter& row_functions_;
  VariableResolver& variables_;
  TypeResolver& types_;
  CallPlan& call_plan_;
  const bool in_definition_;

  std::vector<std::string> inlining_;  // the functions whose bodies are being read
};

}  // namespace ddb::pg::queries
