#include "pg/query/conversions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "base/text.hpp"
#include "pg/query/records.hpp"
#include "pg/query/refusal.hpp"
#include "pg/query/resolutions.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/range.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

constexpr uint32_t declared_unknown = 705;  // what some drivers say instead of zero

/// Numbers convert implicitly to those after them.
constexpr std::array widening{oid::int2, oid::int4, oid::int8, oid::numeric, oid::float4, oid::float8};

bool is_made(uint32_t type) { return is_enumeration(type) || is_composite(type) || is_made_range(type); }

/// Clients send its values as texts.
bool is_read_by_cast(uint32_t type) { return has_object_numbers(type) || is_bits(type) || type == jsonpath || type == regproc; }

/// "12:00+01"
bool names_zone(std::string_view time) { return time.contains(':') && time.find_first_of("+-", time.find(':')) != time.npos; }

/// As earlier releases declared it: to SQLite such a column is numeric.
bool holds_bits(const sql::Column& column) {
  const std::string type = sql::to_lower(column.type);
  return type.starts_with("bit(") || type.starts_with("bit varying") || type.starts_with("varbit");
}

Value retyped(Value value, uint32_t type) {
  value.kind.type = type, value.kind.modifier = -1, value.kind.exact = false;
  return value;
}

[[noreturn]] void no_cast(const Value& value, uint32_t type) {
  stop("42846", fmt::format("cannot cast type {} to {}", words_of(value.type()), words_of(type)), value.offset);
}

Value constant_of(const codec::Value& value, uint32_t type) {
  if (const auto* const text = std::get_if<std::string>(&value)) return text_constant(*text, type);
  if (const auto* const blob = std::get_if<codec::Blob>(&value))
    return {.sql = fmt::format("x'{}'", to_hex(blob->bytes)), .kind = {.type = type, .nullable = false}, .form = Form::constant};
  if (const auto* const whole = std::get_if<int64_t>(&value); whole != nullptr && !is_real(type))
    return number_constant(type != oid::boolean ? std::to_string(*whole) : *whole != 0 ? "TRUE" : "FALSE", type);
  const double real =
      value.index() == codec::Value{0.0}.index() ? std::get<double>(value) : static_cast<double>(std::get<int64_t>(value));
  if (std::isinf(real)) return number_constant(real > 0 ? "9e999" : "-9e999", type);
  const std::string digits = fmt::format("{}", real);
  return number_constant(digits.find_first_of(".e") == digits.npos && is_real(type) ? digits + ".0" : digits, type);
}

template <class Said>
auto known(SqlResult<Said> result, size_t offset) {
  if (!result) stop(result.error(), offset);
  return *std::move(result);
}

/// numeric(10,2), for a cast or a column that keeps its digits.
Value within_precision(Value value, int32_t modifier) {
  const int precision = (modifier - 4) >> 16, scale = (modifier - 4) & 0x7ff;
  if (value.form == Form::constant)
    value = as_exact(
        number_constant(known(in_precision(*Decimal::of(value.said), precision, scale), value.offset).text(), oid::numeric));
  else value = called("pg_numeric", checked(value), oid::numeric, fmt::format(", {}, {}", scale, precision));
  value.kind.modifier = modifier;
  return value;
}

Value stored_numeric(Value value, const Kind& kind) {
  const int32_t digits = std::max(kind.modifier - 4, 0);
  if (kind.exact) return kind.modifier < 4 ? as_exact(std::move(value)) : within_precision(std::move(value), kind.modifier);
  if (value.form == Form::column && !value.kind.exact && value.kind.modifier == kind.modifier) return value;
  if (value.form == Form::constant)
    return constant_of(known(stored_number(*Decimal::of(value.said), digits >> 16, digits & 0x7ff), value.offset), oid::numeric);
  return called("pg_stored", checked(value), oid::numeric, fmt::format(", {}, {}", digits >> 16, digits & 0x7ff));
}

Value in_precision_of_time(Value value, int32_t places) {
  if (value.form == Form::constant)
    return constant_of(known(fitted(value.said, {.oid = value.type(), .modifier = places}), value.offset), value.type());
  return called("pg_places", value, value.type(), fmt::format(", {}", places));
}

