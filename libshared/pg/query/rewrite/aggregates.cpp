#include "pg/query/rewrite/aggregates.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "pg/query/rewrite/calls.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/rewrite/windows.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// Rewrites one call.
class AggregateCall {
 public:
  AggregateCall(Rewriter& rewriter, const Value& bound)
      : rewriter_{rewriter},
        bound_{bound},
        given_{rewritten_operands(rewriter, bound)},
        keys_{rewrite_sort_keys(rewriter, bound.clauses->order)} {
    if (bound.clauses->filter) clauses_.filter = rewriter.condition(*bound.clauses->filter);
    if (const size_t number = bound.clauses->window ? 0 : repetition_of(rewriter, bound); number > 0)
      add_condition(clauses_.filter, integer_constant(static_cast<int64_t>(number)));
    if (bound.clauses->window) clauses_.window = rewrite_window(rewriter, *bound.clauses->window);
  }

  Value rewrite() && {
    if (bound_.op == Op::user_call) return users();
    if (bound_.op == Op::function) return built_in();
    return with_kind(plain(bound_.name, std::move(given_)), bound_.kind);
  }

 private:
  bool is_distinct() const { return bound_.clauses->distinct; }
  Value over_rows(std::string_view function, Operands arguments) const {
    return with_clauses(call(function, dynamic, std::move(arguments)), clauses_);
  }

  Value plain(std::string_view function, std::vector<Value> arguments) {
    clauses_.distinct = is_distinct();
    if (arguments.empty() && function == "count") arguments.push_back(star_value());
    return over_rows(function, std::move(arguments));
  }

  /// The order of a language would count the spaces at the end of a char(n).
  Value comparable(Value value) const {
    if (value.type() != oid::bpchar || in_locale(rewriter_, value).kind.collation.empty()) return value;
    return with_kind(without_spaces(value), value.kind);
  }

  /// SQLite cannot sort for an aggregate, so function/functions_sorted.cpp does: it takes the keys behind the arguments, and their
  /// orders behind the flags.
  Value sorted_as(std::string flags) const {
    for (const SortKey& key : keys_) flags += key.nulls_first ? (key.descending ? '-' : '<') : key.descending ? '>' : '+';
    for (const SortKey& key : keys_) flags += "|" + order_of(in_locale(rewriter_, key.value).kind);
    return text_constant(std::move(flags));
  }
  Value sorted(std::string_view function, std::vector<Value> head, const std::vector<Value>& arguments) const {
    head.insert(head.end(), arguments.begin(), arguments.end());
    for (const SortKey& key : keys_) head.push_back(comparable(resolved(rewriter_, key.value)));
    return over_rows(function, std::move(head));
  }

  /// Makes keys of the arguments of DISTINCT. A volatile argument that is also a key is computed only once.
  void add_argument_keys() {
    Frame* const frame = rewriter_.frame;
    for (Value& argument : given_) {
      if (argument.varies() && !clauses_.window && frame != nullptr && frame->row_functions.empty()) {
        const auto key = std::ranges::find_if(keys_, [&](const SortKey& one) { return same(one.value, argument); });
        if (is_distinct() || key != keys_.end()) compute_once(rewriter_, std::array{&argument}, frame->once);
        if (key != keys_.end()) key->value = argument;
      }
      if (is_distinct()) keys_.push_back({resolved(rewriter_, argument)});
    }
  }

  Value users() {
    const Callee& callee = *bound_.callee;
    const Value initial = checked(std::move(given_.back()));
    given_.pop_back();
    for (Value& argument : given_) argument = passed_to_user(rewriter_, std::move(argument));
    add_argument_keys();
    const Value how =
        sorted_as(fmt::format("{}{}{}", callee.strict ? "s" : "", clauses_.window ? "w" : "", is_distinct() ? "D" : ""));
    Value state =
        sorted("pg_call_agg", Operands{callee.stored_name(), bound_.literal, initial, how, given_.size()}.copy(), given_);
    state.kind = bound_.kind, state.callee = bound_.callee, state.own = bound_.own;
    state = completed(std::move(state));
    if (!callee.aggregate->initial) return state;
    return call("iif", bound_.kind, {infix(over_rows("count", {star_value()}), Operator::equal, 0), initial, state});
  }

  /// Returns the SQL function that computes it.
  std::string implementation() const {
    std::string function{bound_.signature->sql};
    if (function == "pg_real_sum" && bound_.type() == oid::float4) function = "pg_float4_sum";
    if (clauses_.window && (function == "pg_real_sum" || function == "pg_real_avg" || function == "pg_float4_sum"))
      return function + "_over";
    if (function == "pg_integer_sum" && rewriter_.context.is_stored()) return "sum";  // SQLite's triggers expect a number
    // SQLite itself can read such a view. Only in a moving window does its function lose values.
    const bool is_unsorted = keys_.empty() && !is_distinct() && !clauses_.window;
    return function == "pg_string_agg" && is_unsorted && rewriter_.context.view ? "group_concat" : function;
  }

