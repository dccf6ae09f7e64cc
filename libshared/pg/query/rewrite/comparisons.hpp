// The forms and collations of values that meet. All take rewritten values, whose types the binder has matched.
// Both sides of a comparison get the same form, so SQLite's affinities decide nothing.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Prepares both sides for one of SQLite's comparisons. Two rows become tuples. `equality`: their order does not matter.
void compare(const Rewriter& rewriter, Value& left, Value& right, bool equality);
/// Prepares the others for a comparison with `left`, and returns `left` as prepared for all.
/// nullopt: they need different forms, and nothing has changed.
std::optional<Value> compare_each(const Rewriter& rewriter, const Value& left, std::vector<Value>& others, bool equality);
/// Returns the whole comparison.
Value compared(const Rewriter& rewriter, Value left, Operator symbol, Value right);
/// Returns a column in the form that today's values have, for comparing or sorting.
Value in_one_form(const Rewriter& rewriter, Value value);
/// True for a column of type citext whose index ignores the case of ASCII letters.
bool has_index_without_case(const Rewriter& rewriter, const Value& value);

/// Returns the form that all can take. They have one type.
Kind common_form(std::span<const Value> values);
/// Gives one of them that form.
Value conform(Value value, const Kind& form);
/// Does both for all.
Kind unify(const Rewriter& rewriter, std::span<Value> values);

}  // namespace ddb::pg::queries
