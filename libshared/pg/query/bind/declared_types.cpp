#include "pg/query/bind/declared_types.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/parse/type_reference.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/built_in_routines.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::queries {

namespace {

/// nullptr: the TypeName means no domain, and no array of one.
const sql::SchemaObject* domain_named(const Context& context, const Node& type) {
  const Node& names = type["names"];
  if (context.schema.types.empty() || names.at(0).text() == "pg_catalog") return nullptr;
  const auto* const found = context.schema.find_type(context.stored_name(names.at(names.size() - 2).text(), names.back().text()));
  return found != nullptr && found->kind() == sql::ObjectKind::domain ? found : nullptr;
}

std::shared_ptr<const Tree> domain_tree(const sql::Schema& schema, const sql::SchemaObject& domain, size_t offset) {
  auto tree = kept_tree("CREATE DOMAIN d AS " + with_type_bound(schema, sql::object_as<sql::DomainDescriptor>(domain)->source));
  if (tree == nullptr) unsupported("domain " + domain.name + " here", offset);
  return tree;
}

Kind domain_kind(Binder& binder, const sql::SchemaObject& domain, const Node& type) {
  const auto tree = domain_tree(binder.context.schema, domain, type.offset());
  Kind kind = declared_kind(binder, tree->root()["typeName"]);
  if (const Node& names = tree->root()["collClause"]["collname"])
    set_collation(kind, find_collation_named(binder.context.schema, {}, names).value_or(""));
  if (type["arrayBounds"])
    kind = is_array(kind.type) ? Kind{.type = domain_array_type(kind.type)}
                               : Kind{.type = array_kind(kind).type, .modifier = kind.modifier};
  kind.domain = domain.name;
  return kind;
}

/// Of row.column%TYPE.
Kind field_kind(const Context& context, const Kind& row, const std::string& column) {
  const sql::Schema& schema = context.schema;
  Kind kind = variable_kind(record_field(schema, parameter_value(1, row), column).kind);
  kind.exact = kind.type == oid::numeric;
  const auto made = made_type(schema, row.type);
  if (const sql::Table* const table = made ? schema.find_table(made->name) : nullptr)
    kind.domain = descriptor_of(*table).column(column).domain,
    kind.admits_null = !context.strictness.forbids(sql::Leniency::null_in_domain);
  return kind;
}

/// Casts a ROW() field by field, for an expression that is evaluated without the schema. Other values stay.
Value with_typed_fields(Binder& binder, Value row, const Kind& type) {
  const bool applies = binder.context.is_stored() && row.form == Form::row && is_composite(type.type);
  const auto fields = applies ? record_fields(binder.context.schema, type) : nullptr;
  if (!fields || fields->size() != row.operands.size()) return row;
  std::vector<Value> parts = row.operands.copy();
  for (size_t i = 0; i < parts.size(); ++i)
    parts[i] = cast(binder, with_typed_fields(binder, parts[i], (*fields)[i].kind), (*fields)[i].kind);
  const Kind kind{.type = type.type, .nullable = false, .fields = fields};
  return node(Op::conversion, kind, {with_kind(row_of(std::move(parts)), kind)});
}

/// Returns `result`, unless `value` violates a constraint of this domain.
Value with_own_checks(Binder& binder, Value result, const Value& value, const sql::SchemaObject& domain, bool admits_null,
                      size_t offset) {
  if (binder.context.resolutions != nullptr) binder.context.resolutions->objects.insert(domain.name);
  const auto tree = domain_tree(binder.context.schema, domain, offset);
  GivenValues values{"", {{"value", value}}};
  std::vector<Value> checks;  // each violation, and the name of its constraint
  int unnamed = 0;
  bool not_null = false;
  for (const Node& constraint : tree->root()["constraints"]) {
    not_null = not_null || (!admits_null && constraint["contype"].text() == "CONSTR_NOTNULL");
    if (constraint["contype"].text() != "CONSTR_CHECK") continue;
    std::string name{constraint["conname"].text()};
    if (name.empty())
      name = fmt::format("{}_check{}", domain.identity.name, unnamed > 0 ? std::to_string(unnamed) : ""), ++unnamed;
    checks.push_back(negated(as_condition(binder, bind_with_values(binder, constraint["raw_expr"], values, offset))));
    checks.push_back(text_constant(std::move(name)));
  }
  if (checks.empty() && !not_null) return result;
  std::vector arguments{std::move(result), checks.empty() ? truth_constant(true) : case_when({.type = oid::boolean}, checks),
                        text_constant(domain.name)};
  if (not_null) arguments.push_back(integer_constant(1));
  return resolve(binder, "pg_domain", std::move(arguments), offset);
}

/// A CHECK cannot have a subquery over the elements, so the interpreter visits them.
Value with_checked_parts(Binder& binder, const Value& value, const std::string& container, size_t offset) {
  note_mutable(binder, offset);
  const Value holds = call(sql::stable_call_function, oid::boolean, {check_parts_routine, "", value, container});
  return resolve(binder, "pg_domain", {value, holds, text_constant("")}, offset);
}

}  // namespace

