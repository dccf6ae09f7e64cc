#include "pg/query/bind/calls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/collations.hpp"
#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/named_arguments.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg::queries {

namespace {

Value never_null(Value value) {
  value.kind.nullable = false;
  return value;
}

/// enum_range(), enum_first() and enum_last(), which look only at the type.
Value enum_labels(const Binder& binder, std::string_view name, const Value& value) {
  const auto type = Enumeration::find(binder.context.schema, value.type());
  if (name == "enum_range")
    return text_constant(array_text({type->labels.begin(), type->labels.end()}), array_type_of(value.type()).oid);
  if ((name != "enum_first" && name != "enum_last") || type->labels.empty())
    stop("42883", fmt::format("function {} does not exist", name), value.offset);
  return text_constant(name == "enum_first" ? type->labels.front() : type->labels.back(), value.type());
}

/// 0A000 if extract() or date_part() asks for a field that the type lacks.
void check_field(std::string_view name, std::span<const Value> given, size_t offset) {
  const std::string field = field_named(given[0].literal);
  const uint32_t type = given[1].type();
  const bool of_day = field == "hour" || field == "minute" || field.contains("second");
  if ((field.starts_with("timezone") && (type == oid::date || type == oid::timestamp)) ||
      (of_day && type == oid::date && name == "extract"))
    stop("0A000", fmt::format("unit \"{}\" not supported for type {}", field, words_of(type)), offset);
}

/// pg_typeof() gives the names of the types that have no number here.
Value type_constant(const sql::Schema& schema, const Kind& kind) {
  const TypeDomains domains = TypeDomains::of(schema, kind.type, kind.domain);
  if (!domains.own.empty()) return text_constant(domains.own.back()->name);
  if (!kind.domain.empty() && is_array(kind.type)) return text_constant(kind.domain + "[]");
  if (kind.type == oid::text_array && kind.fields) return text_constant("record[]");
  const bool is_named = has_object_numbers(kind.type) || is_bits(kind.type) || kind.type == oid::unknown;
  return is_named ? text_constant(words_of(kind.type)) : integer_constant(kind.type, oid::regtype);
}

std::optional<Value> json_call(Binder& binder, std::string_view name, const std::vector<Value>& given, size_t offset) {
  const uint32_t type = name == "to_jsonb" || name == "jsonb_build_object" ? oid::jsonb : oid::json;
  if (name == "json_build_object" || name == "jsonb_build_object") {
    if (given.size() % 2 == 1) stop("22023", "argument list must have even number of elements", offset);
    return convert(binder, never_null(resolve_implied(binder, "json_build_object", given)), type);
  }
  if (given.size() == 2 && (name == "row_to_json" || name == "array_to_json"))
    if (const auto json = json_call(binder, name, {given[0]}, offset))
      return resolve_implied(binder, "json_lines", {*json, given[1]}, offset);
  if (given.size() != 1) return std::nullopt;
  const Value& first = given.front();
  const bool of_its_kind = name == "row_to_json" ? is_record(first.type()) : name == "array_to_json" && is_array(first.type());
  if (name != "to_json" && name != "to_jsonb" && !of_its_kind) return std::nullopt;
  return convert(binder, is_json(first.type()) ? first : resolve_implied(binder, "to_json", given), type);
}

/// The columns of a whole row do not know their own fields.
Kind with_inner_fields(const sql::Schema& schema, Kind kind) {
  const auto known = record_fields(schema, kind);
  if (!known) return kind;
  std::vector<NamedKind> fields = *known;
  for (NamedKind& field : fields) field.kind = with_inner_fields(schema, field.kind);
  kind.fields = record_kind(std::move(fields)).fields;
  return kind;
}

bool takes_sequence(std::string_view function) { return function == "nextval" || function == "currval" || function == "setval"; }

/// The functions of sequences know only stored names, so the search path is applied to a name when it has been computed.
Value computed_sequence(Binder& binder, Value name) {
  const Context& context = binder.context;
  if (context.path.empty() || context.view || context.is_stored() || context.is_loose() || binder.in_definition) return name;
  if (name.type() == oid::oid || is_relation_column(binder, name)) name = convert(binder, std::move(name), regclass);
  return call("pg_sequence_name", oid::text, {convert(binder, std::move(name), oid::text)});
}

/// Sequences and dictionaries are found by their names, so these casts are left out.
bool casts_name(std::string_view function, const Node& argument) {
  const std::string_view type = argument["typeName"]["names"].back().text();
  if (type == "regdictionary") return function == "unaccent" || function == "ts_lexize";
  return type == "regclass" && takes_sequence(function);
}

std::vector<Value> bind_by_position(Binder& binder, const Node& call, Scope& scope) {
  std::vector<Value> out;
  for (const Node& argument : call["args"]) {
    if (&argument == &call["args"].back() && call["func_variadic"] && !passes_array(call))
      std::ranges::move(bind_list(binder, argument["elements"], scope), std::back_inserter(out));
    else
      out.push_back(binder.expression(casts_name(call["funcname"].back().text(), argument) ? argument["arg"] : argument, scope));
  }
  return out;
}

Value multirange_call(Binder& binder, uint32_t type, const Value& ranges) {
  return resolve_implied(binder, "multirange",
                         {null_value({.type = type}), convert(binder, ranges, array_type_of(range_of_multirange(type)).oid)});
}

Value variadic_call(Binder& binder, std::string_view name, std::vector<Value> given, size_t offset) {
  if (is_multirange(type_of_cast(name)) && given.size() == 1) return multirange_call(binder, type_of_cast(name), given[0]);
  const std::string twin = fmt::format("variadic_{}", name);
  if (implied_signatures_of(twin).empty()) unsupported(fmt::format("VARIADIC in {}()", name), offset);
  if (given.back().type() != oid::unknown && !is_array(given.back().type()))
    stop("42804", "VARIADIC argument must be an array", offset);
  given.back() = resolve_implied(binder, "leaves", {given.back()});
  return resolve_implied(binder, twin, given, offset);
}

/// uuid_in(text) and int4out(value) convert as the protocol does.
std::optional<Value> input_or_output_call(Binder& binder, std::string_view name, const Value& given) {
  const bool reads = name.ends_with("in");
  if ((!reads && !name.ends_with("out")) || !is_missing_function(name)) return std::nullopt;
  name.remove_suffix(reads ? 2 : 3);
  if (name.ends_with('_')) name.remove_suffix(1);
  const auto type = std::ranges::find(types(), name, &Type::name);
  if (type == types().end()) return std::nullopt;
  const Value value = convert(binder, given, type->oid);
  return reads ? value : resolve_implied(binder, "output", {value});
}

/// A function with the name of a type makes a range, or casts.
std::optional<Value> constructor_call(Binder& binder, std::string_view name, std::vector<Value>& given) {
  const auto made = made_type(binder.context.schema, name);
  const bool is_listed = std::ranges::count(types(), name, &Type::name) > 0;
  const uint32_t type = made ? made->type : is_listed ? type_of_cast(name) : oid::unknown;
  if (is_range(type) && (given.size() == 2 || given.size() == 3)) {
    for (size_t i = 0; i < given.size(); ++i)
      given[i] = convert(binder, std::move(given[i]), i < 2 ? element_of_range(type) : oid::text);
    given.insert(given.begin(), null_value({.type = type}));
    return never_null(resolve_implied(binder, "range", given));
  }
  if (is_multirange(type) && (given.size() != 1 || is_range(given[0].type()))) {
    const Kind ranges{.type = array_type_of(range_of_multirange(type)).oid};
    return multirange_call(binder, type, array_of(binder, given, &ranges));
  }
  // text(1) is a cast. SQLite has its own time() and char().
  const bool casts = given.size() == 1 && type != oid::unknown && !made && name != "time" && name != "char";
  if (!casts) return std::nullopt;
  return cast(binder, std::move(given.front()), {.type = type});
}

/// A function of SQLite's whose result has the type of its arguments, or that the table lacks (TY3).
std::optional<Value> sqlite_call(Binder& binder, std::string_view name, std::vector<Value>& given) {
  if ((name == "iif" && given.size() == 3) || name == "ifnull" || name == "min" || name == "max") {
    if (name == "iif") given.front() = as_condition(binder, std::move(given.front()));
    Kind kind = unify(binder, std::span{given}.subspan(name == "iif" ? 1 : 0));
    return completed({.op = Op::pick, .kind = std::move(kind), .name = std::string{name}, .operands = std::move(given)});
  }
  if (!signatures_of(name).empty() || !sqlite_signatures_of(name).empty() ||
      !binder.context.describes_function(name, given.size()))
    return std::nullopt;
  for (Value& value : given) value = convert(binder, std::move(value), dynamic);
  const uint32_t type = type_of_function(name);
  return call(name, type == oid::unknown ? dynamic : type, std::move(given));
}

}  // namespace

