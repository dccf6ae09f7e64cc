#include "pg/query/bind/operators.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

Value predicate(Op op, Operator symbol, Operands operands) {
  const bool nullable = symbol != Operator::is && symbol != Operator::is_not &&
                        std::ranges::any_of(operands, [](const Value& one) { return one.kind.nullable || one.is_row(); });
  return completed(
      {.op = op, .symbol = symbol, .kind = {.type = oid::boolean, .nullable = nullable}, .operands = std::move(operands)});
}

/// For ~<~ and its like, which compare the fields of rows by their bytes.
Value in_byte_order(Binder& binder, const Value& row, std::string_view symbol, size_t offset) {
  std::vector<Value> parts;
  for (const Value& part : row.parts()) {
    if (part.type() != oid::unknown && !is_string(part.type()))
      stop("42883", fmt::format("operator does not exist: {0} {1} {0}", words_of(part.type()), symbol), offset);
    parts.push_back(node(Op::collation, {.type = oid::text, .explicit_collation = true, .ascii_case = true},
                         {convert(binder, part, oid::text)}));
  }
  return row_of(std::move(parts));
}

/// For *= and its like, which compare the bytes of records: returns a value that compares as these do.
Value record_image(Binder& binder, const Value& record, bool is_ordered) {
  const Kind bytes{.type = oid::text, .explicit_collation = true, .ascii_case = true};
  if (!is_ordered) return node(Op::collation, bytes, {convert(binder, as_one_value(record), oid::text)});
  const auto fields = record_fields(binder.context.schema, record.kind);
  if (!fields || record.varies()) unsupported("ordering these records by their bytes", record.offset);
  std::vector<Value> parts;
  for (size_t i = 0; i < fields->size(); ++i) {
    const Value field = resolved(binder, record_field(binder.context.schema, record, i));
    const bool is_characters = field.type() == oid::text || field.type() == oid::varchar;
    if (is_integer(field.type())) parts.push_back(infix(field, Operator::less, 0));  // they count as unsigned
    else if (!is_characters && field.type() != oid::boolean && field.type() != oid::bytea)
      unsupported("ordering records by the bytes of a field of type " + words_of(field.type()), record.offset);
    parts.push_back(is_characters ? node(Op::collation, bytes, {field}) : field);
  }
  const Value row = as_one_value(row_of(std::move(parts)));
  return case_when(row.kind, {null_test(as_one_value(record), true), row});
}

/// Gives parameters and literals the types that releases have given them.
void type_leniently(Binder& binder, std::string_view symbol, Value& left, Value& right) {
  // ddb-pg(7) promises these types for a parameter, where PostgreSQL takes the other side's or finds several.
  if (right.form == Form::parameter && right.type() == oid::unknown && is_time(left.type()) &&
      (symbol == "+" ||
       (symbol == "-" && (left.type() == oid::interval || binder.context.strictness.allows(sql::Leniency::parameter_type)))))
    right = convert(binder, std::move(right), left.type() == oid::date ? oid::int4 : oid::interval);
  // PostgreSQL finds these literals malformed. Releases have taken them.
  for (const auto& [array, item] : {std::pair{&left, &right}, std::pair{&right, &left}})
    if (symbol == "||" && item->form == Form::untyped && is_array(array->type()) && !item->literal.contains('{'))
      *item = convert(binder, std::move(*item), element_kind(array->kind).type);
  if (symbol == "-" && is_time(left.type()) && right.form == Form::untyped && !is_named_moment(right.literal) &&
      !take_value(right.literal, left.type(), Format::text) && interval_of(right.literal))
    right = convert(binder, std::move(right), oid::interval);
  if ((symbol == "+" || symbol == "-") && left.form == Form::untyped && right.type() == oid::interval &&
      !interval_of(left.literal))
    left = convert(binder, std::move(left), oid::timestamp);
}