/// The fields of an interval tell what a literal means: INTERVAL '3' DAY.
Value by_fields(Value value, const Kind& kind) {
  if (kind.type != oid::interval || value.form != Form::untyped) return value;
  return constant_of(known(take_interval(value.said, kind.modifier), value.offset), kind.type);
}

}  // namespace

int32_t modifier_of_interval(const Node& modifiers) {
  return interval_modifier(modifiers.at(0)["ival"].number(), modifiers.size() > 1 ? modifiers.at(1)["ival"].number() : -1);
}

bool is_implicit(uint32_t from, uint32_t to) {
  if (from == to || from == oid::unknown) return true;
  if (is_array(from) || is_array(to))
    return is_array(from) && is_array(to) && is_implicit(type_of(from).element, type_of(to).element);
  if (const auto* const narrower = std::ranges::find(widening, from); narrower != widening.end())
    return std::find(narrower, widening.end(), to) != widening.end() ||
           (is_integer(from) && (to == oid::oid || is_object_number(to)));
  if (from == oid::oid || is_object_number(from) || from == regproc)
    return to == oid::oid || to == oid::int8 || (from == oid::oid && is_object_number(to)) ||
           (from == regproc && to == oid::text);
  if (is_string(from))
    return (is_string(to) && to != oid::character && to != oid::citext) || to == regclass || to == oid::regconfig;
  switch (to) {
    case oid::timestamp: return from == oid::date;
    case oid::timestamptz: return from == oid::date || from == oid::timestamp;
    case oid::interval:
    case oid::timetz: return from == oid::time;
    case oid::inet: return from == oid::cidr;
    default:
      return (is_bits(from) && is_bits(to)) || (is_record(from) && is_record(to) && (from == oid::record || to == oid::record));
  }
}

bool is_preferred(uint32_t type) {
  return type == oid::text || type == oid::float8 || type == oid::timestamptz || type == oid::interval || type == oid::boolean ||
         type == oid::inet || type == oid::oid;
}

std::optional<uint32_t> shared_type(uint32_t a, uint32_t b) {
  if (a == b || b == oid::unknown) return a;
  if (a == dynamic || b == dynamic) return dynamic;
  if (a == oid::unknown || (a == oid::record && is_composite(b))) return b;
  if (is_string(a) != is_string(b) && a != regproc && b != regproc) return std::nullopt;
  if (is_implicit(b, a)) return a;
  return is_implicit(a, b) ? std::optional{b} : std::nullopt;
}

Conversions::Conversions(const Context& context) : context_{context} {
  for (size_t number = 1; const uint32_t type : context.parameters) {
    if (type != oid::unknown && type != declared_unknown) parameters_.emplace(number, type);
    ++number;
  }
}

void Conversions::note_mutable(size_t offset) const {
  if (refuses_mutable()) stop("42P17", "functions in a definition must be marked IMMUTABLE", offset);
}

Value Conversions::parameter(size_t number) {
  Value value{.sql = fmt::format("?{}", number), .form = Form::parameter, .said = std::to_string(number)};
  const auto found = parameters_.find(number);
  if (found == parameters_.end()) return value;
  const uint32_t type = found->second;
  if (is_made(type) && !is_made_range(type)) return of_string(value, type);  // only the schema knows its values
  if (is_read_by_cast(type)) return of_string(value, type);
  value.kind = {.type = is_made(type) || type_of(type).oid == type ? type : dynamic, .exact = type == oid::numeric};
  return value;
}

Value Conversions::first_use(Value value, uint32_t type) {
  const size_t number = std::stoul(value.said), offset = value.offset;
  parameters_.try_emplace(number, !is_read_by_cast(type) ? type : is_array(type) ? oid::text_array : oid::text);
  value = parameter(number);
  value.offset = offset;
  return convert(std::move(value), type);
}

