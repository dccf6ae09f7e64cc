#include "pg/query/bind/range_frames.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg::queries {

namespace {

using Side = Window::Edge::Side;

constexpr int64_t frame_day = 86'400'000'000;  // in microseconds

std::optional<Interval> constant_interval(const Value& offset) {
  return offset.op == Op::text ? interval_of(offset.literal) : std::nullopt;
}

/// True if ../rewrite/windows.cpp can give the offset to SQLite.
bool is_countable(const Value& offset, uint32_t key, const Zone& zone) {
  if (key == oid::numeric || is_real(key))
    return !any_node(offset, [](const Value& one) {
      return one.op == Op::text || one.query || one.literal == "9e999" || (one.op == Op::function && !is_integer(one.type()));
    });
  if (!is_moment(key) && key != oid::interval) return true;
  const auto length = constant_interval(offset);
  const bool days_differ = key == oid::timestamptz && zone.offset(9000 * frame_day) != zone.offset(9180 * frame_day);
  return length && length->months == 0 && (length->days == 0 || !days_differ);
}

class RangeFrame {
 public:
  RangeFrame(Binder& binder, Window window, size_t offset) : binder_{binder}, window_{std::move(window)}, offset_{offset} {}

  Value apply(Value function, const std::optional<Value>& filter) {
    const bool picks = function.signature != nullptr && function.signature->role == Role::window;
    std::vector<Value> arguments = function.operands.copy(), fields{key_.value};
    for (Value& argument : std::span{arguments}.first(picks ? 1 : arguments.size())) {
      if (argument.op <= Op::parameter || (function.op == Op::user_call && &argument == &arguments.back()))
        continue;  // its INITCOND
      fields.push_back(argument);
      argument = frame_column(fields.size() - 1, argument.kind);
    }
    Window wide = window_;
    wide.start = widened(window_.start, Side::preceding), wide.end = widened(window_.end, Side::following);
    const Value all = with_clauses(function_of("array_agg", as_one_value(row_of(fields))), {.filter = filter, .window = wide});

    Select rows{
        .from = {From{
            .shape = From::Shape::calls, .id = id_, .arguments = {function_of("unnest", given(all))}, .ordinality = true}},
        .aggregates = !picks,
        .single = true};
    if (window_.start.offset) add_condition(rows.where, is_within(window_.start, true));
    if (window_.end.offset) add_condition(rows.where, is_within(window_.end, false));
    function.operands = arguments;
    rows.targets = {{"", picks ? arguments.front() : with_clauses(function)}};
    if (picks) {
      rows.order = {{frame_column(fields.size(), {.type = oid::int8}), function.signature->name == "last_value"}};
      rows.limit = integer_constant(1, oid::int8);
      if (arguments.size() > 1) skip_to(given(arguments[1]), rows);
    }
    return completed({.op = Op::subquery, .kind = function.kind, .operands = given_, .query = shared(std::move(rows))});
  }

 private:
  Value operation(const Value& left, std::string_view symbol, const Value& right) const {
    return apply_operator(binder_, symbol, left, right, offset_);
  }
  Value function_of(std::string_view name, const Value& argument) const { return resolve(binder_, name, {argument}, offset_); }

  Value frame_column(size_t place, Kind kind) const {
    kind.nullable = true, kind.table = 0;
    return column_value(id_, fmt::format("f{}", place + 1), std::move(kind), static_cast<int32_t>(place));
  }

  /// Returns what stands for a value of the current row within the subquery.
  Value given(const Value& value) {
    given_.push_back(value);
    return completed({.op = Op::each, .number = static_cast<int32_t>(given_.size() - 1), .kind = value.kind});
  }

  static Value required(const Value& test, const Value& value, const char* message, const char* state) {
    return node(Op::choice, value.kind, {test, value, call("raise_error", value.kind, {message, state})});
  }

