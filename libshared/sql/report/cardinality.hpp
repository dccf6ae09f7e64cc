// Numbers the columns of a plan, and estimates how many values they have and how many rows pass a condition.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "sql/optimize/estimator.hpp"
#include "sql/report/conditions.hpp"
#include "sql/report/plan.hpp"

namespace ddb::sql::report {

/// Where the values of a column come from.
struct ColumnOrigin {
  ColumnId leaf = 0;             // the first column of the same scan or subquery; else the column itself
  const Table* table = nullptr;  // nullptr: they are computed
  uint32_t column = 0;           // of that table
  double distinct = 1;           // before any condition
};

/// Estimates choose among plans, and never change an answer. A share is from 0 to 1. Borrows its arguments.
class Cardinality {
 public:
  Cardinality(optimize::Constants& constants, const optimize::StatisticsByTable& statistics)
      : constants_{constants}, statistics_{statistics} {}

  /// Returns a scan of all columns of the table in their order, and then of the rowid.
  Operator add_scan(const Table& table);
  /// Returns new columns of one leaf, each with so many values.
  std::vector<ColumnId> add_columns(size_t count, double values);
  /// Returns a new column for the values of an expression.
  Computed add_computed(Scalar value);
  const ColumnOrigin& origin(ColumnId id) const { return origins_[id]; }
  /// The stored column that an expression is, apart from conversions; nullptr: there is none.
  const ColumnOrigin* stored(const Scalar& scalar) const;

  /// A table without statistics counts as large.
  double rows(const Table& table) const;
  double distinct(const Scalar& scalar) const;
  /// The number of combinations of their values.
  double combinations(std::span<const Scalar> keys) const;
  /// The share of rows that pass all conditions.
  double share(std::span<const Scalar> conditions);
  double share(const Scalar& condition) { return share(std::span{&condition, 1}); }
  double join_rows(const Join& join, double left_rows, double right_rows);

 private:
  struct Range {
    const Scalar* subject = nullptr;
    const Scalar* lower = nullptr;
    const Scalar* upper = nullptr;
  };

  std::shared_ptr<const Distribution> distribution(const ColumnOrigin* column) const;
  double combinations_max(const Table& table, const std::set<uint32_t>& columns) const;
  double other_share(const Scalar& condition);
  double listed_share(const Restriction& restriction);
  double range_share(const Range& range);
  std::optional<double> measure(const Scalar& subject, const std::vector<const Scalar*>& values,
                                optimize::Constants::Measuring measuring, char question);

  optimize::Constants& constants_;
  const optimize::StatisticsByTable& statistics_;
  std::vector<ColumnOrigin> origins_;                      // by id
  std::map<std::string, std::optional<double>> measured_;  // so that a repeated question leaves one guard
};

}  // namespace ddb::sql::report
