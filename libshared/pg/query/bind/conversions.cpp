#include "pg/query/bind/conversions.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/functions.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg::queries {

namespace {

/// "12:00+01"
bool names_zone(std::string_view time) { return time.contains(':') && time.find_first_of("+-", time.find(':')) != time.npos; }

/// PostgreSQL lacks these casts. Releases have taken them.
bool has_lenient_cast(uint32_t from, uint32_t to) {
  if (to == oid::bytea) return is_plain(from) || is_json(from) || from == oid::uuid;
  if (to == oid::boolean) return is_plain(from) || from == oid::json;
  if (is_number(to)) return from == oid::tid || from == oid::json;
  return is_number(from) && (is_json(to) || to == oid::interval || to == oid::money);
}

bool has_cast(uint32_t from, uint32_t to) {
  const auto both = [&](bool (*is)(uint32_t)) { return is(from) && is(to); };
  const auto is_whole = [](uint32_t one) { return is_integer(one) || is_object_number(one); };
  const auto has_number = [](uint32_t one) { return one == regproc || one == oid::regconfig; };
  if (from == dynamic || to == dynamic || is_string(from) || is_string(to) || has_lenient_cast(from, to)) return true;
  if (both(is_number) || both(is_array) || both(is_record) || both(is_whole) || both(is_bits) || both(is_json)) return true;
  if (multirange_of(from) == to) return true;
  if (both(is_time)) return is_assignable(from, to);
  if (is_integer(from)) return has_number(to);
  if (has_number(from) || is_bits(from)) return is_integer(to);
  switch (from) {
    case oid::boolean: return is_number(to);
    case oid::jsonb: return is_number(to) || to == oid::boolean;
    case oid::money: return to == oid::numeric;
    case oid::inet: return to == oid::cidr;
    case oid::hstore: return is_json(to);
    case oid::text_array: return to == oid::hstore;
    default: return from == oid::cidr && to == oid::inet;
  }
}

/// True if all values stay as they are.
bool is_binary_coercible(uint32_t from, uint32_t to) {
  const auto is_characters = [](uint32_t one) { return one == oid::text || one == oid::varchar || one == oid::name; };
  return from == to || (is_characters(from) && is_characters(to)) ||
         (is_integer(from) && is_integer(to) && is_implicit(from, to));
}

Value conversion(const Value& value, Kind kind, Coercion coercion = Coercion::implicit) {
  kind.nullable = value.kind.nullable || is_json(value.type());
  if (is_collatable(kind.type)) derive_collation(kind, value.kind);
  if (kind.type == value.type() && !kind.fields) kind.fields = value.kind.fields;
  const bool keeps_form = (value.form == Form::column || value.form == Form::parameter) && kind.modifier < 0 &&
                          is_binary_coercible(value.type(), kind.type);
  return completed({.op = Op::conversion,
                    .form = keeps_form ? value.form : Form::computed,
                    .number = static_cast<int32_t>(coercion),
                    .kind = std::move(kind),
                    .operands = {value},
                    .offset = value.offset});
}

Value mutable_conversion(const Binder& binder, const Value& value, uint32_t type, Trait trait) {
  note_mutable(binder, value.offset);
  Value out = conversion(value, {.type = type});
  out.own |= trait;
  return completed(std::move(out));
}

/// Gives a literal in quotes its type. It becomes a constant unless its value depends on the session or the schema.
Value typed_literal(const Binder& binder, Value value, uint32_t type) {
  const size_t offset = value.offset;
  const auto placed = [offset](Value made) { return made.offset = offset, made; };
  if (type == oid::character) value.literal = char_text(char_number(value.literal));
  const sql::Strictness& strictness = binder.context.strictness;
  if (type == oid::name && name_of_text(value.literal) != value.literal && !strictness.allows(sql::Leniency::long_name))
    value.literal = name_of_text(value.literal);
  if (is_string(type)) return placed(text_constant(std::move(value.literal), type));
  if (binder.context.resolutions != nullptr && !is_number(type))
    binder.context.resolutions->literals.push_back({offset, value.literal, type});
  if (is_enumeration(type)) {
    if (const auto labels = Enumeration::find(binder.context.schema, type)) value_at(labels->value(value.literal), offset);
    return placed(text_constant(std::move(value.literal), type));
  }
  if (const auto number = type == oid::numeric ? Decimal::of(trimmed(value.literal)) : std::nullopt)
    return placed(number_constant(number->text(), type));
  // Dumps of earlier releases may have ragged arrays.
  if (!check_braces(value.literal, type) && !(value.literal.starts_with('{') && strictness.allows(sql::Leniency::ragged_array)))
    stop("22P02", fmt::format("malformed array literal: \"{}\"", value.literal), offset);
  const uint32_t inner = is_array(type) ? type_of(type).element : type;
  // 'now' is another moment at each run, and so is the zone of a time that names none.
  const bool depends = (inner == oid::timetz && !names_zone(value.literal)) ||
                       (is_time(inner) && inner != oid::interval && is_named_moment(value.literal));
  if (depends && type == oid::timetz && !is_named_moment(value.literal))
    (void)value_at(take_value(value.literal, oid::time, Format::text), offset);
  if (depends) return mutable_conversion(binder, value, type, Trait::clock);
  if (type == jsonpath && !binder.context.is_stored() && !binder.context.view)
    (void)value_at(take_value(value.literal, type, Format::text), offset);
  if (is_read_by_cast(inner) || is_record(inner) || is_enumeration(inner) || type == oid::int2vector || type == oid::oidvector)
    return conversion(value, {.type = type});
  const codec::Value read = value_at(take_value(value.literal, type, Format::text, binder.context.zone), offset);
  return type == oid::numeric ? conversion(value, {.type = type}) : placed(constant_of(read, type));
}

/// The fields of an interval tell what a literal means: INTERVAL '3' DAY.
Value by_fields(const Binder& binder, Value value, const Kind& kind) {
  if (kind.type != oid::interval || value.form != Form::untyped) return value;
  return constant_of(value_at(take_interval(value.literal, kind.modifier, binder.context.zone.styles()), value.offset),
                     kind.type);
}

Value at_first_use(Binder& binder, const Value& parameter, uint32_t type) {
  const auto number = static_cast<size_t>(parameter.number);
  binder.parameters.try_emplace(number, !is_read_by_cast(type) ? type : is_array(type) ? oid::text_array : oid::text);
  Value typed = bind_parameter(binder, number);
  typed.offset = parameter.offset;
  return convert(binder, std::move(typed), type);
}

/// Makes what releases have stored in columns of bits and money a value that PostgreSQL would store.
Value leniently_storable(Binder& binder, Value value, const Kind& kind) {
  const uint32_t from = value.type();
  if (is_bits(kind.type) && value.op == Op::blob) return convert(binder, text_constant("x" + value.literal), oid::bit);
  if (kind.type == oid::money && is_real(from)) return convert(binder, std::move(value), oid::money);
  if (is_one_bit(kind) && (is_integer(from) || from == oid::boolean))
    return convert(binder, convert(binder, std::move(value), oid::int8), oid::text);
  return value;
}

/// Parameters of the types that are read by a cast are texts here, also where PostgreSQL gives them the column's type.
bool is_stored_by_cast(const Binder& binder, uint32_t from, uint32_t type) {
  return is_convertible(from, type) &&
         (is_read_by_cast(type) || is_implicit(from, type) || binder.context.strictness.allows(sql::Leniency::assigned_type));
}

/// Under ddb.strict, the rewrite has the SQL refuse that value.
void note_negative_zero(const Binder& binder, const Value& value) {
  const bool is_zero = value.form == Form::constant && value.literal.starts_with("-0") &&
                       value.literal.find_first_not_of("-0.") == std::string::npos;
  if (is_zero) binder.context.strictness.note(sql::Leniency::negative_zero);
  watch_parameter(binder, sql::Leniency::negative_zero, value);
}

Value assignable(Binder& binder, Value value, const Kind& kind, const std::string& column) {
  const uint32_t from = value.type(), type = kind.type;
  const bool mismatch = is_enumeration(type) && is_enumeration(from) && from != type;
  if (mismatch || (!is_assignable(from, type) && !is_stored_by_cast(binder, from, type)))
    stop("42804", fmt::format("column \"{}\" is of type {} but expression is of type {}", column, words_of(type), words_of(from)),
         value.offset);
  if (from == oid::float4 && type == oid::float8) return value;  // the column's declaration tells how
  return convert(binder, by_fields(binder, std::move(value), kind), type);
}

}  // namespace