  Value built_in() {
    const Signature& signature = *bound_.signature;
    const std::string_view name = signature.name;
    const std::string function = implementation();
    if ((name == "lag" || name == "lead") && given_.size() == 3) {
      std::array both{given_[0], given_[2]};
      const Kind form = unify(rewriter_, both);
      given_[0] = with_kind(both[0], form), given_[2] = both[1];
    }
    // These take numbers of any scale, which a sum gets at the end.
    const bool adds_column =
        (name == "sum" || name == "avg") && given_.front().form == Form::column && !given_.front().kind.exact;
    const int scale = adds_column ? scale_of(given_.front().kind) : -1;
    if (scale >= 0) given_.front().kind.modifier = -1;

    const bool sorts = function.ends_with("_agg");
    Value out = sorts ? sorted_body(function) : rounds_in_order() ? body_in_order(function) : plain_body(function);
    out = result_of(signature, given_, std::move(out));
    out.kind.nullable = bound_.kind.nullable;
    if (out.type() == oid::varchar) out.kind = bound_.kind;
    if (function == "sum") out.kind.exact = false;
    if (function == "pg_integer_sum") out.kind.is_integer_sum = true;
    if (name.starts_with("range_")) return call("pg_fold_ranges", out.kind, {out.type(), out, name != "range_agg"});
    if (sorts && out.type() == oid::jsonb) return called("pg_jsonb", out, oid::jsonb);
    if (name == "sum" && scale >= 0) return called("pg_numeric", out, oid::numeric, {scale});
    if (is_real(out.type()) && (name.starts_with("stddev") || name.starts_with("var") || out.type() == oid::float4))
      return called(fmt::format("pg_{}", type_of(out.type()).name), out, out.type());
    return out;
  }

  Value sorted_body(std::string_view function) {
    add_argument_keys();
    std::vector<Value> arguments = passed_to(rewriter_, *bound_.signature, given_);
    if (bound_.signature->name == "percentile_cont")
      return call("pg_interval_percentile", dynamic, {arguments[0], sorted(function, {sorted_as("")}, {arguments[1]})});
    if (function == "pg_pick_agg") std::swap(arguments[0], arguments[1]);
    const bool structured = bound_.signature->name == "json_agg" && (is_record(given_[0].type()) || is_array(given_[0].type()));
    return sorted(function, {sorted_as(fmt::format("{}{}", is_distinct() ? "D" : "", structured ? "n" : ""))}, arguments);
  }

  /// True if it computes with floats, and ORDER BY or DISTINCT sorts its rows.
  bool rounds_in_order() const {
    const Signature& signature = *bound_.signature;
    return (!keys_.empty() || is_distinct()) && is_real(signature.returns.front().second) && !given_.empty() &&
           is_real(signature.takes.front()) && !signature.name.starts_with("percentile_");
  }

  Value body_in_order(std::string_view function) {
    add_argument_keys();
    const Value how = sorted_as(is_distinct() ? "D" : "");
    return sorted("pg_in_order", {text_constant(std::string{function}), how, integer_constant(std::ssize(given_))},
                  passed_to(rewriter_, *bound_.signature, given_));
  }

  Value plain_body(std::string_view function) {
    const std::string_view name = bound_.signature->name;
    std::vector<Value> arguments = passed_to(rewriter_, *bound_.signature, given_);
    if (arguments.empty()) return plain(function, {});
    Value& first = arguments.front();
    const bool is_bare =
        !is_distinct() && !clauses_.filter && !clauses_.window && !rewriter_.context.view && !rewriter_.context.is_stored();
    if (name == "avg" && is_bare && is_integer(first.type()) && first.form == Form::column)  // nodes can compute these two
      return call("pg_numeric_divide", oid::numeric, {over_rows("pg_integer_sum", {first}), over_rows("count", {first})});
    // SQLite's lag() finds no row behind the present one. Its lead() looks both ways.
    if (name == "lag" && arguments.size() > 1 && (arguments[1].form != Form::constant || arguments[1].literal.starts_with('-')))
      function = "lead", arguments[1] = prefixed(Operator::minus, arguments[1]);
    // SQLite 3.40 ignores the FILTER of a moving min() or max().
    if (clauses_.window && clauses_.filter && (function == "min" || function == "max"))
      first = call("iif", first.kind, {*std::exchange(clauses_.filter, std::nullopt), first, null_value()});
    if (name == "min" || name == "max")
      first = ordered(in_locale(rewriter_, comparable(in_one_form(rewriter_, std::move(first)))));
    else if (is_distinct()) first = ordered(in_one_form(rewriter_, std::move(first)));
    if (name == "percentile_cont" && keys_.front().descending) arguments.push_back(integer_constant(1));
    const size_t place = name == "ntile" ? 0 : 1;  // of the number of rows or buckets, which SQLite cannot take as NULL
    if (bound_.signature->role != Role::window || place >= arguments.size() || !arguments[place].kind.nullable ||
        arguments[place].varies())
      return plain(function, std::move(arguments));
    const Value number = arguments[place];
    arguments[place] = call("ifnull", number.kind, {number, 1});
    return call("iif", dynamic, {null_test(number), null_value(), plain(function, std::move(arguments))});
  }

  Rewriter& rewriter_;
  const Value& bound_;
  std::vector<Value> given_;  // its arguments, not yet in the forms that the function takes
  std::vector<SortKey> keys_;
  Clauses clauses_;
};

}  // namespace

Value rewrite_aggregate(Rewriter& rewriter, const Value& bound) {
  Frame* const owner = bound.clauses->window ? nullptr : owner_of(rewriter, bound.source);
  if (owner == nullptr) return AggregateCall{rewriter, bound}.rewrite();
  Frame* const inner = std::exchange(rewriter.frame, owner);
  const bool was_within = std::exchange(owner->in_aggregate, true);
  Value value = AggregateCall{rewriter, bound}.rewrite();
  owner->in_aggregate = was_within;
  rewriter.frame = inner;
  return owner->reads_groups() ? owner->groups->lift(value) : std::move(value);
}

Value as_view_result(Value value) {
  if (!value.kind.exact || value.kind.table != 0) return without_collation(std::move(value));
  if (!value.kind.is_integer_sum) return ordered(std::move(value));
  Value number = as_number(value);
  if (value.varies()) return number;
  return call("iif", number.kind, {infix(call("typeof", oid::text, {number}), Operator::equal, "integer"), number, value});
}

}  // namespace ddb::pg::queries