Kind Conversions::named(const Node& type) const {
  // From blob on they are SQLite's.
  static constexpr std::pair<std::string_view, uint32_t> others[]{
      {"regclass", regclass},     {"regnamespace", regnamespace}, {"regproc", regproc},
      {"jsonpath", jsonpath},     {"char", oid::character},       {"bit", oid::bit},
      {"varbit", oid::varbit},    {"regprocedure", regproc},      {"regoperator", oid::text},
      {"regrole", regrole},       {"blob", oid::bytea},           {"clob", oid::text},
      {"nvarchar", oid::varchar}, {"string", oid::text},          {"double", oid::float8},
      {"tinyint", oid::int8},     {"mediumint", oid::int8},       {"unsigned", oid::int8}};
  const Node& names = type["names"];
  const std::string_view name = names.back().text(), space = names.size() > 1 ? names.at(0).text() : "";
  const auto made = space == "pg_catalog"
                        ? std::nullopt
                        : made_type(context_.schema, NameResolver{context_.schema, context_.path}.type(space, name));
  const auto known_type = made ? made->type : look_up(others, name);
  Kind kind = known_type ? Kind{.type = *known_type} : kind_of(as_declared(name), true);
  // A column may be declared as an array of these, and holds texts then.
  if (name == "macaddr8" && type["arrayBounds"]) kind.type = oid::text;
  if (kind.type == oid::unknown || (!made && !space.empty() && space != "pg_catalog" && space != "public"))
    stop("42704", fmt::format("type \"{}\" does not exist", name), type.offset());
  std::string numbers;
  for (const Node& number : type["typmods"]) append(numbers, number["ival"].text(), ",");
  if (numbers.contains('-')) unsupported("a negative scale", type.offset(), "call round()");
  if (is_bits(kind.type) && !numbers.empty()) kind.modifier = static_cast<int32_t>(type["typmods"].at(0)["ival"].number());
  else if (kind.type == oid::interval && !numbers.empty()) kind.modifier = modifier_of_interval(type["typmods"]);
  else if (!numbers.empty()) kind.modifier = declared_type(fmt::format("{}({})", name, numbers)).modifier;
  if (!type["arrayBounds"]) return kind;
  if (array_type_in_expression(kind.type).element != kind.type)
    stop("42704", fmt::format("type \"{}[]\" does not exist", name), type.offset());
  return {.type = array_type_in_expression(kind.type).oid, .modifier = kind.modifier};
}

Value Conversions::literal(Value value, uint32_t type) const {
  const size_t offset = value.offset;
  const auto placed = [offset](Value made) { return made.offset = offset, made; };
  if (type == oid::character && value.said.size() == 4 && value.said.starts_with('\\'))
    unsupported("an escape in a \"char\"", offset);
  if (is_string(type)) return placed(text_constant(std::move(value.said), type));
  if (context_.resolutions != nullptr && !is_number(type)) context_.resolutions->literals.push_back({offset, value.said, type});
  if (is_enumeration(type)) {
    const auto labels = Enumeration::find(context_.schema, type);
    if (labels && !labels->place(value.said))
      stop("22P02", fmt::format("invalid input value for enum {}: \"{}\"", labels->name, value.said), offset);
    return placed(text_constant(std::move(value.said), type));
  }
  if (const auto number = type == oid::numeric ? Decimal::of(trimmed(value.said)) : std::nullopt)
    return placed(number_constant(number->text(), type));
  if (!check_braces(value.said, type)) stop("22P02", fmt::format("malformed array literal: \"{}\"", value.said), offset);
  const uint32_t inner = is_array(type) ? type_of(type).element : type;
  // 'now' is another moment at each run, and so is the zone of a time that names none.
  const bool depends = (inner == oid::timetz && !names_zone(value.said)) ||
                       (is_time(inner) && inner != oid::interval && is_named_moment(value.said));
  if (depends) note_mutable(offset);
  if (depends && type == oid::timetz && !is_named_moment(value.said))
    (void)known(take_value(value.said, oid::time, Format::text), offset);
  if (depends || is_read_by_cast(inner) || is_record(inner) || is_enumeration(inner) || type == oid::int2vector ||
      type == oid::oidvector)
    return of_string(value, type);
  const codec::Value read = known(take_value(value.said, type, Format::text, context_.zone), offset);
  return type == oid::numeric ? of_string(value, type) : placed(constant_of(read, type));
}

