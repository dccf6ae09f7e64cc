#include "pg/query/rewrite/calls.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.hpp"
#include "pg/query/rewrite/collations.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/held_values.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/array.hpp"
#include "pg/type/interval.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::queries {

namespace {

/// One check of the result does for a chain of these.
bool is_integer_arithmetic(const Signature& signature) {
  return (signature.name == "+" || signature.name == "-" || signature.name == "*") && signature.takes.size() == 2 &&
         is_integer(signature.takes.front()) && is_integer(signature.returns.front().second);
}

/// The least integer has no positive counterpart.
bool negates_integer(const Signature& signature, std::span<const Value> arguments) {
  const std::string_view name = signature.name;
  const bool negates = name == "-" || name == "@" || name == "abs" || name == "gcd" || name == "lcm" ||
                       (name == "/" && (arguments[1].form != Form::constant || arguments[1].literal == "-1"));
  return negates && is_integer(signature.returns.front().second) && is_integer(arguments[0].type());
}

/// CET, EET, MET and WET are both abbreviations and zones with summer time. A function means the abbreviation, but the stored expressions of
/// releases up to 0.4.0 mean the zone, so the abbreviation gets a mark. A constant becomes its offset, which those releases can read too.
Value as_zone_name(Value name) {
  if (name.form != Form::constant) return called("regexp_replace", name, oid::text, {"(?i)^[cemw]et$", "abbreviation \\&"});
  const auto is = [&](std::string_view one) { return sql::equal_nocase(name.literal, one); };
  if (!is("CET") && !is("EET") && !is("MET") && !is("WET")) return name;
  return text_constant(fmt::format("interval 0{}:00:00", is("WET") ? 0 : is("EET") ? 2 : 1));
}

Value in_wanted_form(const Rewriter& rewriter, const Signature& signature, size_t place, Value value) {
  if (signature.name == "json_build_object")
    return place % 2 == 1 ? as_json(rewriter, std::move(value)) : as_text(resolved(rewriter, std::move(value)));
  if (value.type() == oid::text && signature.name == (place == 2 ? "date_trunc" : place == 6 ? "make_timestamptz" : "timezone"))
    return as_zone_name(std::move(value));
  switch (signature.wanted_at(place)) {
    case pseudo::any:
    case pseudo::value: return resolved(rewriter, std::move(value));
    case pseudo::shown:
      return signature.role == Role::scalar ? in_styles(rewriter, as_shown(value), value.kind) : as_shown(value);
    case pseudo::in_text: return in_styles(rewriter, as_text(value), value.kind);
    case pseudo::in_json: return as_json(rewriter, std::move(value));
    case pseudo::element: return as_element(std::move(value));
    case pseudo::array: return signature.is_implied ? value : with_kind(in_one_form(rewriter, value), value.kind);
    case oid::numeric: return as_digits(std::move(value));
    case oid::bpchar: return with_spaces(std::move(value));
    default: return value;
  }
}

/// Returns the least text behind all that begin so.
std::string behind_prefix(std::string start) {
  while (!start.empty() && static_cast<unsigned char>(start.back()) >= 0x7f) start.pop_back();
  if (start.empty()) return "\xf4\x8f\xbf\xbf";  // the last character there is
  ++start.back();
  return start;
}

/// Adds the range of texts that a LIKE can match, which an index can find.
Value with_prefix_range(Value matches, const Value& text, const Value& pattern) {
  if (text.form != Form::column || text.type() != oid::text || !text.kind.collation.empty() || pattern.form != Form::constant)
    return matches;
  const std::string start = pattern.literal.substr(0, pattern.literal.find_first_of("%_\\"));
  if (start.empty()) return matches;
  return conjunction({matches, infix(text, Operator::greater_equal, start), infix(text, Operator::less, behind_prefix(start))});
}

/// The field of extract() tells the scale.
Value with_scale_of_field(const Value& part, const std::string& field, uint32_t type) {
  if (field == "julian" || field.empty()) return called("pg_numeric", part, oid::numeric);
  const int scale = type == oid::date ? 0 : field == "second" || field == "epoch" ? 6 : field == "milliseconds" ? 3 : 0;
  return called("pg_numeric", part, oid::numeric, {scale});
}

}  // namespace