Value distinct_from(Binder& binder, Value left, Value right, bool is_distinct) {
  if (left.form == Form::null) std::swap(left, right);
  if (right.form == Form::null) left = resolved(binder, std::move(left));
  else compare(binder, left, right, true);
  return predicate(Op::comparison, is_distinct ? Operator::is_not : Operator::is, {left, right});
}

/// True if a user's operator comes before the built-in ones, some of which take more types here than in PostgreSQL.
bool precedes_built_in(std::string_view symbol, const Value& left, const Value& right, bool is_exact) {
  const auto is_rival = [&](const Signature& one) {
    if (one.takes.size() != 2) return false;
    if (is_exact) return one.takes[0] == left.type() && one.takes[1] == right.type();
    return left.type() == oid::unknown || one.takes[0] == left.type() || is_implicit(left.type(), one.takes[0]);
  };
  if (symbol.starts_with("!~")) symbol.remove_prefix(1);
  return (is_exact || symbol.starts_with("~~")) && std::ranges::none_of(signatures_of(symbol), is_rival);
}

/// CREATE OPERATOR stores a function whose name is the symbol.
Value apply_named_operator(Binder& binder, const Node& node, Value left, Value right) {
  const Context& context = binder.context;
  const std::string_view symbol = node["name"].back().text();
  std::string function;
  bool is_exact = false;
  for (const Callee& one : context.routines ? context.routines(node["name"]) : std::vector<Callee>{}) {
    size_t same_types = 0;
    const auto takes = [&](size_t place, uint32_t given) {
      if (is_polymorphic(one.arguments[place].type) || given == oid::unknown) return true;
      const uint32_t wanted = declared_kind(binder, with_type_bound(context.schema, one.arguments[place].type)).type;
      return given == wanted ? (++same_types, true) : is_implicit(given, wanted);
    };
    if (one.arguments.size() != 2 || !takes(0, left.type()) || !takes(1, right.type())) continue;
    if (function.empty() || (same_types == 2 && !is_exact)) function = one.name, is_exact = same_types == 2;
  }
  if (function.empty()) return apply_operator(binder, symbol, std::move(left), std::move(right), node.offset());
  try {
    if (node["name"].size() == 1 && !precedes_built_in(symbol, left, right, is_exact))
      return apply_operator(binder, symbol, left, right, node.offset());
  } catch (const Refusal& refusal) {
    if (refusal.error.sqlstate != "42883") throw;
  }
  if (context.view || context.is_stored() || context.resolutions != nullptr)
    unsupported("a user-defined operator in a definition", node.offset(), "call its function");
  return bind_words(binder, aggregate_part(function, 2), {std::move(left), std::move(right)}, node.offset());
}

Value bind_like(Binder& binder, const Node& node, Scope& scope) {
  const Node& right = node["rexpr"];
  const bool escapes = right.is("FuncCall") && function_name(right) == "like_escape";
  Value text = binder.expression(node["lexpr"], scope);
  Value pattern = binder.expression(escapes ? right["args"].at(0) : right, scope);
  if (!escapes) return apply_named_operator(binder, node, std::move(text), std::move(pattern));
  Value out = apply_operator(binder, node["name"].back().text(), std::move(text), std::move(pattern), node.offset());
  Value escape = binder.expression(right["args"].at(1), scope);
  if (escape.type() == oid::bytea) escape = convert(binder, std::move(escape), dynamic);  // its bytes are the characters
  out.operands = {out.operands[0], out.operands[1], convert(binder, std::move(escape), oid::text)};
  return completed(std::move(out));
}

Value within_bounds(Binder& binder, const Value& value, std::vector<Value> bounds, size_t offset) {
  if (const auto left = compare_each(binder, value, bounds, false))
    return predicate(Op::within, Operator::none, {*left, bounds[0], bounds[1]});
  return once(binder, value, [&](const Value& held) {
    return conjunction(
        {apply_operator(binder, ">=", held, bounds[0], offset), apply_operator(binder, "<=", held, bounds[1], offset)});
  });
}