Value Conversions::as_literal_of(Value value, uint32_t type) {
  if (value.form != Form::untyped || type == oid::unknown) return value;
  try {
    if (Value typed = convert(value, type); typed.form == Form::constant) return typed;
    return is_bits(type) ? text_constant(value.said, type) : value;
  } catch (const Refusal&) {
    return value;
  }
}

bool Conversions::has_loose_fields(uint32_t type) const {
  return has_several_texts({.type = oid::record, .fields = record_fields(schema(), {.type = type})});
}

Value Conversions::of_string(const Value& value, uint32_t type) const {
  const std::string number = fmt::format(", {}", type);
  if (is_enumeration(type)) return called("pg_enum", value, type, number);
  if (is_composite(type) || is_composite_array(type))
    return called(is_array(type) ? "pg__composite" : "pg_composite", value, type,
                  has_loose_fields(type) ? number + ", 1" : number);
  if (is_range(type))
    return called(has_numeric_ends(type) ? "pg_exact_range" : "pg_range",
                  {.sql = fmt::format("{}, {}", type, value.sql), .kind = value.kind}, type);
  if (is_search(type)) return called(type_of(type).name, value, type);
  if (is_object_number(type)) return called("pg_" + words_of(type), called("CAST", value, oid::text, " AS text"), type);
  if (is_bits(type)) return called("pg_bits", value, type);
  if (is_renamed(type)) return called("pg_as", value, type, fmt::format(", '{}'", type_of(type).name));
  if (type == oid::int2vector || type == oid::oidvector) return called("pg_vector", value, type);
  if (type == oid::regtype_array) return called("pg_regtype", value, type);
  if (has_object_numbers(type)) return called("pg_object_numbers", value, type, fmt::format(", {}", type_of(type).element));
  if (is_array(type)) {
    const bool needs_braces = is_string(value.type()) && std::ranges::find(types(), type, &Type::oid) != types().end();
    return called(fmt::format("pg_{}", type_of(type).name), value, type, needs_braces ? number + ", 1" : number);
  }
  if (type == oid::oid) return called("pg_int8", value, type);
  if (type == oid::record) unsupported("input of anonymous composite types", value.offset);
  if (is_text(type) || type == jsonpath || type == oid::xml || type == oid::aclitem)
    return called("CAST", value, type, " AS text");
  return called(fmt::format("pg_{}", type_of(type).name), value, type);
}

Value Conversions::to_string(Value value, uint32_t type) const {
  const uint32_t from = value.type();
  if (type == oid::character && is_string(from) && value.form == Form::constant) value = literal(std::move(value), type);
  if (type == oid::character && is_string(from)) return called("substr", value, type, ", 1, 1");
  // Its column has a collation, which an expression loses.
  if (from == oid::citext)
    value = {
        .sql = operand(value) + " || ''", .kind = {.type = from, .nullable = value.kind.nullable}, .level = Level::concatenation};
  if (type == oid::bpchar) value.kind.table = 0;  // only a column of that type is known to have no spaces at its end
  if (is_string(from)) return retyped(as_text(std::move(value)), type);
  if (is_number(from) && !is_real(from) && value.form == Form::constant) return text_constant(std::move(value.said), type);
  const bool has_own_order = !order_of(value.kind).empty();
  value = as_text(std::move(value));
  // Numbers become texts so, and a column loses its affinity.
  if (value.type() != oid::text) value = called("CAST", value, type, " AS text");
  value.kind = {.type = type, .nullable = value.kind.nullable};
  return has_own_order && from != oid::numeric ? collated(std::move(value), "BINARY") : value;
}

