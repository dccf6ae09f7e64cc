#include "pg/query/value.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "pg/query/refusal.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

constexpr size_t arguments_max = 127;  // of a function of SQLite

/// Of a numeric that is a number; negative: it has none.
int scale_of(const Kind& kind) { return kind.type == oid::numeric && kind.modifier >= 4 ? (kind.modifier - 4) & 0x7ff : -1; }

Value as_record(Value row) {
  if (row.parts.size() > arguments_max) stop("54011", "a row as one value can have at most 127 columns", row.offset);
  for (Value& part : row.parts) part = as_shown(std::move(part));
  row.sql = fmt::format("pg_record({})", listed(row.parts));
  if (!row.said.empty()) row.sql = fmt::format("iif({} IS NULL, NULL, {})", std::exchange(row.said, {}), row.sql);
  else if (row.kind.nullable)  // an outer join has found no row where there is not even a key
    row.sql = fmt::format("nullif({}, '({})')", row.sql, std::string(std::max<size_t>(row.parts.size(), 1) - 1, ','));
  row.parts.clear();
  row.form = Form::computed;
  return row;
}

/// As order_of_field(), but also where only the order of values differs from that of their texts.
std::string full_order_of(const Kind& kind) {
  if (kind.fields) {
    RecordFields orders;
    for (const NamedKind& field : *kind.fields) orders.emplace_back(full_order_of(field.kind));
    return (is_array(kind.type) ? "[]" : "") + record_text(orders);
  }
  if (is_number(kind.type)) return "pg_numeric";
  if (is_moment(kind.type)) return "pg_moment";
  return kind.type == oid::money ? "pg_amount" : sql::unquote(order_of(kind));
}

}  // namespace

bool is_array(uint32_t type) { return type != oid::unknown && type_of(type).category == 'A'; }

bool has_object_numbers(uint32_t type) { return is_object_number(type) || is_object_number(type_of(type).element); }

/// An array of anonymous records is one of texts that knows their fields.
Kind element_kind(const Kind& array) {
  const uint32_t type = array.fields && array.type == oid::text_array ? oid::record : type_of(array.type).element;
  return {.type = type, .exact = type == oid::numeric, .fields = array.fields};
}

Kind array_kind(const Kind& element) {
  return {.type = is_array(element.type) ? element.type : array_type_in_expression(element.type).oid, .fields = element.fields};
}

Kind record_kind(std::vector<NamedKind> fields, bool nullable) {
  return {.type = oid::record, .nullable = nullable, .fields = std::make_shared<const std::vector<NamedKind>>(std::move(fields))};
}

std::string words_of(uint32_t type) {
  switch (type) {
    case dynamic:
    case oid::unknown: return "unknown";
    case regclass: return "regclass";
    case regnamespace: return "regnamespace";
    case regrole: return "regrole";
    case jsonpath: return "jsonpath";
    default: return std::string{type_of(type).words};
  }
}

std::string sql_name(std::string_view name) {
  const auto is_letter = [](char c) { return (sql::lower(c) >= 'a' && sql::lower(c) <= 'z') || sql::is_digit(c) || c == '_'; };
  const bool plain = !name.empty() && !sql::is_digit(name.front()) && std::ranges::all_of(name, is_letter);
  const bool truth = sql::equal_nocase(name, "true") || sql::equal_nocase(name, "false");  // which are no keywords to SQLite
  if (plain && !truth && sqlite3_keyword_check(name.data(), static_cast<int>(name.size())) == 0) return std::string{name};
  std::string out = "`";
  for (const char c : name) out.append(c == '`' ? 2 : 1, c);
  return out + '`';
}

std::string operand(const Value& value, Level level) { return value.level < level ? "(" + value.sql + ")" : value.sql; }

std::string listed(std::span<const Value> values) {
  std::string out;
  for (const Value& value : values) append(out, value.sql);
  return out;
}

void append(std::string& list, std::string_view item, std::string_view separator) {
  if (!list.empty()) list += separator;
  list += item;
}

Value text_constant(std::string text, uint32_t type) {
  return {
      .sql = sql::quote_text(text), .kind = {.type = type, .nullable = false}, .form = Form::constant, .said = std::move(text)};
}

Value number_constant(std::string digits, uint32_t type) {
  Value out{.sql = digits, .kind = {.type = type, .nullable = false}, .form = Form::constant, .said = std::move(digits)};
  if (out.sql.starts_with('-')) out.level = Level::sign;
  return out;
}

