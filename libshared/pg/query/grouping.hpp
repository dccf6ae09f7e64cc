// GROUP BY. With GROUPING SETS, and wherever else one SELECT of SQLite's cannot do it, a subquery computes the groups: see Groups.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class GroupWriter {
 public:
  explicit GroupWriter(Writers& all);

  /// Returns " GROUP BY ..." for a query that one SELECT of SQLite's can compute.
  std::string group_by(const Node& select, Scope& scope);
  /// For any other query: fills Scope::groups with its keys and grouping sets.
  void begin_groups(const Node& select, Scope& scope);
  /// Returns the subquery that computes Scope::groups. `rows`: its FROM and WHERE.
  std::string groups_source(Scope& scope, const std::string& rows);
  /// Returns the place of the group key that this expression repeats; nullopt: none. Columns find theirs by Scope::seen().
  std::optional<size_t> key_of(const Node& node, Scope& scope);
  /// True if the expressions differ at most in how they qualify columns.
  bool is_same(const Node& a, const Node& b, Scope& scope);
  /// Writes GROUPING(a, b), which has a bit for each key that the row's set lacks.
  Value grouping(const Node& node, Scope& scope);

 private:
  std::pair<const Node*, Value> group_key(const Node& key, const Node& select, Scope& scope);
  std::vector<std::vector<size_t>> grouping_sets(const Node& item, const Node& select, Groups& groups, Scope& scope);

  Conversions& conversions_;
  ComplexityLimits& limits_;
  Aliases& aliases_;
  SelectWriter& selects_;
  ExpressionWriter& expressions_;
  VolatilityGuard& volatility_;
};

}  // namespace ddb::pg::queries
