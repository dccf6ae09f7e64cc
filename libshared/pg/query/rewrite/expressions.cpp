#include "pg/query/rewrite/expressions.hpp"

#include <algorithm>

#include "pg/query/rewrite/calls.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/conditions.hpp"
#include "pg/query/rewrite/conversions.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/held_values.hpp"
#include "pg/query/rewrite/portable.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// `results`: one for each test, and perhaps that of ELSE.
Value case_in_one_form(Rewriter& rewriter, std::span<const Value> subject, std::vector<Value> tests, std::vector<Value> results) {
  Kind kind = unify(rewriter, results);
  kind.nullable = kind.nullable || results.size() == tests.size();
  if (subject.empty()) return case_when(kind, case_operands({}, tests, results));
  const Value value = resolved(rewriter, subject.front());
  if (const auto left = compare_each(rewriter, value, tests, true)) return case_of(kind, case_operands(left, tests, results));
  return once(rewriter, value, [&](const Value& held) {
    for (Value& test : tests) test = compared(rewriter, held, Operator::equal, std::move(test));
    return case_when(kind, case_operands({}, tests, results));
  });
}

Value rewrite_case(Rewriter& rewriter, const Value& bound) {
  std::vector<Value> subject, tests, results;
  for (const Value& operand : bound.operands) {
    const bool is_test = tests.size() == results.size() && &operand + 1 != bound.operands.end();
    std::vector<Value>& list = bound.has_subject() && subject.empty() ? subject : is_test ? tests : results;
    list.push_back(is_test && !bound.has_subject() ? rewriter.condition(operand) : rewriter.value(operand));
  }
  return case_in_one_form(rewriter, subject, std::move(tests), std::move(results));
}

/// greatest() and least(), of values in one form.
Value extreme_among(const Rewriter& rewriter, const std::string& name, const Kind& kind, std::vector<Value> values) {
  if (kind.exact) return call("pg_numeric_" + name, kind, std::move(values));
  if (kind.type == oid::jsonb)
    for (Value& value : values) value = ordered(std::move(value));
  const std::string order = order_of(in_locale(rewriter, {.kind = kind}).kind);
  if (order.empty()) return call(name, kind, std::move(values));
  // The order of a language would count the spaces at the end of a char(n). The chosen value keeps them.
  std::vector keys{text_constant(order)};
  for (const Value& value : values) keys.push_back(order == "RTRIM" ? value : without_spaces(value));
  const std::span bare = std::span{keys}.subspan(1);
  std::vector choice{call("pg_" + name, kind, std::vector{keys})};
  if (std::ranges::equal(bare, values, [](const Value& a, const Value& b) { return same(a, b); }) || choice.front().varies())
    return choice.front();
  for (size_t i = 0; i < values.size(); ++i) choice.insert(choice.end(), {bare[i], values[i]});
  return case_of(kind, std::move(choice));
}

Value rewrite_pick(const Rewriter& rewriter, const Value& bound, std::vector<Value> values) {
  const std::string& name = bound.name;
  Kind kind = unify(rewriter, std::span{values}.subspan(name == "iif" ? 1 : 0));
  kind.fields = bound.kind.fields;
  if (name == "greatest" || name == "least") return extreme_among(rewriter, name, kind, std::move(values));
  if (name == "coalesce" && values.size() == 1) return values.front();
  if (name == "coalesce") kind.nullable = std::ranges::all_of(values, [](const Value& value) { return value.kind.nullable; });
  if (name == "min" || name == "max") values.front() = ordered(std::move(values.front()));
  return call(name, std::move(kind), std::move(values));
}

Value rewrite_null_if(Rewriter& rewriter, std::vector<Value> operands) {
  const Value first = operands.front() = resolved(rewriter, operands.front());
  Value left = operands[operands.size() - 2], right = operands.back();
  compare(rewriter, left, right, true);
  Kind kind = first.kind;
  kind.nullable = true, kind.table = 0;
  if (same(left, first) || same(left, ordered(first))) return call("nullif", kind, {left, right});
  if (!first.varies()) return case_when(kind, {infix(left, Operator::equal, right), null_value(), first});
  return once(rewriter, first, [&](const Value& held) { return rewrite_null_if(rewriter, {held, operands.back()}); });
}

Value rewrite_array(const Kind& kind, std::span<const Value> items) {
  constexpr size_t part_size = 100;  // SQLite's functions take 127 arguments
  if (items.empty()) return with_kind(text_constant("{}"), kind);
  if (items.size() > part_size) {
    size_t half = part_size;
    while (2 * half < items.size()) half *= 2;
    return call("pg_array_join", kind, {rewrite_array(kind, items.first(half)), rewrite_array(kind, items.subspan(half))});
  }
  std::vector<Value> elements;
  for (const Value& item : items) elements.push_back(as_element(item));
  return call(is_array(items.front().type()) ? "pg_arrays" : "pg_array", kind, std::move(elements));
}

