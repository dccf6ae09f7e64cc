#include "pg/query/bind/expressions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "pg/query/bind/aggregates.hpp"
#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/query/bind/columns.hpp"
#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/grouping.hpp"
#include "pg/query/bind/loose.hpp"
#include "pg/query/bind/operator_calls.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/partial_values.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/bind/row_functions.hpp"
#include "pg/query/bind/row_hashes.hpp"
#include "pg/query/bind/session_values.hpp"
#include "pg/query/bind/subqueries.hpp"
#include "pg/query/bind/user_calls.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

Value bind_constant(Binder& binder, const Node& node, Scope&) {
  if (const Node& whole = node["ival"]) return number_constant(std::string{whole.text()}, oid::int4);
  if (const Node& text = node["sval"]) return untyped_constant(std::string{text.text()});
  if (const Node& truth = node["boolval"]) return truth_constant(!truth.text().empty());
  if (node["isnull"]) return null_value();
  if (const std::string_view bits = node["bsval"].text(); !bits.empty()) {
    // x'00ff' is SQLite's blob, unless it is cast to bits or a number.
    if (bits.front() == 'x' && bytea_of(fmt::format("\\{}", bits))) return blob_constant(std::string{bits.substr(1)});
    return convert(binder, text_constant(std::string{bits}), oid::bit);
  }
  const std::string_view digits = node["fval"].text();
  int64_t whole = 0;
  const auto [end, failed] = std::from_chars(digits.begin(), digits.end(), whole);
  if (failed == std::errc{} && end == digits.end())
    return number_constant(std::to_string(whole), whole == INT32_MIN ? oid::int4 : oid::int8);
  const auto number = Decimal::of(digits);
  if (!number) stop("22003", "value overflows numeric format", node.offset());
  return number_constant(number->text(), oid::numeric);
}

Value bind_parameter_reference(Binder& binder, const Node& node, Scope&) {
  const int64_t number = node["number"].number();
  if (number < 1) stop("42P02", fmt::format("there is no parameter ${}", number), node.offset());
  return bind_parameter(binder, static_cast<size_t>(number));
}

Value bind_case(Binder& binder, const Node& node, Scope& scope) {
  const std::optional<Value> subject =
      node["arg"] ? std::optional{resolved(binder, binder.expression(node["arg"], scope))} : std::nullopt;
  std::vector<Value> tests, results;
  for (const Node& branch : node["args"]) {
    tests.push_back(subject ? binder.expression(branch["expr"], scope) : bind_condition(binder, branch["expr"], scope));
    results.push_back(binder.expression(branch["result"], scope));
  }
  // ELSE comes first in PostgreSQL's choice of a type.
  results.insert(results.begin(), node["defresult"] ? binder.expression(node["defresult"], scope) : null_value());
  const auto left = subject ? compare_each(binder, *subject, tests, true) : std::nullopt;
  const Kind kind = unify(binder, results);
  std::ranges::rotate(results, results.begin() + 1);
  if (!node["defresult"]) results.pop_back();
  const auto choice = [&] {
    return completed({.op = Op::choice, .number = left ? 1 : 0, .kind = kind, .operands = case_operands(left, tests, results)});
  };
  if (!subject || left) return choice();
  return once(binder, *subject, [&](const Value& held) {
    for (Value& test : tests) test = apply_operator(binder, "=", held, std::move(test), node.offset());
    return choice();
  });
}

/// COALESCE, GREATEST and LEAST.
Value bind_pick(Binder& binder, const Node& node, Scope& scope) {
  std::string name = result_name(node);
  std::vector<Value> given = bind_list(binder, node["args"], scope);
  Kind kind = unify(binder, given, true);
  kind.nullable = std::ranges::all_of(given, [](const Value& value) { return value.kind.nullable; });
  if (name != "coalesce" && is_record(kind.type) && !record_fields(binder.context.schema, kind))
    unsupported(name + "() of records whose fields are not known", node.offset());
  return completed({.op = Op::pick, .kind = std::move(kind), .name = std::move(name), .operands = std::move(given)});
}