Value truth(std::string sql, Level level, bool nullable) {
  return {.sql = std::move(sql), .kind = {.type = oid::boolean, .nullable = nullable}, .level = level};
}

Value called(std::string_view function, const Value& value, uint32_t type, std::string_view more) {
  return {.sql = fmt::format("{}({}{})", function, value.sql, more),
          .kind = {.type = type, .nullable = value.kind.nullable, .exact = type == oid::numeric},
          .offset = value.offset};
}

Value connected(std::span<const Value> conditions, Level level) {
  if (conditions.size() == 1) return conditions.front();
  if (conditions.empty()) return truth(level == Level::ands ? "TRUE" : "FALSE", Level::atom, false);
  Value out = truth("", level, false);
  for (const Value& one : conditions) {
    append(out.sql, operand(one, level), level == Level::ands ? " AND " : " OR ");
    out.kind.nullable = out.kind.nullable || one.kind.nullable;
  }
  return out;
}

Value negated(const Value& condition) {
  return truth("NOT " + operand(condition, Level::nots), Level::nots, condition.kind.nullable);
}

Value collated(Value value, std::string_view collation) {
  const std::string suffix = fmt::format(" COLLATE {}", collation);
  if (value.level == Level::collation && value.sql.ends_with(suffix)) return value;
  value.sql = operand(value, Level::collation) + suffix;
  value.level = Level::collation;
  return value;
}

Value checked(Value value) {
  if (value.is_row()) return as_record(std::move(value));
  return value.unchecked ? called(fmt::format("pg_{}", type_of(value.type()).name), value, value.type()) : value;
}

Value as_exact(Value value) {
  if (value.kind.exact) return value;
  const int32_t modifier = value.kind.modifier;
  if (value.form == Form::constant) value.sql = sql::quote_text(value.said), value.level = Level::atom;
  else if (scale_of(value.kind) >= 0)
    value = called("pg_numeric", value, oid::numeric, fmt::format(", {}", scale_of(value.kind)));
  else if (value.form != Form::null) value = called("pg_numeric", checked(value), oid::numeric);
  value.kind.type = oid::numeric, value.kind.modifier = modifier, value.kind.exact = true;
  return value;
}

Value as_digits(Value value) {
  const bool lacks_digits = value.type() == oid::numeric && (value.form == Form::constant || scale_of(value.kind) > 0);
  return lacks_digits ? as_exact(std::move(value)) : checked(std::move(value));
}

Value as_number(Value value) {
  if (value.form == Form::constant && value.kind.exact) return number_constant(std::move(value.said), oid::numeric);
  const int32_t modifier = value.kind.modifier;
  if (value.kind.exact && value.form != Form::null) value = called("pg_number", value, oid::numeric);
  value.kind.exact = false, value.kind.modifier = modifier;
  return checked(std::move(value));
}

Value without_spaces(Value value) {
  if (value.type() != oid::bpchar || value.kind.modifier >= 4 || value.kind.table != 0 || value.form == Form::null) return value;
  if (value.form == Form::constant) return text_constant(value.said.erase(value.said.find_last_not_of(' ') + 1), oid::bpchar);
  return called("rtrim", value, oid::bpchar);
}

Value with_spaces(Value value) {
  if (value.type() != oid::bpchar || value.kind.modifier < 4) return value;
  return called("rpad", value, oid::bpchar, fmt::format(", {}", value.kind.modifier - 4));
}

Value as_element(Value value) {
  if (value.form == Form::null) return value;
  switch (value.type()) {
    case oid::boolean: return called("pg_letter", value, oid::text);
    case oid::float4: return called("pg_text4", value, oid::text);
    case oid::float8: return called("pg_text8", value, oid::text);
    case oid::numeric: return as_exact(std::move(value));
    case oid::bpchar: return with_spaces(std::move(value));
    case oid::jsonb: return value.form == Form::constant ? value : called("pg_jsonb", value, oid::jsonb);
    case oid::bytea: return called("pg_bytes_text", value, oid::text);
    case oid::tid:
    case oid::money: return called("pg_local", value, oid::text, fmt::format(", {}", value.type()));
    case oid::date:
    case oid::timestamp:
    case oid::timestamptz:
      if (value.form == Form::constant && without_rank(value.said) == value.said) return value;
      return called("ltrim", value, value.type(), fmt::format(", '{}'", rank_marks));  // which every connection has, for views
    default: return checked(std::move(value));
  }
}