std::string_view function_name(const Node& call) {
  const Node& names = call["funcname"];
  const std::string_view space = names.size() > 1 ? names.at(0).text() : "public";
  if (space != "public" && space != "pg_catalog" && space != "information_schema")
    stop("42883", fmt::format("function {}.{} does not exist", space, names.back().text()), call.offset());
  return names.back().text();
}

Role role_of(const Node& call) {
  const std::string_view name = call["funcname"].back().text();
  const auto known = signatures_of(name).empty() ? sqlite_signatures_of(name) : signatures_of(name);
  const bool of_several = (name == "min" || name == "max") && call["args"].size() > 1;  // SQLite's least() and greatest()
  return known.empty() || of_several ? Role::scalar : known.front().role;
}

bool passes_array(const Node& call) {
  const Node& last = call["args"].back();
  return call["func_variadic"] && (!last.is("A_ArrayExpr") || last["elements"].at(0).is("A_ArrayExpr"));
}

bool populates_record(std::string_view function) {
  return function.starts_with("json_populate_record") || function.starts_with("jsonb_populate_record");
}

void check_populated(std::span<const Value> given, size_t offset) {
  if (given.empty() || !is_record(given[0].type())) stop("42804", "the first argument must be a row type", offset);
  if (!given[0].kind.fields) unsupported("a record whose fields are not known", offset, "give a column definition list in FROM");
}

