#include "pg/query/rewrite/windows.hpp"

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg::queries {

namespace {

/// SQLite counts a RANGE in numbers, and whole ones are exact: millionths of a numeric, or of a second.
constexpr int64_t range_units = 1'000'000;

Value range_key(Value key) {
  if (key.type() == oid::numeric) key = called("pg_frame_key", key, oid::numeric);
  else if (is_time(key.type()))
    key = call("pg_extract", Kind{.type = oid::numeric, .nullable = key.kind.nullable}, {"epoch", key});
  else return key;
  return as_number(called("pg_numeric_multiply", key, oid::numeric, {range_units}));
}

/// `place`: of the offset in the statement.
Value range_offset(const Value& offset, uint32_t key, size_t place) {
  if (is_integer(key) || is_real(key) || key == dynamic) return checked(offset);
  // SQLite takes only operators and parameters there.
  if (key == oid::numeric && offset.form != Form::constant &&
      !any_node(offset, [](const Value& one) { return one.op == Op::call; }))
    return infix(offset, Operator::times, range_units, oid::numeric);
  if (offset.form != Form::constant || (key != oid::numeric && !is_time(key)))
    unsupported("this offset of a RANGE", place, "write a constant");
  if (key == oid::numeric) return number_constant(Decimal::of(offset.literal)->times(Decimal{range_units}).text(), oid::numeric);
  constexpr int64_t day = 86'400 * range_units;
  const Interval length = *interval_of(offset.literal);
  if (key == oid::time || key == oid::timetz) return integer_constant(length.microseconds, oid::int8);
  return integer_constant(length.days * day + length.microseconds, oid::int8);
}

}  // namespace

Window rewrite_window(Rewriter& rewriter, const Window& bound) {
  Window out = bound;
  for (Value& key : out.partition) key = ordered(resolved(rewriter, rewriter.value(key)));
  out.order = rewrite_sort_keys(rewriter, bound.order);
  const bool by_range = bound.unit == Window::Unit::range && (bound.start.offset || bound.end.offset);
  for (Window::Edge* const edge : {&out.start, &out.end}) {
    if (!edge->offset) continue;
    const Value& given = *edge->offset;
    if (given.has(Trait::subquery)) unsupported("a subquery in this offset of a frame", given.offset, "pass it as a parameter");
    // A sum of integers needs no check here, and SQLite would take none.
    const bool widens = given.op == Op::conversion && is_integer(given.operands[0].type()) && given.type() == oid::numeric;
    const Value offset = rewriter.value(widens && given.operands[0].form != Form::constant ? given.operands[0] : given);
    edge->offset = by_range ? range_offset(offset, bound.order.front().value.type(), given.offset) : as_number(offset);
  }
  if (by_range) out.order.front().value = range_key(resolved(rewriter, std::move(out.order.front().value)));
  out.order = sorting(rewriter, std::move(out.order));
  return out;
}

}  // namespace ddb::pg::queries