Kind declared_kind(Binder& binder, const Node& type) {
  const Descent descent{binder.limits};
  const Context& context = binder.context;
  if (const auto* const domain = domain_named(context, type)) return domain_kind(binder, *domain, type);
  const Node& names = type["names"];
  const std::string_view name = names.back().text();
  if (name == "record") return {.type = oid::record};
  if (name == "void" || name == "refcursor" || name == "cstring")
    return {.type = type["arrayBounds"] ? oid::text_array : oid::text};
  const std::string relation = context.stored_name(names.at(names.size() - 2).text(), name);
  const sql::View* const view =
      context.columns_of_view && !made_type(context.schema, relation) ? context.schema.find_view(relation) : nullptr;
  if (view != nullptr && view->kind() != sql::ObjectKind::materialized_query && !type["arrayBounds"] &&
      type_of_cast(name) == oid::unknown) {
    std::vector<NamedKind> fields = context.columns_of_view(*view);
    for (NamedKind& field : fields) field.kind = variable_kind(field.kind), field.kind.exact = field.kind.type == oid::numeric;
    return record_kind(std::move(fields));
  }
  Kind kind = named_type(context, type);
  kind.exact = kind.type == oid::numeric;
  return kind;
}

Kind declared_kind(Binder& binder, std::string_view words) {
  if (const auto reference = TypeReference::of(words)) {
    const Kind row = declared_kind(binder, reference->relation);
    return reference->column.empty() ? row : field_kind(binder.context, row, reference->column);
  }
  const auto tree = kept_tree(fmt::format("SELECT NULL::{}", words));
  const Node* const value = tree == nullptr ? nullptr : &tree->root()["targetList"].at(0)["val"];
  const Node* const type = value == nullptr ? nullptr : &((*value)["collname"] ? (*value)["arg"] : *value)["typeName"];
  if (type == nullptr || !*type) stop("42601", fmt::format("invalid type name \"{}\"", words));
  Kind kind = placed_at_call(std::string_view::npos, [&] { return declared_kind(binder, *type); });
  if (const Node& names = (*value)["collname"]; names && is_collatable(kind.type))
    set_collation(kind, collation_named(binder.context.schema, {}, names));
  return kind;
}

Kind instantiated(Binder& binder, const std::string& type, const Polymorphs& polymorphs) {
  if (!is_polymorphic(type)) {
    Kind out = declared_kind(binder, with_type_bound(binder.context.schema, type));
    if (out.domain.empty()) out.modifier = -1;  // PostgreSQL ignores it in a function's signature
    return out;
  }
  Kind element = polymorphs[polymorph_of(type, type.ends_with("range"))];
  if (element.type == oid::unknown && type.starts_with("anycompatible") && !type.ends_with("range")) element.type = oid::text;
  if (element.type == oid::unknown) stop("42804", "could not determine polymorphic type because input has type unknown");
  if (type.ends_with("multirange")) element.type = multirange_of(element.type);
  if (element.type == oid::unknown) unsupported("the multirange of a range of CREATE TYPE", std::string_view::npos);
  return is_polymorphic_array(type) ? array_kind(element) : element;
}

Kind result_of(Binder& binder, const Callee& callee, const Polymorphs& polymorphs) {
  if (callee.columns.empty()) return instantiated(binder, callee.returns, polymorphs);
  if (callee.columns.size() == 1 && !callee.procedure) return instantiated(binder, callee.columns.front().type, polymorphs);
  std::vector<NamedKind> fields;
  for (const Callee::Column& column : callee.columns)
    fields.push_back({column.name.empty() ? fmt::format("column{}", fields.size() + 1) : column.name,
                      instantiated(binder, column.type, polymorphs)});
  return record_kind(std::move(fields));
}