Value bind_between(Binder& binder, const Node& node, Scope& scope) {
  if (auto match = bind_match(binder, node, scope)) return *std::move(match);
  const std::string_view kind = node["kind"].text();
  const Value value = binder.expression(node["lexpr"], scope);
  const std::vector<Value> bounds = bind_list(binder, node["rexpr"], scope);
  const auto either_way = [&](const Value& row) {
    const Operands& all = row.operands;
    return disjunction({within_bounds(binder, all[0], {all[1], all[2]}, node.offset()),
                        within_bounds(binder, all[0], {all[2], all[1]}, node.offset())});
  };
  Value out = kind == "AEXPR_BETWEEN" || kind == "AEXPR_NOT_BETWEEN"
                  ? within_bounds(binder, value, bounds, node.offset())
                  : once(binder, row_of({value, bounds[0], bounds[1]}), either_way);
  if (kind == "AEXPR_BETWEEN" || kind == "AEXPR_BETWEEN_SYM") return out;
  if (out.op != Op::within) return negated(out);
  out.symbol = Operator::logical_not;
  return out;
}

/// The result of NULLIF is its first value, as the comparison converts it.
Value as_result_of_null_if(Binder& binder, Value first, const Value& second) {
  const bool keeps_type = (is_integer(first.type()) && is_integer(second.type())) || first.type() == dynamic ||
                          is_real(first.type()) || is_time(first.type());
  const uint32_t type = shared_type(first.type(), second.type()).value_or(first.type());
  if (type == oid::unknown || first.type() == oid::varchar) first = convert(binder, std::move(first), oid::text);
  else if (!keeps_type) first = convert(binder, first, is_real(type) && first.type() != oid::unknown ? oid::float8 : type);
  return resolved(binder, std::move(first));
}

Value null_if(Binder& binder, const Value& first, const Value& second) {
  Value left = first, right = second;
  compare(binder, left, right, true);
  Kind kind = first.kind;
  kind.nullable = true, kind.table = 0, kind.domain.clear();
  if (is_collatable(kind.type)) derive_collation(kind, second.kind);
  if (same(left, first)) return node(Op::null_if, kind, {first, right});
  if (!first.varies()) return node(Op::null_if, kind, {first, left, right});
  return once(binder, first, [&](const Value& held) { return null_if(binder, held, second); });
}

/// Its large frame is not on the stack while the operands are bound.
[[gnu::noinline]] Value operation_on(Binder& binder, const Node& node, Value&& left, Value&& right) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  if (kind == "AEXPR_NULLIF")
    return null_if(binder,
                   binder.context.is_loose() && left.type() != oid::unknown ? left : as_result_of_null_if(binder, left, right),
                   right);
  if (kind == "AEXPR_DISTINCT" || kind == "AEXPR_NOT_DISTINCT")
    return distinct_from(binder, std::move(left), std::move(right), kind == "AEXPR_DISTINCT");
  if (is_comparison(symbol)) return apply_operator(binder, symbol, std::move(left), std::move(right), node.offset());
  return apply_named_operator(binder, node, std::move(left), std::move(right));
}

/// -> and ->> may take a key that begins with $ for a path of SQLite's, and #> and #>> never do.
Value exact_member(Binder& binder, std::string_view symbol, const Value& json, const Value& key, size_t offset) {
  return once(binder, json, [&](const Value& object) {
    return once(binder, key, [&](const Value& name) {
      const Value usual = resolve(binder, symbol, {object, name}, offset);
      return node(Op::choice, usual.kind,
                  {resolve(binder, "starts_with", {name, text_constant("$")}, offset),
                   resolve(binder, symbol == "->" ? "#>" : "#>>", {object, array_of(binder, {name})}, offset), usual});
    });
  });
}

}  // namespace