Value Conversions::to_number(Value value, uint32_t type) const {
  const uint32_t from = value.type();
  const bool written = value.form == Form::constant && !is_real(from);
  if (written && is_integer(type) && from == oid::numeric) value.said = Decimal::of(value.said)->rounded(0).text();
  if (written) {
    const auto fits = is_integer(type) ? take_value(value.said, type, Format::text) : SqlResult<codec::Value>{};
    if (!fits && type != oid::oid) stop("22003", words_of(type) + " out of range", value.offset);
    return literal(std::move(value), type);
  }
  value = checked(std::move(value));
  if (type == oid::numeric && is_real(from)) return called(from == oid::float4 ? "pg_digits4" : "pg_digits", value, type);
  if (type == oid::float8 && is_integer(from)) return called("CAST", value, type, " AS REAL");
  if (is_integer(type) && from == oid::numeric) value = called("pg_numeric_round", value, from);
  const bool holds_it = is_integer(from) ? !is_real(type) && (is_implicit(from, type) || type == oid::oid)
                                         : from == oid::float4 && type == oid::float8;
  return holds_it ? retyped(std::move(value), type) : of_string(value, type);
}

Value Conversions::to_array(Value value, uint32_t type) const {
  const uint32_t from = type_of(value.type()).element, to = type_of(type).element;
  if (is_object_number(from) && is_string(to)) return retyped(as_shown(std::move(value)), type);
  const bool vector = value.type() == oid::int2vector || value.type() == oid::oidvector;  // counts from 0, and stays so
  const bool same_texts =
      (is_integer(from) && (vector || is_implicit(from, to))) || (is_string(from) && is_string(to) && from != oid::bpchar);
  if (same_texts && type != oid::int2vector && type != oid::oidvector) return retyped(std::move(value), type);
  const bool other_texts =
      (is_integer(to) && is_number(from) && !is_integer(from)) || (is_string(to) && !is_string(from)) || from == oid::bpchar;
  if (!other_texts) return of_string(value, type);
  return called("pg_array_cast", value, type, fmt::format(", {}, {}", from, to));
}

Value Conversions::convert(Value value, uint32_t type) {
  const uint32_t from = value.type();
  if (from == type) return value;
  if (value.form == Form::null) return retyped(std::move(value), type);
  if (type == dynamic) {
    value = retyped(from == oid::numeric ? as_number(std::move(value)) : checked(std::move(value)), type);
    if (value.form == Form::untyped || value.form == Form::constant) value.form = Form::computed;
    return value.kind.collation.clear(), value;
  }
  if (value.form == Form::untyped) return literal(std::move(value), type);
  if (from == oid::unknown) return first_use(std::move(value), type);
  if (from == dynamic) return of_string(value, type);
  if (is_zoned(from) || is_zoned(type) || (is_string(from) && is_time(type))) note_mutable(value.offset);
  if (is_string(type)) return to_string(std::move(value), type);
  if (is_string(from)) {
    const bool lacks_zone = type == oid::date || type == oid::time || type == oid::timestamp;
    value = without_spaces(std::move(value));
    return of_string(lacks_zone ? called("pg_without_zone", value, oid::text) : value, type);
  }
  if (is_number(from) && is_number(type)) return to_number(std::move(value), type);
  if (is_array(from) && is_array(type)) return to_array(std::move(value), type);
  if (is_record(from) && is_record(type)) return type == oid::record ? value : of_string(checked(std::move(value)), type);
  if (from == regproc && is_integer(type)) return called("pg_function_number", value, type);
  if (from == oid::regconfig && is_integer(type)) return called("pg_config_number", value, type);
  if (is_integer(from) && (type == oid::regconfig || type == regproc)) return of_string(value, type);
  if (is_integer(from) && type == oid::boolean) return of_string(checked(std::move(value)), type);
  if (is_bits(from) && is_integer(type))
    return called("pg_bits_number", value, type, fmt::format(", {}", 8 * type_of(type).size));
  const auto is_whole = [](uint32_t one) { return is_integer(one) || is_object_number(one); };
  if ((is_whole(from) && is_whole(type)) || (from == oid::boolean && is_number(type))) {
    value = retyped(checked(std::move(value)), is_whole(type) ? type : oid::int4);
    return value.form = value.form == Form::constant ? Form::computed : value.form, convert(std::move(value), type);
  }
  if (from == oid::jsonb && (is_number(type) || type == oid::boolean))
    return convert(of_string(called("pg_json_scalar", value, oid::text, type == oid::boolean ? ", 1" : ", 0"),
                             type == oid::boolean ? type : oid::numeric),
                   type);
  if ((is_bits(from) && is_bits(type)) || (from == oid::jsonb && type == oid::json && value.form == Form::constant))
    return retyped(std::move(value), type);
  if (type == oid::money && (is_integer(from) || from == oid::numeric))
    return value.form == Form::constant ? literal(std::move(value), type) : of_string(as_exact(checked(std::move(value))), type);
  if (from == oid::money && type == oid::numeric) return called("pg_numeric", value, type, ", 2");
  if (from == oid::hstore && is_json(type)) return called("hstore_to_json", value, type);
  if (from == oid::text_array && type == oid::hstore) return called("pg_hstore_of_array", value, type);
  if (from == oid::jsonb && type == oid::json) return called("pg_jsonb", value, type);
  if (from == oid::interval && type == oid::time) return called("pg_time_of_day", value, type);
  // PostgreSQL has none of the next six. Releases have taken them.
  if (from == oid::tid && is_number(type)) return convert(retyped(std::move(value), oid::int8), type);
  if (from == oid::json && (is_number(type) || type == oid::boolean)) return convert(convert(std::move(value), oid::jsonb), type);
  if (is_real(from) && type == oid::money) return convert(convert(std::move(value), oid::numeric), type);
  if (is_number(from) && (is_json(type) || type == oid::interval)) return of_string(to_string(std::move(value), oid::text), type);
  if ((is_plain(from) || is_json(from) || from == oid::uuid) && type == oid::bytea)
    return called("CAST", value, type, " AS BLOB");
  if (is_plain(from) && type == oid::boolean)
    return truth(operand(as_number(std::move(value)), Level::bits) + " <> 0", Level::equality);
  const bool related =
      (is_time(from) && is_time(type)) || (is_json(from) && is_json(type)) || (from == oid::cidr && type == oid::inet);
  if (!related || !is_assignable(from, type)) no_cast(value, type);
  return of_string(value, type);
}