  /// For nth_value().
  void skip_to(const Value& number, Select& rows) const {
    add_condition(rows.where, null_test(number, true));
    const Value skipped = infix(call("ifnull", oid::int8, {number, 1}), Operator::minus, 1, oid::int8);
    rows.offset =
        required(infix(skipped, Operator::greater_equal, 0), skipped, "argument of nth_value must be greater than zero", "22016");
  }

  /// `outward`: the side on which the edge makes the frame larger.
  Window::Edge widened(const Window::Edge& edge, Side outward) const {
    constexpr int64_t days_max = 1'000'000;
    if (!edge.offset) return edge;
    const auto length = is_moment(key_.value.type()) ? constant_interval(*edge.offset) : std::nullopt;
    if (!length) return {outward};
    const int64_t days = std::abs(length->months) * 31 + std::abs(length->days) + std::abs(length->microseconds / frame_day) + 2;
    if (days > days_max) return {outward};
    return {outward, text_constant(interval_text({0, 0, days * frame_day}), oid::interval)};
  }

  /// `is_lower`: keys have to be at least the bound.
  Value bound_of(const Window::Edge& edge, bool is_lower) const {
    const Value &key = key_.value, &size = *edge.offset, nan = untyped_constant("NaN");
    Value is_valid = operation(size, ">=", untyped_constant("0"));
    if (is_number(key.type())) is_valid = conjunction({is_valid, operation(size, "<>", nan)});
    Value bound = operation(key, (edge.side == Side::preceding) != key_.descending ? "-" : "+",
                            required(is_valid, size, "invalid preceding or following size in window function", "22013"));
    if (is_number(key.type())) {  // all numbers lie within infinity of infinity
      const Value any = convert(binder_, untyped_constant(is_lower ? "-Infinity" : "Infinity"), bound.type());
      return node(Op::choice, bound.kind, {conjunction({operation(bound, "=", nan), operation(key, "<>", nan)}), any, bound});
    }
    // An edge never moves back, although 31 March 01:00 minus a month is before 30 March 23:00 minus a month.
    return with_clauses(function_of(key_.descending ? "min" : "max", bound),
                        {.window = Window{window_.partition, window_.order}});
  }

  /// NULLs are peers, and lie beyond all other keys.
  Value is_within(const Window::Edge& edge, bool is_start) {
    const bool is_lower = is_start != key_.descending, nulls_pass = is_start != key_.nulls_first;
    const Value other = frame_column(0, key_.value.kind), current = given(key_.value);
    const Value holds = operation(other, is_lower ? ">=" : "<=", given(bound_of(edge, is_lower)));
    return case_when({.type = oid::boolean}, {null_test(current), nulls_pass ? null_test(other) : truth_constant(true),
                                              null_test(other), truth_constant(nulls_pass), holds});
  }

  Binder& binder_;
  const Window window_;
  const size_t offset_;
  const SortKey& key_ = window_.order.front();
  const SourceId id_ = binder_.aliases.add("pg_frame");
  std::vector<Value> given_;
};

}  // namespace

Value over_window(Binder& binder, Value function, Clauses clauses) {
  Window& window = *clauses.window;
  const auto is_plain_edge = [&](const Window::Edge& edge) {
    return window.unit != Window::Unit::range || !edge.offset ||
           is_countable(*edge.offset, window.order.front().value.type(), binder.context.zone);
  };
  if (is_plain_edge(window.start) && is_plain_edge(window.end)) return with_clauses(std::move(function), std::move(clauses));
  const Signature* const signature = function.signature;
  if (signature != nullptr && signature->role == Role::window && signature->name != "first_value" &&
      signature->name != "last_value" && signature->name != "nth_value")  // the others ignore the frame
    return with_clauses(std::move(function), {.window = Window{window.partition, window.order}});
  const size_t offset = function.offset;
  if (clauses.distinct || !clauses.order.empty()) unsupported("DISTINCT or ORDER BY in a window function", offset);
  if (window.order.front().value.varies()) unsupported("this RANGE of a volatile key", offset, "compute the key in a subquery");
  return RangeFrame{binder, window, offset}.apply(std::move(function), clauses.filter);
}

}  // namespace ddb::pg::queries