bool is_comparison(std::string_view symbol) {
  return symbol == "=" || symbol == "<>" || symbol == "<" || symbol == ">" || symbol == "<=" || symbol == ">=";
}

Value apply_operator(Binder& binder, std::string_view symbol, Value left, Value right, size_t offset) {
  if (is_comparison(symbol)) {
    if (left.type() != oid::unknown) left.offset = offset;
    compare(binder, left, right, symbol == "=" || symbol == "<>");
    return predicate(Op::comparison, operator_named(symbol), {left, right});
  }
  const bool is_byte_order = symbol == "~<~" || symbol == "~<=~" || symbol == "~>~" || symbol == "~>=~";
  if (is_byte_order && left.form == Form::row && right.form == Form::row) {
    left = in_byte_order(binder, left, symbol, offset), right = in_byte_order(binder, right, symbol, offset);
    return apply_operator(binder, symbol.substr(1, symbol.size() - 2), std::move(left), std::move(right), offset);
  }
  if (symbol.starts_with('*') && is_comparison(symbol.substr(1)) && is_record(left.type()) && is_record(right.type())) {
    for (Value* const side : {&left, &right}) *side = record_image(binder, *side, symbol != "*=" && symbol != "*<>");
    return apply_operator(binder, symbol.substr(1), std::move(left), std::move(right), offset);
  }
  if (symbol == "#=") return populated(binder, left, right);
  // Without ddb.strict, a key that the object lacks may be a path of SQLite's.
  if (symbol.starts_with("->") && is_json(left.type()) &&
      (right.literal == "$" || right.literal.starts_with("$.") || right.literal.starts_with("$[")) &&
      !binder.context.strictness.allows(sql::Leniency::json_key_as_path))
    return resolve(binder, symbol == "->" ? "#>" : "#>>", {left, array_of(binder, {right})}, offset);
  const bool is_computed_key = right.form != Form::untyped && right.form != Form::constant && right.form != Form::null &&
                               (right.type() == oid::unknown || is_string(right.type()));
  if (symbol.starts_with("->") && is_json(left.type()) && is_computed_key && !binder.context.is_stored() &&
      binder.context.strictness.forbids(sql::Leniency::json_key_as_path))
    return exact_member(binder, symbol, left, convert(binder, std::move(right), oid::text), offset);
  type_leniently(binder, symbol, left, right);
  const bool negate = symbol.starts_with("!~");
  std::vector<Value> both;
  both.reserve(2);
  both.push_back(std::move(left)), both.push_back(std::move(right));
  Value out = resolve(binder, negate ? symbol.substr(1) : symbol == "@@@" ? "@@" : symbol, std::move(both), offset);
  if (negate) out.symbol = Operator::logical_not;
  return out;
}

Value among(Binder& binder, Value left, std::vector<Value> items, bool negate) {
  const auto has_number = [](const Value& value) { return is_number(value.type()); };
  // 1 IN ('1.0', 2.5): literals get the type that all share.
  const bool mixed =
      !binder.context.is_loose() && (has_number(left) || left.type() == oid::unknown) && std::ranges::any_of(items, has_number);
  uint32_t shared_number = left.type();
  for (const Value& item : items)
    shared_number = mixed ? shared_type(shared_number, item.type()).value_or(shared_number) : shared_number;
  if (left.type() == oid::unknown) left = convert(binder, std::move(left), common(binder, items).type);
  // What names no column forms a list of one type. A single such item is compared as by =.
  const auto is_listed = [](const Value& item) { return !item.has(Trait::column); };
  uint32_t listed_number = left.type();
  for (const Value& item : items)
    if (mixed && is_listed(item)) listed_number = shared_type(listed_number, item.type()).value_or(listed_number);
  const bool has_reals = mixed && listed_number == oid::float4 && std::ranges::count_if(items, is_listed) > 1;
  for (Value& item : items) {
    if (has_reals && is_listed(item)) item = convert(binder, std::move(item), oid::float4);
    else if (mixed && item.form == Form::untyped) item = convert(binder, std::move(item), shared_number);
  }
  // So do citexts: beside a text, case counts for the whole list. Columns are no part of that list.
  const auto is_listed_text = [](const Value& item) {
    return item.form != Form::column && (item.type() == oid::text || item.type() == oid::varchar);
  };
  if (left.type() == oid::citext && std::ranges::any_of(items, is_listed_text))
    for (Value& item : items)
      if (item.form != Form::column) item = convert(binder, std::move(item), oid::text);
  if (auto first = compare_each(binder, left, items, true)) {
    items.insert(items.begin(), *std::move(first));
    return predicate(Op::among, negate ? Operator::not_in : Operator::in, std::move(items));
  }
  return once(binder, left, [&](const Value& held) {
    for (Value& item : items) item = apply_operator(binder, "=", held, std::move(item), held.offset);
    return negate ? negated(disjunction(items)) : disjunction(items);
  });
}

