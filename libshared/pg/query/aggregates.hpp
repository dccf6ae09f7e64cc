// Aggregates and windows.
#pragma once

#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class AggregateWriter {
 public:
  explicit AggregateWriter(Writers& all);

  /// Writes the call of an aggregate or a window function, and counts it in the scope.
  Value aggregate(const Node& node, Scope& scope);
  /// Appends the orders of the keys to the flags `how`, as function/functions_sorted.cpp takes them.
  static std::string sorted_as(std::string how, const std::vector<SortKey>& keys);
  /// Returns the call's FILTER and OVER; empty: it has neither.
  std::string filter_and_window(const Node& call, Scope& scope);

 private:
  Value aggregate_call(const Node& node, Scope& scope);
  std::string window(const Node& definition, Scope& scope);
  std::string frame(const Node& definition, std::vector<SortKey>& keys, Scope& scope);
  std::string range_offset(const Value& offset, const Kind& key);

  const Context& context_;
  Conversions& conversions_;
  SelectWriter& selects_;
  ExpressionWriter& expressions_;
  CallWriter& calls_;
  UserCallWriter& user_calls_;
  VolatilityGuard& volatility_;
};

}  // namespace ddb::pg::queries