std::vector<Value> bind_arguments(Binder& binder, const Node& call, Scope& scope) {
  const std::string_view name = call["funcname"].back().text();
  const bool has_names = std::ranges::any_of(call["args"], [](const Node& one) { return one.is("NamedArgExpr"); });
  std::vector<Value> out = has_names ? bind_in_order(binder, call, scope) : bind_by_position(binder, call, scope);
  if (populates_record(name) && !out.empty()) out[0].kind = with_inner_fields(binder.context.schema, out[0].kind);
  // SQLite's functions take for JSON only what one of them has returned. Its json_object() has keys where PostgreSQL's has arrays.
  if (name == "json_object" && !out.empty() && out.front().form == Form::untyped && !out.front().literal.starts_with('{'))
    out.front() = text_constant(std::move(out.front().literal));
  const bool makes_json = name.starts_with("json_") && signatures_of(name).empty() && !name.contains("_build_") &&
                          !name.contains("_record") && name != "json_out";
  for (Value& value : out)
    if ((makes_json || name == "json_object") && is_json(value.type()) && value.form != Form::column)
      value = called("json", value, dynamic);
  if (names_relation_first(name) && !out.empty() && out.front().form == Form::untyped)
    out.front() = text_constant(binder.context.stored_text(out.front().literal));
  else if (takes_sequence(name) && !out.empty()) out.front() = computed_sequence(binder, std::move(out.front()));
  return out;
}

