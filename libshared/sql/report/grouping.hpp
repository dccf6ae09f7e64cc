// Collects the keys and aggregates of one SELECT, and compiles expressions over its groups.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "sql/report/scope.hpp"

namespace ddb::sql::report {

/// A SELECT DISTINCT without aggregates groups by its results. Borrows the scope.
class Grouping {
 public:
  explicit Grouping(Scope& scope) : scope_{scope}, planning_{scope.planning()} {}

  /// Compiles the keys. Call it after Scope::bind(), and before the methods below.
  Planned<void> bind();
  const Aggregate& aggregate() const { return aggregate_; }
  /// Adds a key that the SELECT does not name, and returns its column.
  Scalar add_key(Scalar key);
  /// Adds a call unless an equal one is there, and returns its column.
  ColumnId add_call(AggregateCall call);

  /// Returns the value of a node that is an aggregate, a key, a column or a joined subquery; nullopt: it is none of these.
  std::optional<Compiled> match(const SyntaxNode& node);
  Compiled compile(const SyntaxNode& expression);
  Compiled value_of(const SourceColumn& column);
  /// Returns the value of an expression in a group's only row, or NULL. A group of several rows makes the report decline.
  Compiled sole_value(const SyntaxNode& expression);

  /// Joins the scope's graph, which it takes, and aggregates its rows. Nothing can be compiled afterwards.
  /// `having` is checked for errors (RP9), but left to the caller to apply.
  Planned<Operator> build(const Conditions& having = {});

 private:
  const Computed* find_key(const Scalar& value) const;
  std::optional<Compiled> join_correlated(const SyntaxNode& subquery);
  bool is_determined(const Source& source) const;

  Scope& scope_;
  Planning& planning_;
  Aggregate aggregate_;
  std::vector<std::string_view> key_texts_;
};

}  // namespace ddb::sql::report