Value bind_any_operation(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text();
  if (kind == "AEXPR_OP_ANY" || kind == "AEXPR_OP_ALL") return bind_any_of_array(binder, node, scope);
  if (auto compared = bind_keyword_beside_namesake(binder, node, scope)) return *std::move(compared);
  const bool compares_row =
      node["lexpr"].is("RowExpr") && node["rexpr"]["subLinkType"].text() == "EXPR_SUBLINK" && kind != "AEXPR_NULLIF";
  return compares_row ? bind_row_comparison(binder, node, scope) : bind_operation(binder, node, scope);
}

Value bind_built_in_call(Binder& binder, const Node& node, Scope& scope) {
  if (auto field = bind_field_as_call(binder, node, scope)) return *std::move(field);
  if (auto operation = bind_operator_call(binder, node, scope)) return *std::move(operation);
  const Role role = role_of(node);
  if (role == Role::scalar) return bind_call(binder, node, scope);
  return role == Role::rows ? bind_row_call(binder, node, scope) : bind_aggregate(binder, node, scope);
}

/// Binds the call of a user's function, or pg_assign(a[i], x), by which PL/pgSQL sets an element.
std::optional<Value> bind_routine_call(Binder& binder, const Node& node, Scope& scope) {
  if (!node.is("FuncCall")) return std::nullopt;
  if (const Node& target = node["args"].at(0); binder.variables != nullptr && node["funcname"].back().text() == "pg_assign") {
    node.skip();
    const Value whole = binder.expression(target["arg"], scope);
    return with_part(binder, target["indirection"], whole, binder.expression(node["args"].at(1), scope), scope);
  }
  const auto found = bind_user_call(binder, node, scope);
  if (!found) return std::nullopt;
  if (found->callee->aggregate) return finished(binder, *found, bind_aggregate(binder, node, scope, found->value));
  return found->callee->rows ? bind_row_call(binder, node, scope, *found) : found->value;
}

constexpr std::pair<std::string_view, Value (*)(Binder&, const Node&, Scope&)> expression_binders[]{
    {"ColumnRef", bind_column},
    {"A_Const", bind_constant},
    {"ParamRef", bind_parameter_reference},
    {"A_Expr", bind_any_operation},
    {"BoolExpr", bind_logic},
    {"FuncCall", bind_built_in_call},
    {"TypeCast", bind_cast},
    {"NullTest", bind_null_test},
    {"BooleanTest", bind_truth_test},
    {"SubLink", bind_subquery},
    {"CaseExpr", bind_case},
    {"CoalesceExpr", bind_pick},
    {"MinMaxExpr", bind_pick},
    {"A_ArrayExpr", [](Binder& binder, const Node& node, Scope& scope) { return bind_array(binder, node, scope); }},
    {"RowExpr",
     [](Binder& binder, const Node& node, Scope& scope) { return row_of(bind_expanded(binder, node["args"], scope)); }},
    {"A_Indirection", bind_indirection},
    {"CollateClause", bind_collation},
    {"SQLValueFunction", bind_session_value},
    {"GroupingFunc", bind_grouping},
};

Value bind_by_type(Binder& binder, const Node& node, Scope& scope) {
  // What users have defined comes first.
  for (const auto bind : {bind_variable, bind_domain_cast, bind_routine_call})
    if (auto value = bind(binder, node, scope)) return *std::move(value);
  if (auto value = binder.context.is_stored() ? bind_loose(binder, node, scope) : std::nullopt) return *std::move(value);
  if (const auto bind = look_up(expression_binders, node.type())) return (*bind)(binder, node, scope);
  stop("0A000", fmt::format("this kind of expression is not supported here: {}", node.type()), node.offset());
}

}  // namespace

Value bind_expression(Binder& binder, const Node& node, Scope& scope) {
  Value value = bind_by_type(binder, node, scope);
  if (binder.has_row_version) check_row_version_use(value, node.offset());
  value.kind.fields = record_fields(binder.context.schema, value.kind);  // they decide which records are equal
  if (binder.context.resolutions != nullptr) binder.context.resolutions->types.insert(value.type());
  if (const size_t offset = node.offset(); offset != std::string_view::npos && !node.is("TypeCast")) value.offset = offset;
  return value;
}

}  // namespace ddb::pg::queries