int32_t modifier_of_interval(const Node& modifiers) {
  return interval_modifier(modifiers.at(0)["ival"].number(), modifiers.size() > 1 ? modifiers.at(1)["ival"].number() : -1);
}

Kind named_type(const Context& context, const Node& type) {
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
  auto made = space == "pg_catalog" ? std::nullopt
                                    : made_type(context.schema, NameResolver{context.schema, context.path}.type(space, name));
  // Definitions cannot use the row type of a view, because they would not follow its changes.
  if (!made && space != "pg_catalog" && !context.view && !context.is_stored() && type_of_cast(name) == oid::unknown)
    if (const sql::View* const view = context.schema.find_view(context.stored_name(space, name));
        view != nullptr && view->kind() != sql::ObjectKind::materialized_query)
      made = made_type(context.schema, type_of_composite(view->name));
  const auto known_type = made ? made->type : look_up(others, name);
  Kind kind = known_type ? Kind{.type = *known_type} : kind_of(as_declared(name), true);
  // A column may be declared as an array of these, and holds texts then.
  if (name == "macaddr8" && type["arrayBounds"]) kind.type = oid::text;
  if (!made && (name == "cstring" || name == "refcursor")) kind.type = oid::text;
  if (kind.type == oid::unknown && (is_missing_type(name) || space == "information_schema"))
    stop(refuse(Error{SqlState::feature_not_supported, fmt::format("type {} is not supported", name)}.with(
                    Cause::no_such_type, {.name = std::string{name}}))
             .error(),
         type.offset());
  if (kind.type == oid::unknown || (!made && !space.empty() && space != "pg_catalog" && space != "public"))
    stop(refuse(Error{SqlState::undefined_object, fmt::format("type \"{}\" does not exist", name)}.with(
                    Cause::no_such_type, {.name = std::string{name}}))
             .error(),
         type.offset());
  std::string numbers;
  for (const Node& number : type["typmods"]) numbers += fmt::format("{}{}", numbers.empty() ? "" : ",", number["ival"].text());
  if (numbers.starts_with('-')) stop("22023", "a length or precision cannot be negative", type.offset());
  if (is_bits(kind.type) && !numbers.empty()) kind.modifier = static_cast<int32_t>(type["typmods"].at(0)["ival"].number());
  else if (kind.type == oid::interval && !numbers.empty()) kind.modifier = modifier_of_interval(type["typmods"]);
  else if (!numbers.empty()) kind.modifier = declared_type(fmt::format("{}({})", name, numbers)).modifier;
  if (!type["arrayBounds"]) return kind;
  if (array_type_in_expression(kind.type).element != kind.type) unsupported(fmt::format("type {}[]", name), type.offset());
  return {.type = array_type_in_expression(kind.type).oid, .modifier = kind.modifier};
}