Value of_element(std::string sql, const Kind& kind) {
  Value value{.sql = std::move(sql), .kind = kind};
  value.kind.nullable = true, value.kind.table = 0, value.kind.exact = kind.type == oid::numeric;
  if (kind.type == oid::bpchar) value.kind.modifier = -1;
  const uint32_t type = kind.type == oid::oid || is_object_number(kind.type) ? oid::int8 : kind.type;
  const bool is_read = is_integer(type) || is_real(type) || type == oid::boolean || type == oid::bytea ||
                       type == oid::timestamptz || type == oid::tid;
  if (is_read) value.sql = fmt::format("pg_{}({})", type_of(type).name, value.sql);
  if (type == oid::date || type == oid::timestamp) value.sql = fmt::format("pg_ranked({})", value.sql);
  if (type == oid::money) value.sql = fmt::format("pg_as({}, 'money')", value.sql);
  return value;
}

Value as_shown(Value value) {
  const uint32_t type = value.type();
  if (value.form == Form::null) return value;
  if (type == oid::timestamptz) return called("pg_local", value, oid::text);
  if (type == oid::timestamptz_array || type == oid::tstzrange || type == oid::box_array)
    return called("pg_local", value, oid::text, fmt::format(", {}", type));
  if (type == regclass) return called("pg_relation", value, oid::text);
  if (is_object_number(type)) return called(type == oid::regtype ? "pg_type_words" : "pg_" + words_of(type), value, oid::text);
  if (has_object_numbers(type))
    return called("pg_object_names", value, oid::text_array, fmt::format(", {}", type_of(type).element));
  return as_element(std::move(value));
}

Value as_text(Value value) {
  if (value.type() == oid::boolean && value.form != Form::null) return called("pg_truth", value, oid::text);
  if (value.type() == oid::inet && value.form != Form::null) return called("pg_address_text", value, oid::text);
  if (value.type() == oid::bpchar) return without_spaces(std::move(value));
  // A column's collation would pass through the cast.
  if (value.kind.exact && value.form == Form::column) return called("pg_numeric", value, oid::text);
  return as_shown(std::move(value));
}

std::string order_of_field(const Kind& kind) {
  if (!has_several_texts(kind) || (kind.type == oid::numeric && kind.modifier >= 0)) return {};
  if (!kind.fields) return kind.type == oid::numeric ? "pg_numeric" : sql::unquote(order_of(kind));
  RecordFields orders;
  for (const NamedKind& field : *kind.fields) orders.emplace_back(order_of_field(field.kind));
  return (is_array(kind.type) ? "[]" : "") + record_text(orders);
}

bool has_several_texts(const Kind& kind) {
  if (kind.fields)
    return std::ranges::any_of(*kind.fields, [](const NamedKind& one) { return !order_of_field(one.kind).empty(); });
  const uint32_t type = is_array(kind.type)   ? type_of(kind.type).element
                        : is_range(kind.type) ? element_of_range(kind.type)
                                              : kind.type;
  const bool by_collation = !kind.collation.empty() && language_collation(kind.collation).empty();
  const bool has_signed_zeros = is_array(kind.type) && is_real(type);
  return has_signed_zeros || type == oid::numeric || type == oid::interval || type == oid::jsonb || type == oid::citext ||
         has_numeric_ends(type) || by_collation;
}

std::string order_of(const Kind& kind) {
  if (kind.fields) return sql::quote_name("pg_record" + full_order_of(kind));
  if (kind.exact) return "decimal";
  if (kind.type == oid::jsonb) return "pg_json";
  if (kind.type == oid::bpchar && kind.modifier < 4 && kind.table == 0 && kind.collation.empty()) return "RTRIM";
  return kind.type == oid::unknown ? std::string{} : collation_of(kind);
}

Value ordered(Value value) {
  if (is_geometric(value.type()))
    stop("42883", "could not identify an ordering operator for type " + words_of(value.type()), value.offset);
  value = checked(std::move(value));
  // A column keeps the jsonb 1 as a number.
  if (value.type() == oid::jsonb && value.form != Form::constant && value.level != Level::collation)
    value.sql = fmt::format("CAST({} AS text)", value.sql), value.level = Level::atom, value.form = Form::computed;
  const std::string order = order_of(value.kind);
  return order.empty() ? without_collation(std::move(value)) : collated(std::move(value), order);
}

Value without_collation(Value value) {
  const bool is_text_there = !is_number(value.type()) && value.type() != oid::boolean;
  const bool inherits = is_text_there && value.form == Form::computed && value.sql.contains(" COLLATE ");
  return inherits ? collated(std::move(value), "BINARY") : value;
}

}  // namespace ddb::pg::queries
