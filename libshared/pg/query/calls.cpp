#include "pg/query/calls.hpp"

#include "pg/query/records.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg::queries {

namespace {

/// {id,name}
Value field_names(const Value& record, const Conversions& conversions) {
  const auto fields = is_record(record.type()) ? record_fields(conversions.schema(), record.kind) : nullptr;
  if (!fields) unsupported("a record whose fields are not known, beside an hstore,", record.offset);
  Array names;
  for (const NamedKind& field : *fields) names.emplace_back(field.name);
  return text_constant(array_text(names));
}

}  // namespace

std::string_view function_name(const Node& call) {
  const Node& names = call["funcname"];
  const std::string_view space = names.size() > 1 ? names.at(0).text() : "public";
  if (space != "public" && space != "pg_catalog" && space != "information_schema")
    stop("42883", fmt::format("function {}.{} does not exist", space, names.back().text()), call.offset());
  return names.back().text();
}

CallWriter::CallWriter(Writers& all)
    : context_{all.context},
      conversions_{all.conversions},
      expressions_{all.expressions},
      aggregates_{all.aggregates},
      row_functions_{all.row_functions},
      dialect_{all.dialect} {}

Value CallWriter::call(const Node& node, Scope& scope) {
  const Node& names = node["funcname"];
  const std::string own =
      context_.path.empty() ? "" : context_.stored_name(names.at(names.size() - 2).text(), names.back().text());
  const auto made = own.contains('.') ? made_type(context_.schema, own) : std::nullopt;  // a range of another schema
  const std::string_view name = made && is_range(made->type) ? own : function_name(node);
  const auto known = signatures_of(name).empty() ? sqlite_signatures_of(name) : signatures_of(name);
  const bool of_several = (name == "min" || name == "max") && node["args"].size() > 1;  // SQLite's least() and greatest()
  const Role role = known.empty() || of_several ? Role::scalar : known.front().role;
  if (node["func_variadic"] && !node["args"].back().is("A_ArrayExpr"))
    unsupported("VARIADIC before anything but ARRAY[...]", node.offset(), "list the arguments");
  if (role == Role::aggregate || role == Role::window) return aggregates_.aggregate(node, scope);
  if (role == Role::rows) return row_functions_.row_function(node, scope);
  std::vector<Value> given = arguments(node, scope);
  if (auto special = special_call(name, given, node.offset())) return *std::move(special);
  if (auto other = dialect_.sqlite_call(name, given)) return *std::move(other);
  return resolve(name, std::move(given), conversions_, node.offset()).value();
}

std::vector<Value> CallWriter::arguments(const Node& call, Scope& scope) {
  static constexpr std::array<std::string_view, 7> units{"years", "months", "weeks", "days", "hours", "mins", "secs"};
  const std::string_view name = call["funcname"].back().text();
  const bool of_sequence = name == "nextval" || name == "currval" || name == "setval";
  std::vector<Value> out;
  for (const Node& argument : call["args"]) {
    if (const auto* const unit = std::ranges::find(units, argument["name"].text());
        name == "make_interval" && unit != units.end()) {
      (void)argument["argnumber"];
      out.resize(units.size(), number_constant("0", oid::int4));
      out[static_cast<size_t>(unit - units.begin())] = expressions_.expression(argument["arg"], scope);
    } else if (argument["typeName"]["names"].back().text() == "regclass" && of_sequence) {
      out.push_back(expressions_.expression(argument["arg"], scope));  // sequences are found by their names
    } else if (&argument == &call["args"].back() && argument.is("A_ArrayExpr") && call["func_variadic"]) {
      std::ranges::move(expressions_.expressions(argument["elements"], scope), std::back_inserter(out));
    } else {
      out.push_back(expressions_.expression(argument, scope));
    }
  }
  // SQLite's functions take for JSON only what one of them has returned. Its json_object() has keys where PostgreSQL's has arrays.
  if (name == "json_object" && !out.empty() && out.front().form == Form::untyped && !out.front().said.starts_with('{'))
    out.front() = text_constant(std::move(out.front().said));
  const bool makes_json =
      name.starts_with("json_") && signatures_of(name).empty() && !name.contains("_build_") && !name.contains("_record");
  for (Value& value : out)
    if ((makes_json || name == "json_object") && is_json(value.type()) && value.form != Form::column)
      value = called("json", value, dynamic);
  if (names_relation_first(name) && !out.empty() && out.front().form == Form::untyped)
    out.front() = text_constant(context_.stored_text(out.front().said));
  return out;
}