void note_mutable(const Binder& binder, size_t offset) {
  if (binder.context.stored == Stored::immutably) stop("42P17", "functions in a definition must be marked IMMUTABLE", offset);
}

Value bind_parameter(const Binder& binder, size_t number) {
  const auto found = binder.parameters.find(number);
  if (found == binder.parameters.end()) return parameter_value(number);
  const uint32_t type = found->second;
  if (is_enumeration(type) || is_composite(type) || is_read_by_cast(type))  // the protocol cannot check its values
    return conversion(parameter_value(number), {.type = type});
  return parameter_value(number,
                         {.type = is_made(type) || type_of(type).oid == type ? type : dynamic, .exact = type == oid::numeric});
}

Value convert(Binder& binder, Value value, uint32_t type) {
  const uint32_t from = value.type();
  if (from == type || (is_record(from) && type == oid::record)) return value;
  if (value.op == Op::null && value.form == Form::null) return value.kind = {.type = type}, value;
  const bool is_shown = type == oid::text && follows_path(binder.context);
  if ((type == regclass || type == oid::oid || is_integer(type) || is_shown) && is_relation_column(binder, value))
    return convert(binder, as_relation(value), type);
  if (type == dynamic || from == dynamic) return conversion(value, {.type = type});
  if (value.form == Form::untyped) return typed_literal(binder, std::move(value), type);
  if (from == oid::unknown)
    return value.op == Op::parameter ? at_first_use(binder, value, type) : conversion(value, {.type = type});
  if (is_geometric(from) && is_geometric(type))
    unsupported(fmt::format("a cast of {} to {}", words_of(from), words_of(type)), value.offset);
  if (!has_cast(from, type))
    stop("42846", fmt::format("cannot cast type {} to {}", words_of(from), words_of(type)), value.offset);
  if (is_zoned(from) || is_zoned(type) || (is_string(from) && is_time(type)))
    return mutable_conversion(binder, value, type, Trait::session);
  if (value.op == Op::number && is_number(from) && !is_real(from) && is_number(type)) return number_as(value, type);
  if (value.op == Op::text && is_string(from) && from != oid::bpchar && type == oid::name)
    return typed_literal(binder, std::move(value), type);
  if (value.op == Op::text && is_binary_coercible(from, type)) return value.kind.type = type, value;
  return conversion(value, {.type = type});
}

