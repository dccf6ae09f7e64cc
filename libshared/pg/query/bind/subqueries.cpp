#include "pg/query/bind/subqueries.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg::queries {

namespace {

/// `left symbol ANY (...)` or ALL, before its right side is bound.
struct QuantifiedTest {
  Value left;
  std::string_view symbol;
  bool all;
  size_t offset;

  bool is_in() const { return symbol == (all ? "<>" : "="); }
};

/// Returns the type of an untyped operand to the right of `left`: the same, unless the operator takes only others, as jsonb ? text.
Kind right_operand_kind(std::string_view symbol, const Kind& left) {
  if (is_string(left.type)) return left.type == oid::bpchar ? left : Kind{.type = oid::text};
  std::optional<Kind> other;
  for (const Signature& one : signatures_of(symbol.starts_with("!~") ? symbol.substr(1) : symbol)) {
    if (one.takes.size() != 2 || one.takes[0] != left.type) continue;
    if (one.takes[1] == left.type) return left;
    if (!other) other = Kind{.type = one.takes[1]};
  }
  return other.value_or(left);
}

/// Returns a node of Op::each for each result.
std::vector<Value> each_result(const Select& select) {
  std::vector<Value> out;
  for (const Target& target : select.targets) {
    const bool is_computed = select.shape == Select::Shape::plain && !select.distinct && target.value.form == Form::computed;
    out.push_back(node(Op::each, target.value.kind));
    out.back().number = static_cast<int32_t>(out.size()) - 1;
    out.back().form = is_computed ? Form::computed : Form::column;
  }
  return out;
}

/// The rows are those of `query`, or if that is nullptr, the elements of `array`.
Value quantified_node(Binder& binder, QuantifiedTest test, Value each, std::shared_ptr<const Select> query,
                      const Value* array = nullptr) {
  Value out{.op = Op::quantified,
            .number = static_cast<int32_t>(test.all ? Quantifier::all : Quantifier::any),
            .kind = {.type = oid::boolean},
            .query = std::move(query)};
  std::vector<Value> operands;
  if (test.is_in() || (is_comparison(test.symbol) && test.left.form != Form::row)) {
    compare(binder, test.left, each, test.symbol == "=" || test.symbol == "<>");
    out.symbol = operator_named(test.symbol);
    operands = {test.left, each};
  } else {
    operands = {as_condition(binder, apply_operator(binder, test.symbol, test.left, std::move(each), test.offset))};
  }
  if (array != nullptr) operands.push_back(*array);
  out.operands = std::move(operands);
  return completed(std::move(out));
}

/// The elements of a short literal of integers or texts; none: it is something else. As a list, they can prove a partial index.
std::vector<Value> listed_elements(Binder& binder, const Value& left, const Value& array) {
  constexpr size_t listed_bytes_max = 1000;
  const uint32_t type = element_kind(array.kind).type;
  const auto is_text = [](uint32_t one) { return one == oid::text || one == oid::varchar; };
  const bool is_plain = (is_integer(type) && is_integer(left.type())) || (is_text(type) && is_text(left.type()));
  if (!is_plain || array.op != Op::text || array.kind.explicit_collation || array.literal.size() > listed_bytes_max) return {};
  if (!array.literal.starts_with('{') || holds_arrays(array.literal)) return {};
  std::vector<Value> items;
  for (auto& element : pg::array_of(array.literal)) {
    if (!element) return {};
    Value item = text_constant(*std::move(element), oid::unknown);
    item.form = Form::untyped;
    items.push_back(convert(binder, std::move(item), type));
  }
  return items;
}

Value test_elements(Binder& binder, QuantifiedTest test, Value array) {
  Value& left = test.left;
  left = as_one_value(std::move(left));                                                  // it is compared with whole elements
  const bool without_case = left.type() == oid::citext && array.type() == oid::unknown;  // it has no arrays of its own
  if (array.type() == oid::unknown) {
    if (left.type() == oid::unknown) left = convert(binder, std::move(left), oid::text);
    array = convert(binder, std::move(array), array_kind(right_operand_kind(test.symbol, left.kind)).type);
  }
  if (is_string(array.type()) || array.type() == dynamic) array = convert(binder, std::move(array), array_kind(left.kind).type);
  if (!is_array(array.type())) stop("42809", "op ANY/ALL (array) requires array on right side", test.offset);
  if (auto items = test.is_in() ? listed_elements(binder, left, array) : std::vector<Value>{}; !items.empty()) {
    Value out = among(binder, left, std::move(items), test.all);
    if (out.op == Op::among) out.number = 1;
    return out;
  }
  Value each = node(Op::each, element_kind(array.kind));
  if (test.is_in() && is_string(each.type()) && is_integer(left.type()))
    left = convert(binder, std::move(left), oid::text);  // TY3
  if (without_case) each = convert(binder, std::move(each), oid::citext);
  return quantified_node(binder, std::move(test), std::move(each), nullptr, &array);
}

Value value_of_query(Binder& binder, Select select, Op op) {
  resolve_results(binder, select);
  Kind kind = select.targets.front().value.kind;
  // Releases have taken the first of several rows, if ORDER BY says which that is.
  if (op == Op::subquery && !select.single && !select.order.empty() && !select.limit && !select.offset)
    select.single = binder.context.strictness.allows(sql::Leniency::sorted_subquery);
  if (op == Op::array_query) check_element_type(select.targets.front().value), kind = array_kind(kind);
  kind.nullable = op == Op::subquery, kind.table = 0, kind.explicit_collation = false;
  return completed({.op = op, .kind = std::move(kind), .query = shared(std::move(select))});
}

Value test_rows(Binder& binder, QuantifiedTest test, Select select) {
  const bool is_row = test.left.form == Form::row;
  // Releases have taken n = ANY ((SELECT an array)) as it is meant; PostgreSQL compares n with the array, and fails.
  if (!is_row && is_array(select.targets.front().value.type()) && !is_array(test.left.type()) && test.left.type() != oid::unknown)
    return test_elements(binder, std::move(test), value_of_query(binder, std::move(select), Op::subquery));
  for (size_t i = 0; test.is_in() && i < select.targets.size(); ++i) {
    Value& result = select.targets[i].value;
    if (result.form == Form::parameter && result.type() == oid::unknown)
      result = convert(binder, std::move(result), (is_row ? test.left.operands[i] : test.left).type());
  }
  resolve_results(binder, select);
  const std::vector<Value> each = each_result(select);
  return quantified_node(binder, std::move(test), is_row ? row_of(each) : each.front(), shared(std::move(select)));
}

}  // namespace

