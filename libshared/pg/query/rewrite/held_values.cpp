#include "pg/query/rewrite/held_values.hpp"

#include <ranges>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/functions.hpp"

namespace ddb::pg::queries {

namespace {

Value with_held(int32_t slot, const Value& value, Value body) {
  body = checked(std::move(body));
  return call("pg_let", body.kind, {call("pg_hold", dynamic, {slot, value}), body});
}

}  // namespace

Value once(Rewriter& rewriter, const Value& value, const std::function<Value(const Value&)>& body) {
  if (!value.varies()) return body(value);
  const Descent descent{rewriter.limits};
  const int32_t slot = -++rewriter.held;  // the binder's are positive
  Value computed;
  const Value rest = without_first_draw(value, [&](const Value& draw) {
    computed = checked(draw);
    return call("pg_held", computed.kind, {slot});
  });
  Value out = with_held(slot, computed, once(rewriter, rest, body));
  --rewriter.held;
  return out;
}

bool needs_operands_in_turn(const Value& bound, bool tested) {
  if (bound.effects.volatility != Volatility::effects || !bound.has(Trait::subquery) || bound.operands.size() < 2) return false;
  const auto is_operator = [](std::string_view name) { return name.find_first_of("+-*/%<>=&|") != name.npos; };
  if (bound.op == Op::function) return is_operator(bound.signature->name);
  if (bound.op != Op::comparison && bound.op != Op::within) return false;
  // An index may look such a value up, as in PostgreSQL.
  const auto is_key = [&](size_t i) { return bound.operands[i].op == Op::column && !is_correlated(bound.operands[1 - i]); };
  return !tested || !(is_key(0) || is_key(1));
}

Value with_operands_in_turn(Rewriter& rewriter, std::vector<Value> operands,
                            const std::function<Value(std::vector<Value>)>& body) {
  std::vector<std::pair<int32_t, Value>> computed;
  for (Value& operand : std::span{operands}.first(2)) {
    // SQLite compares rows in turn. A dynamic value would lose its affinity.
    if (operand.is_row() || operand.type() == dynamic || !(operand.varies() || operand.has(Trait::subquery))) continue;
    const auto& [slot, value] = computed.emplace_back(-++rewriter.held, checked(std::move(operand)));
    operand = call("pg_held", value.kind, {slot});
  }
  Value out = body(std::move(operands));
  for (const auto& [slot, value] : std::views::reverse(computed)) out = with_held(slot, value, std::move(out)), --rewriter.held;
  return out;
}

/// The value is held in a form that its type alone tells.
Value rewrite_let(Rewriter& rewriter, const Value& bound) {
  Value value = checked(rewriter.value(bound.operands[0]));
  value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
  return with_held(bound.slot(), value, rewriter.value(bound.operands[1]));
}

Value rewrite_held(const Value& bound) {
  Kind kind = bound.kind;
  kind.exact = kind.type == oid::numeric, kind.modifier = -1, kind.table = 0;
  return call("pg_held", std::move(kind), {bound.slot()});
}

}  // namespace ddb::pg::queries
