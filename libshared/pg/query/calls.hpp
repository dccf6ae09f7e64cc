// Calls of functions, and the few whose meaning does not fit into a line of the table.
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

/// The last part of a function's name. 42883 if the first is a schema of the user's.
std::string_view function_name(const Node& call);

class CallWriter {
 public:
  explicit CallWriter(Writers& all);

  /// Writes the call of any built-in function.
  Value call(const Node& node, Scope& scope);
  /// Writes the arguments of a call, without converting them.
  std::vector<Value> arguments(const Node& call, Scope& scope);
  /// Writes a function that has no line in function_table.cpp. nullopt: it is none of those.
  std::optional<Value> special_call(std::string_view name, std::vector<Value>& given, size_t offset);
  /// Writes `record #= hstore`.
  Value populated(Value record, Value pairs);

 private:
  Value json_object(std::vector<Value> given, size_t offset);
  Value labels(std::string_view name, const Value& value);
  Value extract(std::string_view name, std::vector<Value> given, size_t offset);

  const Context& context_;
  Conversions& conversions_;
  ExpressionWriter& expressions_;
  AggregateWriter& aggregates_;
  RowFunctionWriter& row_functions_;
  SqliteDialect& dialect_;
};

}  // namespace ddb::pg::queries