std::optional<Value> CallWriter::special_call(std::string_view name, std::vector<Value>& given, size_t offset) {
  const bool binary = name.contains("jsonb");
  const auto as_asked = [&](const Value& json) { return binary ? called("pg_jsonb", json, oid::jsonb) : json; };
  if (name == "json_build_object" || name == "jsonb_build_object") return as_asked(json_object(std::move(given), offset));
  if (given.empty()) return std::nullopt;
  Value& first = given.front();
  const bool of_its_kind = name == "row_to_json" ? is_record(first.type()) : name == "array_to_json" && is_array(first.type());
  if (given.size() == 1 && (name == "to_json" || name == "to_jsonb" || of_its_kind)) {
    if (is_json(first.type())) return conversions_.convert(std::move(first), binary ? oid::jsonb : oid::json);
    const Value json = as_json(conversions_, first);
    return as_asked(first.kind.nullable ? formatted(oid::json, "nullif({}, 'null')", json.sql) : json);
  }
  if (name == "pg_typeof" && given.size() == 1 && first.type() != dynamic) {
    const bool has_records = first.type() == oid::text_array && first.kind.fields;
    const bool named = has_records || has_object_numbers(first.type()) || is_bits(first.type()) || first.type() == jsonpath ||
                       first.type() == oid::unknown;
    const std::string type =
        named ? sql::quote_text(has_records ? "record[]" : words_of(first.type())) : std::to_string(first.type());
    // The value is still computed: it may fail, or be an aggregate.
    return Value{.sql = fmt::format("iif({0} IS NULL, {1}, {1})", operand(checked(first)), type),
                 .kind = {.type = named ? oid::text : oid::regtype, .nullable = false}};
  }
  if (name == "hstore" && given.size() == 1 && is_record(first.type()))
    return formatted(oid::hstore, "pg_hstore_of_record({}, {})", field_names(first, conversions_).sql, checked(first).sql);
  if (name == "populate_record" && given.size() == 2) return populated(std::move(first), std::move(given[1]));
  if (name.starts_with("enum_") && given.size() == 1 && is_enumeration(first.type())) return labels(name, first);
  if ((name == "extract" || name == "date_part") && given.size() == 2) return extract(name, std::move(given), offset);
  if (name == "to_char" && first.form == Form::untyped && first.said.find('-', 1) == 4)  // to PostgreSQL it is ambiguous
    first = conversions_.convert(std::move(first), oid::timestamptz);
  // Programs that were written for ddb's first releases count on numbers here.
  for (size_t i = 1; name == "substring" && i < given.size(); ++i)
    if (given[i].form == Form::parameter && given[i].type() == oid::unknown && (i == 1 || is_integer(given[1].type())))
      given[i] = conversions_.convert(std::move(given[i]), oid::int4);
  if (!signatures_of(name).empty()) return std::nullopt;
  const auto made = made_type(context_.schema, name);
  const bool is_built_in = std::ranges::count(types(), name, &Type::name) > 0;
  const uint32_t type = made ? made->type : is_built_in ? type_of_cast(name) : oid::unknown;
  if (is_range(type) && (given.size() == 2 || given.size() == 3)) {
    for (size_t i = 0; i < given.size(); ++i)
      given[i] = as_element(conversions_.convert(std::move(given[i]), i < 2 ? element_of_range(type) : oid::text));
    return Value{.sql = fmt::format("pg_{}range_of({}, {})", has_numeric_ends(type) ? "exact_" : "", type, listed(given)),
                 .kind = {.type = type, .nullable = false}};
  }
  // text(1) is a cast. SQLite has its own time() and char().
  const bool casts = given.size() == 1 && type != oid::unknown && !made && name != "time" && name != "char";
  if (!casts) return std::nullopt;
  Value out = conversions_.convert(std::move(first), type);
  if (out.form == Form::column) out.form = Form::computed;
  return out;
}

Value CallWriter::json_object(std::vector<Value> given, size_t offset) {
  if (given.size() % 2 == 1) stop("22023", "argument list must have even number of elements", offset);
  for (size_t i = 0; i < given.size(); ++i)
    given[i] = i % 2 == 1 ? as_json(conversions_, std::move(given[i])) : as_text(conversions_.resolved(std::move(given[i])));
  return {.sql = fmt::format("pg_json_object({})", listed(given)), .kind = {.type = oid::json, .nullable = false}};
}

Value CallWriter::populated(Value record, Value pairs) {
  const Value text = formatted(oid::text, "pg_hstore_into_record({}, {}, {})", field_names(record, conversions_).sql,
                               checked(record).sql, conversions_.convert(std::move(pairs), oid::hstore).sql);
  return conversions_.convert(text, record.type());
}

/// enum_range(), enum_first() and enum_last(), which look only at the type.
Value CallWriter::labels(std::string_view name, const Value& value) {
  const auto type = Enumeration::find(context_.schema, value.type());
  if (name == "enum_range")
    return text_constant(array_text({type->labels.begin(), type->labels.end()}), array_type_of(value.type()).oid);
  if ((name != "enum_first" && name != "enum_last") || type->labels.empty())
    stop("42883", fmt::format("function {} does not exist", name), value.offset);
  return text_constant(name == "enum_first" ? type->labels.front() : type->labels.back(), value.type());
}

/// The field tells the scale.
Value CallWriter::extract(std::string_view name, std::vector<Value> given, size_t offset) {
  const std::string field = field_named(given[0].said);
  const uint32_t type = given[1].type();
  const bool of_day = field == "hour" || field == "minute" || field.contains("second");
  if ((field.starts_with("timezone") && (type == oid::date || type == oid::timestamp)) ||
      (of_day && type == oid::date && name == "extract"))
    stop("0A000", fmt::format("unit \"{}\" not supported for type {}", field, words_of(type)), offset);
  Value part = resolve(name, std::move(given), conversions_, offset).value();
  if (name != "extract") return part;
  const int scale = type == oid::date ? 0 : field == "second" || field == "epoch" ? 6 : field == "milliseconds" ? 3 : 0;
  return called("pg_numeric", part, oid::numeric, field == "julian" ? "" : fmt::format(", {}", scale));
}

}  // namespace ddb::pg::queries
