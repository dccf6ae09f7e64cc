#include "pg/query/rewrite/conditions.hpp"

#include <algorithm>
#include <array>

#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/held_values.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// True if the node may fail or write. An aggregate has been computed before.
bool needs_guard(const Value& value) {
  static constexpr std::array<std::string_view, 10> harmless{"coalesce", "ifnull",  "iif",   "length", "ltrim",
                                                             "nullif",   "replace", "rtrim", "substr", "trim"};
  return value.query != nullptr || (value.op == Op::call && !value.clauses && std::ranges::count(harmless, value.name) == 0);
}

/// A definition that has only SQLite's own functions stays as SQLite's clients can read it, and as releases have stored it.
bool takes_guards(const Destination& destination, std::span<const Value> operands) {
  const auto is_portable = [](const Value& one) { return !one.varies() && postgres_function_in(one).empty(); };
  return !destination.is_stored() || (!destination.is_loose() && !std::ranges::all_of(operands, is_portable));
}

/// SQLite computes the items of a list of two in turn, stops at the one that it looks for, and gives NULL as AND and OR do:
///
///   a AND b    1 NOT IN (NOT a, NOT b)
///   a OR b     0 IN (NOT a, NOT b)
///
/// It may compute a longer list ahead. Halving keeps the nesting within its parser's 100 levels.
Value in_turn(std::span<const Value> operands, bool needs_all) {
  if (operands.size() == 1) return operands.front();
  const size_t half = operands.size() / 2;
  return in_list(integer_constant(needs_all ? 1 : 0),
                 {negated(in_turn(operands.first(half), needs_all)), negated(in_turn(operands.subspan(half), needs_all))},
                 needs_all);
}

/// For its value SQLite computes all operands of AND and OR. But an earlier one may guard a later one.
Value short_circuited(const std::vector<Value>& operands, bool needs_all) {
  std::vector<Value> runs;
  for (auto first = operands.begin(); first != operands.end();) {
    const auto end = std::find_if(first + 1, operands.end(), [](const Value& one) { return any_node(one, needs_guard); });
    const Operands run = std::vector<Value>(first, end);
    runs.push_back(needs_all ? conjunction(run) : disjunction(run));
    first = end;
  }
  Value out = in_turn(runs, needs_all);
  out.kind.nullable = std::ranges::any_of(runs, [](const Value& run) { return run.kind.nullable; });
  return out;
}

}  // namespace

bool is_logic(const Value& bound) {
  if (bound.op != Op::infix) return bound.op == Op::prefix && bound.symbol == Operator::logical_not;
  if (bound.symbol == Operator::is || bound.symbol == Operator::is_not)
    return bound.operands[1].op == Op::number && bound.operands[1].type() == oid::boolean;
  return bound.symbol == Operator::logical_and || bound.symbol == Operator::logical_or;
}

Value rewrite_logic(Rewriter& rewriter, const Value& bound, bool tested) {
  std::vector<Value> operands;
  operands.reserve(bound.operands.size());
  for (const Value& one : bound.operands) operands.push_back(checked(tested ? rewriter.condition(one) : rewriter.value(one)));
  if (bound.symbol == Operator::logical_not) return negated(operands.front());
  if (bound.symbol == Operator::is || bound.symbol == Operator::is_not) return infix(operands[0], bound.symbol, operands[1]);
  const bool needs_all = bound.symbol == Operator::logical_and;
  if (!tested && takes_guards(rewriter.context, operands)) return short_circuited(operands, needs_all);
  return needs_all ? conjunction(std::move(operands)) : disjunction(std::move(operands));
}

Value rewrite_null_test(const Value& value, bool negate) {
  if (value.is_row()) {
    std::vector<Value> tests;
    for (const Value& part : value.parts()) tests.push_back(null_test(checked(part), negate));
    return conjunction(std::move(tests));
  }
  if (is_record(value.type())) return call("pg_record_is", Kind{.type = oid::boolean, .nullable = false}, {value, negate});
  return null_test(checked(value), negate);
}

Value rewrite_between(Rewriter& rewriter, const Value& value, std::vector<Value> bounds, bool tested) {
  const bool guards = !tested && any_node(bounds[1], needs_guard) && takes_guards(rewriter.context, bounds);
  if (const auto left = guards ? std::nullopt : compare_each(rewriter, value, bounds, false))
    return between(*left, bounds[0], bounds[1]);
  return once(rewriter, value, [&](const Value& held) {
    const std::vector both{compared(rewriter, held, Operator::greater_equal, bounds[0]),
                           compared(rewriter, held, Operator::less_equal, bounds[1])};
    return guards ? short_circuited(both, true) : conjunction(both);
  });
}

Value rewrite_among(Rewriter& rewriter, const Value& value, std::vector<Value> items, bool negate) {
  constexpr size_t lookups_max = 100;  // SQLite's expressions are not much deeper
  const bool looks_up_each = has_index_without_case(rewriter, value) && items.size() <= lookups_max;
  if (const auto left = looks_up_each ? std::nullopt : compare_each(rewriter, value, items, true))
    return in_list(*left, std::move(items), negate);
  return once(rewriter, value, [&](const Value& held) {
    for (Value& item : items) item = compared(rewriter, held, Operator::equal, std::move(item));
    return negate ? negated(disjunction(items)) : disjunction(items);
  });
}

}  // namespace ddb::pg::queries