Value Conversions::cast(Value value, const Kind& type) {
  if (is_bits(type.type) && is_integer(value.type()))
    return called("pg_number_bits", checked(value), type.type, fmt::format(", {}", std::max(type.modifier, 1)));
  if (value.type() == oid::unknown && value.form == Form::parameter && !is_read_by_cast(type.type) && !is_made(type.type)) {
    // PL/pgSQL converts its variables by such casts, so the value may be of any type.
    const bool first = parameters_.try_emplace(std::stoul(value.said), type.type).second;
    if (first) value = of_string(value, type.type);
  }
  value = convert(by_fields(std::move(value), type), type.type);
  if (!type.collation.empty()) value.kind.collation = type.collation;
  if (type.modifier < 0 || value.form == Form::null || type.modifier == value.kind.modifier) return value;
  if (is_array(type.type))
    return called("pg_array_cast", value, type.type, fmt::format(", {0}, {0}, {1}", type_of(type.type).element, type.modifier));
  if (type.type == oid::numeric) return within_precision(std::move(value), type.modifier);
  if (is_bits(type.type))
    return called(type.type == oid::bit ? "rpad" : "pg_left", value, type.type,
                  fmt::format(", {}{}", type.modifier, type.type == oid::bit ? ", '0'" : ""));
  if (is_time(type.type)) value = in_precision_of_time(std::move(value), type.modifier);
  else value = without_spaces(called("substr", value, type.type, fmt::format(", 1, {}", type.modifier - 4)));
  value.kind.modifier = type.modifier;
  return value;
}

Value Conversions::resolved(Value value) {
  if (value.form == Form::untyped || (value.form == Form::null && value.type() == oid::unknown))
    return convert(std::move(value), oid::text);
  const bool keeps_digits = value.form == Form::constant && value.type() == oid::numeric && !context_.is_loose();
  return keeps_digits ? as_exact(std::move(value)) : checked(std::move(value));
}