Value bind_subquery(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view kind = node["subLinkType"].text();
  Value left = node["testexpr"] ? binder.expression(node["testexpr"], scope) : Value{};
  Select select = binder.query(node["subselect"], &scope);
  if (kind == "EXISTS_SUBLINK") return exists(std::move(select));
  const size_t wanted = left.form == Form::row ? left.operands.size() : 1;
  if (select.targets.size() < wanted) stop("42601", "subquery has too few columns", node.offset());
  if (select.targets.size() > wanted)
    stop(refuse(Error{Code::refused, "subquery has too many columns"}.with(SqlState::syntax_error).with(Cause::subquery_too_wide))
             .error(),
         node.offset());
  if (!node["testexpr"])
    return value_of_query(binder, std::move(select), kind == "EXPR_SUBLINK" ? Op::subquery : Op::array_query);
  if (wanted == 0) stop("0A000", "cannot compare rows of zero length", node.offset());
  const std::string_view symbol = node["operName"] ? node["operName"].back().text() : "=";
  return test_rows(binder, {std::move(left), symbol, kind == "ALL_SUBLINK", node.offset()}, std::move(select));
}

Value is_element_of(Binder& binder, const Value& value, const Value& array) {
  return test_elements(binder, {value, "=", false, value.offset}, array);
}

Value bind_any_of_array(Binder& binder, const Node& node, Scope& scope) {
  const QuantifiedTest test{binder.expression(node["lexpr"], scope), node["name"].back().text(),
                            node["kind"].text() == "AEXPR_OP_ALL", node.offset()};
  const Node& right = node["rexpr"];
  if (!right.is("A_ArrayExpr") || !right["elements"] || right["elements"].at(0).is("A_ArrayExpr"))
    return test_elements(binder, test, binder.expression(right, scope));
  std::vector<Value> items = bind_list(binder, right["elements"], scope);
  const uint32_t type = common(binder, items).type;
  if (is_array(type)) return test_elements(binder, test, array_of(binder, std::move(items)));
  // Literals without a type would be texts, which no other type can be compared with.
  if (std::ranges::any_of(items, [](const Value& item) { return item.type() != oid::unknown; }))
    for (Value& item : items) item = convert(binder, std::move(item), type);
  if (test.is_in()) {
    Value out = among(binder, test.left, std::move(items), test.all);
    if (out.op == Op::among) out.number = 1;
    return out;
  }
  return once(binder, test.left, [&](const Value& left) {
    for (Value& item : items) item = apply_operator(binder, test.symbol, left, std::move(item), test.offset);
    return test.all ? conjunction(items) : disjunction(items);
  });
}

Value bind_row_comparison(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  if (!is_comparison(symbol)) stop("42883", fmt::format("operator does not exist: record {} record", symbol), node.offset());
  Value left = binder.expression(node["lexpr"], scope);
  Select select = binder.query(node["rexpr"]["subselect"], &scope);
  resolve_results(binder, select);
  Value right = row_of(each_result(select));
  compare(binder, left, right, symbol == "=" || symbol == "<>");
  return completed({.op = Op::quantified,
                    .symbol = kind == "AEXPR_OP"         ? operator_named(symbol)
                              : kind == "AEXPR_DISTINCT" ? Operator::is_not
                                                         : Operator::is,
                    .number = static_cast<int32_t>(Quantifier::sole),
                    .kind = {.type = oid::boolean},
                    .operands = {left, right},
                    .query = shared(std::move(select))});
}

}  // namespace ddb::pg::queries
