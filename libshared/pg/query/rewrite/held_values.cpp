#include "pg/query/rewrite/held_values.hpp"

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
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
