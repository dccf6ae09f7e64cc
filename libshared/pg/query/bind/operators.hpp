// Operators, comparisons and tests.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// True for =, <>, <, and their like.
bool is_comparison(std::string_view symbol);

/// Chooses the operator for these operands. 42883 if there is none.
Value apply_operator(Binder& binder, std::string_view symbol, Value left, Value right, size_t offset);
/// `left [NOT] IN (items)`
Value among(Binder& binder, Value left, std::vector<Value> items, bool negate);

/// Binds an A_Expr, unless it has ANY or ALL, or compares a row with a subquery.
Value bind_operation(Binder& binder, const Node& node, Scope& scope);
/// Binds GLOB, REGEXP and MATCH, as marks.hpp spells them. nullopt: it is a BETWEEN.
std::optional<Value> bind_match(Binder& binder, const Node& node, Scope& scope);
/// Binds AND, OR or NOT.
Value bind_logic(Binder& binder, const Node& node, Scope& scope);
/// Binds IS [NOT] NULL.
Value bind_null_test(Binder& binder, const Node& node, Scope& scope);
/// Binds IS TRUE and its like.
Value bind_truth_test(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
