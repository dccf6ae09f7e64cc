// Builds a tree of operators from its leaves upwards. Each passes on all its columns, until prune_columns().
#pragma once

#include <vector>

#include "sql/report/cardinality.hpp"

namespace ddb::sql::report {

// These put an operator on top of `tree`.
void add_projection(Operator& tree, std::vector<Computed> columns);
void add_aggregate(Operator& tree, Aggregate aggregate, const Cardinality& cardinality);
void add_join(Operator& tree, Join join, Operator right, Cardinality& cardinality);
void add_top(Operator& tree, TopN top, double rows);
void add_order_check(Operator& tree, Aggregate aggregate);
/// The filter drops no row, but computes these values for each.
void add_fence(Operator& tree, Filter::Fence fence, std::span<const Scalar> computed = {});

/// A condition that serves only to compute a value, and so to meet its errors.
Scalar always_true(const Scalar& computed);

/// Applies the condition as far down in the tree as it can.
void add_condition(Operator& tree, Scalar condition, Cardinality& cardinality);
/// Returns the input on which a test of `scalar` has the same effect as on the operator's output, and rewrites `scalar` for it.
/// nullptr: there is none (RP3).
Operator* descend(Operator& tree, Scalar& scalar);

inline bool returns_right_rows(const Join& join) { return join.kind == JoinKind::inner || join.kind == JoinKind::left; }
bool has_join(const Operator& tree);
/// True if running the tree may raise an error of SQL.
bool can_fail(const Operator& tree);
/// False if the key may put values into one group that an expression can tell apart, such as 'a' and 'A', or 1 and 1.0.
bool groups_identical_values(const Scalar& key);
/// Returns all expressions that the operator itself evaluates for its rows.
std::vector<Scalar*> scalars_of(Operator& tree);
/// Sets the columns of a filter or a join from those of its inputs.
void inherit_columns(Operator& tree);
/// Leaves each operator the columns that are read above it. False: an expression reads a column that is not there.
bool prune_columns(Operator& tree, const std::vector<ColumnId>& wanted);

}  // namespace ddb::sql::report