/// Collations are applied where values are compared. Only the column of a subquery may have one for SQLite already.
Value rewrite_collation(const Kind& kind, Value value) {
  const bool has_other = value.form == Form::column && (value.kind.table == 0 || !value.kind.collation.empty());
  value.kind.collation = kind.collation, value.kind.explicit_collation = true;
  return kind.collation.empty() && has_other ? collated(value, "BINARY") : value;
}

Value rewrite_comparison(const Rewriter& rewriter, Operator symbol, Value& left, Value& right) {
  if (right.form == Form::null && (symbol == Operator::is || symbol == Operator::is_not))
    return null_test(resolved(rewriter, std::move(left)), symbol == Operator::is_not);
  return compared(rewriter, std::move(left), symbol, std::move(right));
}

/// Its large frame is not on the stack while the operands are rewritten.
[[gnu::noinline]] Value with_operands_rewritten(Rewriter& rewriter, const Value& bound, std::vector<Value> operands,
                                                bool tested) {
  const auto others = [&] {
    return std::vector<Value>(std::move_iterator{operands.begin() + 1}, std::move_iterator{operands.end()});
  };
  switch (bound.op) {
    case Op::function: return rewrite_function(rewriter, bound, std::move(operands));
    case Op::user_call: return rewrite_user_call(rewriter, bound, std::move(operands));
    case Op::conversion:
      if (bound.coercion() == Coercion::argument) return passed_to_user(rewriter, std::move(operands[0]));
      return rewrite_conversion(rewriter, bound, std::move(operands[0]));
    case Op::comparison: return rewrite_comparison(rewriter, bound.symbol, operands[0], operands[1]);
    case Op::within:
      if (bound.symbol == Operator::logical_not) return negated(rewrite_between(rewriter, operands[0], others(), tested));
      return rewrite_between(rewriter, operands[0], others(), tested);
    case Op::among: return rewrite_among(rewriter, operands[0], others(), bound.symbol == Operator::not_in);
    case Op::is_null: return rewrite_null_test(operands[0], bound.symbol == Operator::is_not);
    case Op::pick: return rewrite_pick(rewriter, bound, std::move(operands));
    case Op::null_if: return rewrite_null_if(rewriter, std::move(operands));
    case Op::array: return rewrite_array(bound.kind, operands);
    case Op::field: return field_of(rewriter.context.schema, operands[0], bound.place());
    case Op::collation: return rewrite_collation(bound.kind, std::move(operands[0]));
    case Op::held: return rewrite_held(bound);
    default: break;
  }
  // A row stays one until its place tells its form. The other nodes have SQLite's meaning already.
  Value out = bound;
  for (size_t i = 0; !bound.is_row() && i < operands.size(); ++i) {
    operands[i] = checked(std::move(operands[i]));
    if (operands[i].kind.nullable && !bound.operands[i].kind.nullable) out.kind.nullable = true;  // a key of ROLLUP
  }
  out.operands = std::move(operands);
  return completed(std::move(out));
}

[[gnu::noinline]] Value rewrite_in_turn(Rewriter& rewriter, const Value& bound, bool tested) {
  return with_operands_in_turn(rewriter, rewritten_operands(rewriter, bound), [&](std::vector<Value> operands) {
    return with_operands_rewritten(rewriter, bound, std::move(operands), tested);
  });
}

/// Passes on what only the binder knows.
void keep_meaning(Value& value, const Value& bound) {
  if (bound.kind.fields) value.kind.fields = bound.kind.fields;
  if (is_collatable(bound.type())) copy_collation(value.kind, bound.kind);
  value.kind.domain = bound.kind.domain;
  value.own.traits |= bound.own.traits, value.effects.traits |= bound.own.traits;
  value.offset = bound.offset;
}

Value rewrite_inner_node(Rewriter& rewriter, const Value& bound, bool tested) {
  Value out = is_logic(bound)          ? rewrite_logic(rewriter, bound, tested)
              : bound.op == Op::choice ? rewrite_case(rewriter, bound)
              : bound.op == Op::let    ? rewrite_let(rewriter, bound)
              : needs_operands_in_turn(bound, tested)
                  ? rewrite_in_turn(rewriter, bound, tested)
                  : with_operands_rewritten(rewriter, bound, rewritten_operands(rewriter, bound), tested);
  if (bound.op == Op::function) out = as_indexed(rewriter, bound, std::move(out));
  keep_meaning(out, bound);
  return out;
}

}  // namespace

Value rewrite_expression(Rewriter& rewriter, const Value& bound, bool tested) {
  if (bound.op <= Op::star) return bound;
  return rewrite_inner_node(rewriter, bound, tested);
}

}  // namespace ddb::pg::queries
