// The tables, subqueries and conditions of a SELECT, and the order in which they are joined.
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/report/cardinality.hpp"

namespace ddb::sql::report {

/// The error completes "no batches, because".
template <class T>
using Planned = std::expected<T, std::string>;

struct JoinGraph {
  /// The right side of a join other than an inner one. It can be joined once all columns that its conditions read are there.
  struct Dependent {
    Operator input{};
    Join join{};  // its keys are still among its conditions
  };

  std::vector<Operator> inputs{};  // of inner joins
  std::vector<Dependent> dependents{};
  Conditions conditions{};  // on the result of all joins

  std::vector<ColumnId> columns() const;
  /// Makes an inner join of the two graphs.
  void merge(JoinGraph other);
  /// Removes the conditions that read columns of an outer query, and returns them.
  Conditions take_correlated();
};

/// Returns the sides of an equality of which one reads only `right_columns`, and the other none of them.
std::optional<Join::Key> as_join_key(const Scalar& condition, std::span<const ColumnId> right_columns);

/// Always joins the two trees that give the fewest rows, and applies each condition as early as it can.
Planned<Operator> order_joins(JoinGraph graph, Cardinality& cardinality);

}  // namespace ddb::sql::report