std::optional<Value> special_call(Binder& binder, std::string_view name, std::vector<Value>& given, size_t offset) {
  if (auto json = json_call(binder, name, given, offset)) return json;
  if (given.empty()) return name.ends_with("multirange") ? constructor_call(binder, name, given) : std::nullopt;
  if (populates_record(name)) {
    check_populated(given, offset);
    return constrained(binder, resolve(binder, name, given, offset), given[0].kind, offset);
  }
  Value& first = given.front();
  if (name == "pg_collation_for" && given.size() == 1) return collation_for(binder.context, first);
  if (name == "pg_typeof" && given.size() == 1 && first.type() != dynamic)
    return never_null(resolve_implied(binder, name, {first, type_constant(binder.context.schema, first.kind)}));
  if (name == "hstore" && given.size() == 1 && is_record(first.type())) return record_pairs(binder, first);
  if (name == "populate_record" && given.size() == 2) return populated(binder, first, given[1]);
  if (const Value& typed = first.type() == oid::unknown ? given.back() : first;
      name == "enum_range" && given.size() == 2 && is_enumeration(typed.type()))
    return resolve_implied(binder, name, {enum_labels(binder, name, typed), first, given[1]}, offset);
  if (name.starts_with("enum_") && is_built_in(name) && given.size() == 1 && is_enumeration(first.type()))
    return enum_labels(binder, name, first);
  if ((name == "extract" || name == "date_part") && given.size() == 2) check_field(name, given, offset);
  if (name == "to_char" && first.form == Form::untyped && first.literal.find('-', 1) == 4)  // to PostgreSQL it is ambiguous
    first = convert(binder, std::move(first), oid::timestamptz);
  // Programs that were written for ddb's first releases count on numbers here.
  for (size_t i = 1; name == "substring" && i < given.size(); ++i)
    if (given[i].form == Form::parameter && given[i].type() == oid::unknown &&
        (is_integer(given[i == 1 ? given.size() - 1 : 1].type()) ||
         (i == 1 && (first.type() == oid::bytea || is_bits(first.type()) ||
                     binder.context.strictness.allows(sql::Leniency::parameter_type)))))
      given[i] = convert(binder, std::move(given[i]), oid::int4);
  if (!signatures_of(name).empty() && (given.size() != 1 || (name != "timestamp" && name != "timestamptz"))) return std::nullopt;
  if (auto converted = given.size() == 1 ? input_or_output_call(binder, name, first) : std::nullopt) return converted;
  return constructor_call(binder, name, given);
}

Value bind_call(Binder& binder, const Node& node, Scope& scope) {
  const Node& names = node["funcname"];
  if (const std::string_view space = names.at(names.size() - 2).text();
      !space.empty() && space != "public" && space != "information_schema" && !space.starts_with("pg_") &&
      binder.context.schema.find_namespace(space) == nullptr)
    stop("3F000", fmt::format("schema \"{}\" does not exist", space), node.offset());
  const std::string own =
      binder.context.path.empty() ? "" : binder.context.stored_name(names.at(names.size() - 2).text(), names.back().text());
  const auto made = !own.empty() && own != names.back().text() ? made_type(binder.context.schema, own)
                                                               : std::nullopt;  // a range of another schema
  const std::string_view name = made && is_range(made->type) ? own : function_name(node);
  std::vector<Value> given = bind_arguments(binder, node, scope);
  if (passes_array(node)) return variadic_call(binder, name, std::move(given), node.offset());
  if (names.at(0).text() == "pg_catalog" && (name == "time" || name == "char")) {  // otherwise they are SQLite's
    if (given.size() != 1) unsupported(fmt::format("function {} with a modifier", name), node.offset(), "write a cast");
    return cast(binder, given[0], {.type = name == "time" ? oid::time : oid::character});
  }
  if (auto special = special_call(binder, name, given, node.offset())) return *std::move(special);
  if (auto other = sqlite_call(binder, name, given)) return *std::move(other);
  return resolve(binder, name, std::move(given), node.offset());
}

}  // namespace ddb::pg::queries