Value Conversions::condition(Value value) {
  if (context_.is_loose()) return as_literal_of(std::move(value), oid::boolean);
  if (is_one_bit(value.kind)) value = convert(std::move(value), oid::int4);
  const bool has_year = value.type() == oid::date || value.type() == oid::timestamp || value.type() == oid::timestamptz;
  if ((is_plain(value.type()) || has_year) && !is_implicit(value.type(), oid::boolean))  // TY3: WHERE deleted_at
    return retyped(convert(std::move(value), dynamic), oid::boolean);
  if (!is_implicit(value.type(), oid::boolean))
    stop("42804", "a condition must be type boolean, not type " + words_of(value.type()), value.offset);
  return convert(std::move(value), oid::boolean);
}

Value Conversions::stored(Value value, const Kind& kind, const sql::Column& column) {
  const uint32_t from = value.type(), type = kind.type;
  // What SQLite cannot convert by affinity.
  const bool converts =
      is_renamed(type) || is_renamed(from) || (type == oid::interval && value.form == Form::untyped && kind.modifier >= 0);
  if (context_.is_loose() && !converts) {
    if (is_string(type) && (from == oid::date || from == oid::timestamp)) value = as_text(std::move(value));
    value = as_literal_of(checked(std::move(value)), type);
    return kind.exact && value.form == Form::constant && is_number(value.type()) ? as_exact(std::move(value)) : value;
  }
  if (type == oid::unknown && holds_bits(column)) return called("pg_stored_bits", checked(std::move(value)), type);
  if (type == oid::unknown || from == dynamic) return as_number(std::move(value));  // SQLite stores anything there
  if (is_bits(type) && from == oid::bytea && value.form == Form::constant)          // X'1f'
    return stored(called("pg_bits", text_constant("x" + value.sql.substr(2, value.sql.size() - 3)), oid::bit), kind, column);
  if (type == oid::money && is_real(from)) return stored(convert(std::move(value), type), kind, column);
  if (is_one_bit(kind) && (is_integer(from) || from == oid::boolean))
    return stored(convert(convert(std::move(value), oid::int8), oid::text), kind, column);
  const bool mismatch = is_enumeration(type) && is_enumeration(from) && from != type;
  if (mismatch || (!is_assignable(from, type) && !is_convertible(from, type)))
    stop("42804",
         fmt::format("column \"{}\" is of type {} but expression is of type {}", column.name, words_of(type), words_of(from)),
         value.offset);
  // Such a column has all digits of a double, and keeps those that were written.
  if (from == oid::float4 && sql::equal_nocase(column.type, "real")) return called("pg_real", value, type);
  value = convert(by_fields(std::move(value), kind), type);
  if (value.form == Form::null) return value;
  if (is_bits(type)) return called("pg_fitted_bits", value, type, fmt::format(", {}, {}", type, kind.modifier));
  if (type == oid::numeric) return stored_numeric(std::move(value), kind);
  if (has_numeric_ends(type) && declared_type(column.type).drops_zeros)
    return value.form == Form::constant ? text_constant(without_zeros(value.said, type), type)
                                        : called("pg_without_zeros", value, type, fmt::format(", {}", type));
  if (has_loose_fields(type))
    return called(is_array(type) ? "pg__composite" : "pg_composite", checked(std::move(value)), type,
                  fmt::format(", {}{}", type, declared_type(column.type).drops_zeros ? "" : ", 1"));
  if (kind.modifier < 0 || kind.modifier == value.kind.modifier) return checked(without_spaces(std::move(value)));
  if (is_time(type)) return in_precision_of_time(std::move(value), kind.modifier);
  if (value.form == Form::constant)
    return constant_of(known(fitted(value.said, {.oid = type, .modifier = kind.modifier}), value.offset), type);
  if (is_array(type)) return called("pg_array_fitted", value, type, fmt::format(", {}, {}", type, kind.modifier));
  return called("pg_varchar", without_spaces(std::move(value)), type, fmt::format(", {}", kind.modifier - 4));
}

std::string assigned_column(const std::string& value, const sql::Column& from, const sql::Column& to) try {
  if (from.type == to.type) return value;
  const sql::Schema none;
  const Context context{none};
  return Conversions{context}.stored({.sql = value, .kind = kind_of(from.type, true)}, kind_of(to.type, true), to).sql;
} catch (const Refusal&) {
  return value;
}

}  // namespace ddb::pg::queries
