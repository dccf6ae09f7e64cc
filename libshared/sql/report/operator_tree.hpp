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

/// Applies the condition as far down in the tree as it can.
void add_condition(Operator& tree, Scalar condition, Cardinality& cardinality);
/// Returns the input on which a test of `scalar` has the same effect as on the operator's output, and rewrites `scalar` for it.
/// nullptr: there is none (RP3).
Operator* descend(Operator& tree, Scalar& scalar);

inline bool returns_right_rows(const Join& join) { return join.kind == JoinKind::inner || join.kind == JoinKind::left; }
bool has_join(const Operator& tree);
/// True if the tree may add up floats in an order that depends on the plan.
bool adds_joined_floats(const Operator& tree);
/// Returns all expressions that the operator itself evaluates for its rows.
std::vector<Scalar*> scalars_of(Operator& tree);
/// Sets the columns of a filter or a join from those of its inputs.
void inherit_columns(Operator& tree);
/// Leaves each operator the columns that are read above it. False: an expression reads a column that is not there.
bool prune_columns(Operator& tree, const std::vector<ColumnId>& wanted);

}  // namespace ddb::sql::report
