// Takes conditions apart, and derives others from them.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "sql/report/scalar.hpp"

namespace ddb::sql::report {

using Conditions = std::vector<Scalar>;

/// A column that occurs twice is listed twice.
std::vector<ColumnId> columns_in(const Scalar& scalar);
bool reads_only(const Scalar& scalar, std::span<const ColumnId> columns);
bool reads_any(const Scalar& scalar, std::span<const ColumnId> columns);
inline bool is_column(const Scalar& scalar) { return scalar.kind == Scalar::Kind::column; }
/// Replaces the outermost parts for which `replacement` returns something. They keep their traits.
void substitute(Scalar& scalar, const std::function<std::optional<Scalar>(const Scalar&)>& replacement);
/// Returns the argument and the filter, if the call has them.
std::vector<Scalar*> scalars_of(AggregateCall& call);

/// Removes the conditions that pass the test, and returns them.
Conditions take_conditions(Conditions& conditions, const std::function<bool(const Scalar&)>& test);
/// Appends the operands of AND. From (j AND x) OR (j AND y) it makes j, and x OR y.
void add_conjuncts(const Scalar& condition, Conditions& conditions);
/// Returns what a condition implies for some of its columns: a OR b, from (a AND x) OR (b AND y). nullopt: nothing.
std::optional<Scalar> implied_for(const Scalar& condition, std::span<const ColumnId> columns);
/// For each a = b in `conditions` and each a < 5 in `known`, appends b < 5 to the former. The two may be the same.
void propagate_constants(const Conditions& known, Conditions& conditions);
/// True if the expression is NULL where all these columns are.
bool yields_null(const Scalar& scalar, std::span<const ColumnId> null_columns);
/// True if the condition cannot hold where all these columns are NULL.
bool rejects_nulls(const Scalar& condition, std::span<const ColumnId> columns);

/// A comparison of an expression with constants, as if these were on its right. It refers to the condition.
struct Restriction {
  batch::Op op = batch::Op::equal;  // from `is` to `greater_equal`
  const Scalar* subject = nullptr;
  std::span<const Scalar> values{};
  Collation collation = Collation::binary;

  static std::optional<Restriction> of(const Scalar& condition);
  bool is_lower_bound() const { return op == batch::Op::greater || op == batch::Op::greater_equal; }
  bool is_upper_bound() const { return op == batch::Op::less || op == batch::Op::less_equal; }
  bool lists_values() const { return op <= batch::Op::equal; }
};

}  // namespace ddb::sql::report