Value cast(Binder& binder, Value value, const Kind& type) {
  const Kind kind{.type = type.type, .modifier = type.modifier, .collation = type.collation, .ascii_case = type.ascii_case};
  if (is_bits(type.type) && is_integer(value.type())) return conversion(value, kind, Coercion::cast);
  if (value.type() == oid::unknown && value.op == Op::parameter && !is_read_by_cast(type.type) && !is_made(type.type)) {
    // PL/pgSQL converts its variables by such casts, so the value may be of any type.
    if (binder.parameters.try_emplace(static_cast<size_t>(value.number), type.type).second)
      return conversion(value, kind, Coercion::cast);
  }
  const bool changes_type = value.type() != type.type;
  value = convert(binder, by_fields(binder, std::move(value), type), type.type);
  if (changes_type && value.op == Op::conversion && value.type() == type.type)
    value.number = static_cast<int32_t>(Coercion::cast);
  value.kind.domain.clear();
  if ((type.modifier < 0 && type.collation.empty() && !type.ascii_case) || value.form == Form::null) return value;
  return conversion(value, kind, Coercion::cast);
}

Value resolved(Binder& binder, Value value) {
  if (value.form == Form::untyped || (value.form == Form::null && value.type() == oid::unknown))
    return convert(binder, std::move(value), oid::text);
  return as_one_value(std::move(value));
}

Value as_condition(Binder& binder, Value value) {
  if (binder.context.is_loose()) return as_literal_of(binder, std::move(value), oid::boolean);
  if (is_one_bit(value.kind)) value = convert(binder, std::move(value), oid::int4);
  const bool has_year = value.type() == oid::date || value.type() == oid::timestamp || value.type() == oid::timestamptz;
  // TY3: WHERE deleted_at
  if ((is_plain(value.type()) || has_year) && !is_implicit(value.type(), oid::boolean) &&
      (value.type() == dynamic || binder.context.strictness.allows(sql::Leniency::condition_type)))
    return conversion(convert(binder, std::move(value), dynamic), {.type = oid::boolean}, Coercion::relabel);
  if (!is_implicit(value.type(), oid::boolean))
    stop("42804", "a condition must be type boolean, not type " + words_of(value.type()), value.offset);
  return convert(binder, std::move(value), oid::boolean);
}

Value stored(Binder& binder, Value value, const Kind& kind, const sql::Column& column) {
  const uint32_t from = value.type(), type = kind.type;
  // What SQLite cannot convert by affinity.
  const bool converts =
      is_renamed(type) || is_renamed(from) || (type == oid::interval && value.form == Form::untyped && kind.modifier >= 0);
  if (binder.context.is_loose() && !converts) value = as_literal_of(binder, std::move(value), type);
  else if (type != oid::unknown && from != dynamic)
    value = assignable(binder, leniently_storable(binder, std::move(value), kind), kind, column.name);
  if (is_real(type) && !binder.context.is_stored()) note_negative_zero(binder, value);
  Value out = conversion(value, kind, Coercion::assignment);
  out.name = column.type;
  return out;
}

Value as_literal_of(Binder& binder, Value value, uint32_t type) {
  if (value.form != Form::untyped || type == oid::unknown) return value;
  try {
    if (Value typed = convert(binder, value, type); typed.form == Form::constant) return typed;
    return is_bits(type) ? text_constant(value.literal, type) : value;
  } catch (const Refusal&) {
    return value;
  }
}

Value as_argument(Value value) {
  if (value.form == Form::constant || value.form == Form::null) return value;
  return conversion(value, {.type = value.type(), .domain = value.kind.domain}, Coercion::argument);
}

Value as_one_value(Value value) {
  if (!value.is_row()) return value;
  return conversion(value, value.kind, Coercion::relabel);
}

void watch_parameter(const Binder& binder, sql::Leniency leniency, const Value& value) {
  if (value.op == Op::conversion) watch_parameter(binder, leniency, value.operands[0]);
  if (value.op == Op::parameter && value.number > 0)
    binder.context.strictness.watch_parameter(leniency, static_cast<size_t>(value.number));
}

Value bind_condition(Binder& binder, const Node& node, Scope& scope) {
  return as_condition(binder, binder.expression(node, scope));
}

Value bind_as(Binder& binder, uint32_t type, const Node& node, Scope& scope) {
  return convert(binder, binder.expression(node, scope), type);
}

std::vector<Value> bind_list(Binder& binder, const Node& list, Scope& scope) {
  std::vector<Value> out;
  out.reserve(list.size());
  for (const Node& node : list) out.push_back(binder.expression(node, scope));
  return out;
}

Value once(Binder& binder, const Value& value, const std::function<Value(const Value&)>& body) {
  if (!value.varies()) return body(value);
  const Descent descent{binder.limits};
  const int32_t slot = ++binder.held;
  Value computed;
  const Value rest = without_first_draw(value, [&](const Value& draw) {
    computed = draw;
    return completed({.op = Op::held, .number = slot, .kind = draw.kind, .offset = draw.offset});
  });
  const Value result = once(binder, rest, body);
  --binder.held;
  return completed({.op = Op::let, .number = slot, .kind = result.kind, .operands = {computed, result}, .offset = value.offset});
}

}  // namespace ddb::pg::queries