std::vector<Value> rewritten_operands(Rewriter& rewriter, const Value& bound) {
  std::vector<Value> out;
  out.reserve(bound.operands.size());
  for (const Value& operand : bound.operands) out.push_back(rewriter.value(operand));
  return out;
}

std::vector<Value> passed_to(const Rewriter& rewriter, const Signature& signature, std::vector<Value> arguments) {
  if (is_integer_arithmetic(signature)) return arguments;
  for (size_t i = 0; i < arguments.size(); ++i)
    arguments[i] = checked(in_wanted_form(rewriter, signature, i, std::move(arguments[i])));
  return arguments;
}

Value result_of(const Signature& signature, std::span<const Value> arguments, Value body) {
  Kind kind = returned_kind(signature, arguments);
  const uint32_t type = signature.returns.front().second;
  if (type == pseudo::element) return of_element(std::move(body), kind);
  if (type == pseudo::value && kind.type == oid::numeric && arguments.front().form == Form::constant)
    kind.exact = true;  // as it is passed
  if (body.op == Op::infix) kind.nullable = body.kind.nullable;
  body.kind = std::move(kind), body.form = Form::computed;
  body.unchecked = is_integer_arithmetic(signature) || negates_integer(signature, arguments);
  return body;
}

Value rewrite_function(Rewriter& rewriter, const Value& bound, std::vector<Value> arguments) {
  const Signature& signature = *bound.signature;
  DDB_ASSERT(signature.role == Role::scalar);
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!arguments[i].varies() || !repeats_argument(signature, i)) continue;
    return once(rewriter, Value{arguments[i]}, [&](const Value& held) {
      arguments[i] = held;
      return rewrite_function(rewriter, bound, arguments);
    });
  }
  if (signature.name == "to_json" && !arguments[0].kind.nullable) return as_json(rewriter, std::move(arguments[0]));
  Value out = result_of(signature, arguments, body_by_collation(rewriter, bound, passed_to(rewriter, signature, arguments)));
  if (signature.is_implied) out.kind.nullable = bound.kind.nullable;
  if (signature.name == "pg_domain") out.kind.nullable = arguments[0].kind.nullable && arguments.size() < 4;  // NOT NULL
  if (bound.symbol == Operator::logical_not) return negated(out);
  if (signature.name == "~~" && arguments.size() == 2) return with_prefix_range(std::move(out), arguments[0], arguments[1]);
  if (signature.name == "extract") return with_scale_of_field(out, field_named(arguments[0].literal), arguments[1].type());
  return out;
}

Value passed_to_user(const Rewriter& rewriter, Value argument) {
  argument = checked(in_one_form(rewriter, std::move(argument)));
  return argument.type() == oid::numeric ? as_exact(std::move(argument)) : with_spaces(std::move(argument));
}

Value rewrite_user_call(const Rewriter& rewriter, const Value& bound, std::vector<Value> arguments) {
  const Callee& callee = *bound.callee;
  DDB_ASSERT(!callee.aggregate);
  std::vector all{text_constant(callee.stored_name())};
  if (!callee.closure.empty()) all.push_back(text_constant(array_text({callee.closure.begin(), callee.closure.end()})));
  all.push_back(
      text_constant(bound.mark() == 0 ? bound.literal : fmt::format("{}{} {}", sql::once_mark, bound.mark(), bound.literal)));
  for (Value& argument : arguments) all.push_back(passed_to_user(rewriter, std::move(argument)));
  const std::string_view function = !callee.closure.empty()    ? immutable_call_function
                                    : callee.volatility == 'v' ? sql::call_function
                                                               : sql::stable_call_function;
  Value out = call(function, bound.kind, std::move(all));
  out.callee = bound.callee, out.own = bound.own;
  return completed(std::move(out));
}

}  // namespace ddb::pg::queries
