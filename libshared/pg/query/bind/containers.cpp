#include "pg/query/bind/containers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/name_resolver.hpp"

namespace ddb::pg::queries {

namespace {

/// {id,name}
Value field_names(const Binder& binder, const Value& record) {
  const auto fields = is_record(record.type()) ? record_fields(binder.context.schema, record.kind) : nullptr;
  if (!fields) unsupported("a record whose fields are not known, beside an hstore,", record.offset);
  Array names;
  for (const NamedKind& field : *fields) names.emplace_back(field.name);
  return text_constant(array_text(names));
}

/// Binds a subscript, or a bound of a slice.
Value bind_index(Binder& binder, const Node& node, Scope& scope, int32_t absent = 1) {
  return node ? bind_as(binder, oid::int4, node, scope) : integer_constant(absent);
}

/// Returns the type of an array's elements if that is a domain over an array.
std::optional<Kind> inner_array_kind(const sql::Schema& schema, const Kind& array) {
  const sql::SchemaObject* const domain = TypeDomains::of(schema, array.type, array.domain).inner_arrays;
  if (domain == nullptr) return std::nullopt;
  return Kind{.type = type_written(schema, sql::quote_name(domain->name)).oid, .domain = domain->name};
}

/// Arrays that have a domain become elements, and no further dimension.
Value array_of_inner_arrays(Binder& binder, std::vector<Value> items, const Kind& inner) {
  for (Value& item : items) item = convert(binder, convert(binder, std::move(item), inner.type), oid::text);
  return node(Op::array, {.type = domain_array_type(inner.type), .nullable = false, .domain = inner.domain}, std::move(items));
}

Value as_subscripted_array(Binder& binder, Value value) {
  if (value.type() == dynamic || is_string(value.type())) value = convert(binder, std::move(value), oid::text_array);
  if (!is_array(value.type())) stop("42804", fmt::format("cannot subscript type {}", words_of(value.type())), value.offset);
  return value;
}

Value bind_subscript(Binder& binder, Value value, const Node& index, Scope& scope, bool last) {
  const uint32_t type = value.type();
  if (type == oid::jsonb) return resolve_implied(binder, "subscript", {value, binder.expression(index, scope)});
  if (type == oid::hstore || type == oid::point || type == oid::name)
    return resolve_implied(binder, "subscript",
                           {value, bind_as(binder, type == oid::hstore ? oid::text : oid::int4, index, scope)});
  value = as_subscripted_array(binder, std::move(value));
  const Value part = resolve_implied(binder, last ? "element" : "inner_array", {value, bind_index(binder, index, scope)});
  const auto inner = last ? inner_array_kind(binder.context.schema, value.kind) : std::nullopt;
  return inner ? with_kind(convert(binder, part, inner->type), *inner) : part;
}

}  // namespace

Value record_field(const sql::Schema& schema, const Value& record, size_t place) {
  if (record.is_row()) return record.operands[place];
  Kind kind = record_fields(schema, record.kind)->at(place).kind;
  kind.nullable = true, kind.table = 0, kind.exact = kind.type == oid::numeric;
  if (kind.type == oid::bpchar) kind.modifier = -1;
  return completed({.op = Op::field, .number = static_cast<int32_t>(place), .kind = std::move(kind), .operands = {record}});
}

Value record_field(const sql::Schema& schema, const Value& record, std::string_view name) {
  const auto all = is_record(record.type()) ? record_fields(schema, record.kind) : nullptr;
  for (size_t place = 0; all && place < all->size(); ++place)
    if (sql::same_name((*all)[place].name, name)) return record_field(schema, record, place);
  stop("42703", fmt::format("column \"{}\" not found in data type {}", name, words_of(record.type())), record.offset);
}

bool ends_with_star(const Node& item) {
  return item.peek("fields").back().is("A_Star") || item.peek("indirection").back().is("A_Star");
}

void check_element_type(const Value& element) {
  if (element.type() == oid::int2vector || element.type() == oid::oidvector)
    unsupported("an array of " + words_of(element.type()), element.offset, "cast the elements to text");
}

std::vector<Value> bind_expanded(Binder& binder, const Node& list, Scope& scope) {
  std::vector<Value> out;
  for (const Node& item : list) {
    Value value = binder.expression(item, scope);
    const auto fields =
        ends_with_star(item) && is_record(value.type()) ? record_fields(binder.context.schema, value.kind) : nullptr;
    for (size_t i = 0; fields && i < fields->size(); ++i) out.push_back(record_field(binder.context.schema, value, i));
    if (!fields) out.push_back(std::move(value));
  }
  return out;
}

Value row_of(std::vector<Value> parts) {
  std::vector<NamedKind> fields;
  for (const Value& part : parts) {
    fields.push_back({fmt::format("f{}", fields.size() + 1), part.kind});
    if (part.type() == oid::unknown) fields.back().kind.type = oid::text;
  }
  return completed(
      {.op = Op::row, .form = Form::row, .kind = record_kind(std::move(fields), false), .operands = std::move(parts)});
}

Value record_pairs(Binder& binder, const Value& record) {
  return resolve_implied(binder, "hstore", {field_names(binder, record), record});
}

Value populated(Binder& binder, const Value& record, const Value& pairs) {
  const Value text =
      resolve_implied(binder, "populate_record", {field_names(binder, record), record, convert(binder, pairs, oid::hstore)});
  return convert(binder, text, record.type());
}

Value array_of(Binder& binder, std::vector<Value> items, const Kind* wanted) {
  if (items.empty() && wanted == nullptr) return untyped_constant("{}");
  for (const Value& item : items) check_element_type(item);
  const bool nested = std::ranges::any_of(items, [](const Value& item) { return is_array(item.type()); });
  const Kind kind = wanted == nullptr ? common(binder, items)
                    : nested          ? *wanted
                                      : Kind{.type = type_of(wanted->type).element, .modifier = wanted->modifier};
  if (const auto inner = wanted != nullptr ? inner_array_kind(binder.context.schema, *wanted) : std::nullopt)
    return array_of_inner_arrays(binder, std::move(items), *inner);
  if (wanted == nullptr && nested && !TypeDomains::of(binder.context.schema, kind.type, kind.domain).own.empty())
    return array_of_inner_arrays(binder, std::move(items), kind);
  for (Value& item : items)
    item = wanted == nullptr ? convert(binder, std::move(item), kind.type) : cast(binder, std::move(item), kind);
  Value out = node(Op::array, array_kind(kind), std::move(items));
  out.kind.nullable = false;
  return wanted == nullptr ? out : convert(binder, out, wanted->type);
}

Value bind_array(Binder& binder, const Node& node, Scope& scope, const Kind* wanted) {
  const Descent descent{binder.limits};
  std::vector<Value> items;
  items.reserve(node["elements"].size());
  for (const Node& item : node["elements"])
    items.push_back(item.is("A_ArrayExpr") ? bind_array(binder, item, scope, wanted) : binder.expression(item, scope));
  return array_of(binder, std::move(items), wanted);
}

Value bind_indirection(Binder& binder, const Node& node, Scope& scope) {
  Value value = binder.expression(node["arg"], scope);
  const Node& steps = node["indirection"];
  constexpr size_t steps_max = 100;  // each is a level of the tree
  if (steps.size() > steps_max) stop("54001", "too many subscripts", node["arg"].offset());
  for (size_t i = 0; i < steps.size(); ++i) {
    if (steps.at(i).is("String") && binder.context.resolutions != nullptr)
      binder.context.resolutions->fields[&steps.at(i)] = value.type();
    if (steps.at(i).is("String")) value = record_field(binder.context.schema, value, steps.at(i).text());
    if (const auto subscripts = leading_subscripts(std::span{steps.begin(), steps.end()}.subspan(i)); has_slice(subscripts)) {
      std::vector<Value> arguments = bind_slice_bounds(binder, subscripts, scope);
      arguments.insert(arguments.begin(), as_subscripted_array(binder, value));
      value = resolve_implied(binder, "slice", arguments);
      i += subscripts.size() - 1;
    } else if (!subscripts.empty()) {
      value = bind_subscript(binder, std::move(value), steps.at(i)["uidx"], scope, subscripts.size() == 1);
    }
  }
  return value;
}

std::span<const Node> leading_subscripts(std::span<const Node> steps) {
  return {steps.begin(), std::ranges::find_if(steps, [](const Node& one) { return !one.is("A_Indices"); })};
}

bool has_slice(std::span<const Node> subscripts) {
  return std::ranges::any_of(subscripts, [](const Node& one) { return bool{one["is_slice"]}; });
}

std::vector<Value> bind_slice_bounds(Binder& binder, std::span<const Node> subscripts, Scope& scope) {
  std::vector<Value> out;
  for (const Node& one : subscripts) {
    out.push_back(bind_index(binder, one["lidx"], scope, one["is_slice"] ? INT32_MIN : 1));
    out.push_back(bind_index(binder, one["uidx"], scope, INT32_MAX));
  }
  return out;
}

Value bind_cast(Binder& binder, const Node& node, Scope& scope) {
  const Node& given = node["arg"];
  if (const Node& scale = node["typeName"]["typmods"].at(1)["ival"]; scale.number() < 0 && !node["typeName"]["arrayBounds"]) {
    node["typeName"].skip();  // only a numeric has such a scale
    return resolve(binder, "round", {bind_as(binder, oid::numeric, given, scope), integer_constant(scale.number())},
                   node.offset());
  }
  if (node["typeName"]["names"].back().text() == "unknown" && (given["sval"] || given["isnull"]))
    return node["typeName"].skip(), binder.expression(given, scope);
  const Kind type = named_type(binder.context, node["typeName"]);
  if (given.is("A_ArrayExpr") && is_array(type.type) && type.type != oid::regtype_array)
    return bind_array(binder, given, scope, &type);
  const bool of_bits = given["bsval"] && (is_bits(type.type) || is_integer(type.type));
  Value value =
      of_bits ? convert(binder, text_constant(std::string{given["bsval"].text()}), oid::bit) : binder.expression(given, scope);
  if (type.type == regproc && is_integer(value.type()) && node["typeName"]["names"].back().text() == "regprocedure")
    return resolve_implied(binder, "regprocedure", {value});
  if (type.type == regclass && value.form == Form::untyped) value = text_constant(binder.context.stored_text(value.literal));
  // A qualified name needs no search path, and must not be taken for one word with a dot.
  if (type.type == oid::regtype && value.form == Form::untyped && !value.literal.contains('.') &&
      made_type(binder.context.schema, NameResolver{binder.context.schema, binder.context.path}.type("", value.literal)))
    value = text_constant(binder.context.stored_name("", value.literal));
  return cast(binder, std::move(value), type);
}

}  // namespace ddb::pg::queries