std::vector<std::string> type_definitions(const sql::Schema& schema, const Callee& callee) {
  std::vector<std::string> out, types{callee.returns};
  if (const auto* const locale = default_collation(schema)) out.push_back(locale->encode(sql::default_collation_name));
  for (const auto* const list : {&callee.arguments, &callee.columns})
    for (const Callee::Column& one : *list) types.push_back(one.type);
  for (size_t i = 0; i < types.size(); ++i) {
    const DeclaredType type = type_written(schema, types[i]);
    const auto* const object =
        schema.find_type(type.domain.empty() ? made_type(schema, type.oid).value_or(MadeType{}).name : type.domain);
    if (object == nullptr || std::ranges::count(out, object->sql) > 0) continue;
    out.push_back(object->sql);
    if (const auto* const domain = sql::object_as<sql::DomainDescriptor>(*object)) types.emplace_back(base_type_of(*domain));
    if (const auto* const record = sql::object_as<sql::CompositeDescriptor>(*object))
      for (const auto& attribute : record->attributes) types.push_back(attribute.type);
  }
  return out;
}

Value constrained(Binder& binder, Value value, const Kind& type, size_t offset) {
  const TypeDomains domains = TypeDomains::of(binder.context.schema, type.type, type.domain);
  if (domains.empty()) return value;
  const Descent descent{binder.limits};
  value.kind.domain.clear();
  value = once(binder, as_one_value(resolved(binder, std::move(value))), [&](const Value& one) {
    Value result = domains.container.empty() ? one : with_checked_parts(binder, one, domains.container, offset);
    for (const sql::SchemaObject* const domain : domains.own)
      result = with_own_checks(binder, std::move(result), one, *domain, type.admits_null, offset);
    return result;
  });
  value.kind.domain = type.domain;
  return value;
}

Value assigned(Binder& binder, Value value, const Kind& type) {
  const uint32_t from = value.type(), to = type.type;
  if (to == dynamic) return convert(binder, resolved(binder, std::move(value)), dynamic);
  const bool by_cast =
      is_assignable(from, to) || from == dynamic || is_implicit(from, to) || (is_integer(from) && is_object_number(to));
  if (!by_cast && !is_string(from)) value = convert(binder, std::move(value), oid::text);
  if (from == dynamic || !by_cast || is_record(from) || is_object_number(to) || (is_string(from) && is_enumeration(to)))
    value = convert(binder, std::move(value), to);
  const bool keeps = value.type() == to && (is_record(to) || is_object_number(to) || (to == oid::bpchar && type.modifier < 0));
  if (!keeps) value = stored(binder, std::move(value), type, {.name = "value", .type = {}, .default_sql = {}, .missing = {}});
  else if (to == oid::bpchar && value.kind.modifier >= 4) value = called("rpad", value, to, {value.kind.modifier - 4});
  value.kind.domain.clear();
  copy_collation(value.kind, type), value.kind.explicit_collation = false;
  return constrained(binder, as_one_value(std::move(value)), type, std::string_view::npos);
}

std::optional<Value> bind_domain_cast(Binder& binder, const Node& node, Scope& scope) {
  const Context& context = binder.context;
  if (context.schema.types.empty() || !node.is("TypeCast")) return std::nullopt;
  const Node &name = node["typeName"], &given = node["arg"];
  const Node& names = name["names"];
  const bool is_domain = domain_named(context, name) != nullptr;
  if (!is_domain && !Composite::find(context.schema, context.stored_name(names.at(names.size() - 2).text(), names.back().text())))
    return std::nullopt;
  const Kind type = is_domain ? declared_kind(binder, name) : named_type(context, name);
  name.skip();
  Value value = given.is("A_ArrayExpr") && is_array(type.type)
                    ? bind_array(binder, given, scope, &type)
                    : cast(binder, with_typed_fields(binder, binder.expression(given, scope), type), type);
  return constrained(binder, std::move(value), type, node.offset());
}

}  // namespace ddb::pg::queries