Value bind_operation(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view kind = node["kind"].text(), symbol = node["name"].back().text();
  const Node& right = node["rexpr"];
  if (kind == "AEXPR_LIKE" || kind == "AEXPR_ILIKE") return bind_like(binder, node, scope);
  if (right.is("List") && kind != "AEXPR_IN") return bind_between(binder, node, scope);
  if (!node["lexpr"]) return resolve(binder, symbol, {binder.expression(right, scope)}, node.offset());
  Value left = binder.expression(node["lexpr"], scope);
  if (kind == "AEXPR_IN") return among(binder, std::move(left), bind_list(binder, right, scope), symbol == "<>");
  return operation_on(binder, node, std::move(left), binder.expression(right, scope));
}

std::optional<Value> bind_match(Binder& binder, const Node& node, Scope& scope) {
  const Node& mark = node["rexpr"].at(0)["fields"];
  const std::string_view word = mark.back().text();
  if (mark.at(0).text() != sqlite_mark || std::ranges::count(match_words, word) == 0) return std::nullopt;
  const Operator symbol = operator_named(fmt::format("{}{}", node["kind"].text() == "AEXPR_NOT_BETWEEN" ? "NOT " : "", word));
  const Value text = bind_as(binder, dynamic, node["lexpr"], scope);
  return infix(text, symbol, bind_as(binder, dynamic, node["rexpr"].at(1), scope));
}

Value bind_logic(Binder& binder, const Node& node, Scope& scope) {
  std::vector<Value> conditions;
  conditions.reserve(node["args"].size());
  for (const Node& one : node["args"]) conditions.push_back(bind_condition(binder, one, scope));
  const std::string_view what = node["boolop"].text();
  if (what == "NOT_EXPR") return negated(conditions.front());
  return what == "AND_EXPR" ? conjunction(std::move(conditions)) : disjunction(std::move(conditions));
}

Value bind_null_test(Binder& binder, const Node& node, Scope& scope) {
  return predicate(Op::is_null, node["nulltesttype"].text() == "IS_NULL" ? Operator::is : Operator::is_not,
                   {binder.expression(node["arg"], scope)});
}

Value bind_truth_test(Binder& binder, const Node& node, Scope& scope) {
  const std::string_view test = node["booltesttype"].text();
  const Operator symbol = test == "IS_TRUE" || test == "IS_FALSE" || test == "IS_UNKNOWN" ? Operator::is : Operator::is_not;
  const Value value = bind_condition(binder, node["arg"], scope);
  if (test == "IS_UNKNOWN" || test == "IS_NOT_UNKNOWN") return predicate(Op::is_null, symbol, {value});
  return infix(value, symbol, truth_constant(test == "IS_TRUE" || test == "IS_NOT_TRUE"));
}

}  // namespace ddb::pg::queries
