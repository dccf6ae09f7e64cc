#include "pg/query/rewrite/forms.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/tree/build.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/styled_text.hpp"

namespace ddb::pg::queries {

namespace {

Value as_record(const Value& row) {
  constexpr size_t fields_max = 127;  // the arguments of a function of SQLite
  const size_t count = row.parts().size();
  if (count > fields_max) stop("54011", "a row as one value can have at most 127 columns", row.offset);
  std::vector<Value> fields;
  for (const Value& part : row.parts()) fields.push_back(as_shown(part));
  Value out = call("pg_record", row.kind, std::move(fields));
  if (count < row.operands.size()) out = call("iif", row.kind, {null_test(row.operands[count]), null_value(), out});
  else if (row.kind.nullable)  // an outer join has found no row where there is not even a key
    out = call("nullif", row.kind, {out, "(" + std::string(std::max<size_t>(count, 1) - 1, ',') + ")"});
  out.kind = row.kind, out.offset = row.offset;
  return out;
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
  return kind.type == oid::money ? "pg_amount" : order_of(kind);
}

/// For pg_record_json(): an array with the name, type and shape of each field. Empty for what has no fields.
std::string record_shape(const sql::Schema& schema, const Kind& kind) {
  const auto all = record_fields(schema, kind);
  if (!all) return {};
  Array shape;
  for (const auto& [name, inner] : *all)
    shape.insert(shape.end(), {name, std::to_string(inner.type), record_shape(schema, inner)});
  return array_text(shape);
}

}  // namespace

Value checked(Value value) {
  if (value.is_row()) return as_record(value);
  if (!value.unchecked) return value;
  return called(fmt::format("pg_{}", type_of(value.type()).name), value, value.type());
}

Value as_exact(Value value) {
  if (value.kind.exact) return value;
  const int32_t modifier = value.kind.modifier;
  if (value.form == Form::constant) value = text_constant(value.literal);
  else if (scale_of(value.kind) >= 0) value = called("pg_numeric", value, oid::numeric, {scale_of(value.kind)});
  else if (value.form != Form::null) value = called("pg_numeric", checked(value), oid::numeric);
  value.kind.type = oid::numeric, value.kind.modifier = modifier, value.kind.exact = true;
  return value;
}

Value as_digits(Value value) {
  const bool lacks_digits = value.type() == oid::numeric && (value.form == Form::constant || scale_of(value.kind) > 0);
  return lacks_digits ? as_exact(std::move(value)) : checked(std::move(value));
}

Value as_number(Value value) {
  if (value.form == Form::constant && value.kind.exact) return number_constant(std::move(value.literal), oid::numeric);
  const int32_t modifier = value.kind.modifier;
  if (value.kind.exact && value.form != Form::null) value = called("pg_number", value, oid::numeric);
  value.kind.exact = false, value.kind.modifier = modifier;
  return checked(std::move(value));
}

Value without_spaces(Value value) {
  if (value.type() != oid::bpchar || value.kind.modifier >= 4 || value.kind.table != 0 || value.form == Form::null) return value;
  if (value.form == Form::constant)
    return text_constant(value.literal.erase(value.literal.find_last_not_of(' ') + 1), oid::bpchar);
  return called("rtrim", value, oid::bpchar);
}

Value with_spaces(Value value) {
  if (value.type() != oid::bpchar || value.kind.modifier < 4) return value;
  return called("rpad", value, oid::bpchar, {value.kind.modifier - 4});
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
    case oid::money: return called("pg_local", value, oid::text, {value.type()});
    case oid::date:
    case oid::timestamp:
    case oid::timestamptz:
      if (value.form == Form::constant && without_rank(value.literal) == value.literal) return value;
      return called("ltrim", value, value.type(), {rank_marks});  // which every connection has, for views
    default: return checked(std::move(value));
  }
}

Value of_element(Value element, const Kind& kind) {
  const uint32_t type = kind.type == oid::oid || is_object_number(kind.type) ? oid::int8 : kind.type;
  const bool is_read = is_integer(type) || is_real(type) || type == oid::boolean || type == oid::bytea ||
                       type == oid::timestamptz || type == oid::tid;
  if (is_read) element = called(fmt::format("pg_{}", type_of(type).name), element, type);
  if (type == oid::date || type == oid::timestamp) element = called("pg_ranked", element, type);
  if (type == oid::money || type == oid::box_array) element = called("pg_as", element, type, {type_of(type).name});
  element.form = Form::computed, element.kind = kind;
  element.kind.nullable = true, element.kind.table = 0, element.kind.exact = kind.type == oid::numeric;
  if (kind.type == oid::bpchar) element.kind.modifier = -1;
  return element;
}

Value as_shown(Value value) {
  const uint32_t type = value.type();
  if (value.form == Form::null) return value;
  if (type == oid::timestamptz) return called("pg_local", value, oid::text);
  if (type == oid::timestamptz_array || range_of_multirange(type) == oid::tstzrange || type == jsonpath || type == oid::box_array)
    return called("pg_local", value, oid::text, {type});
  if (type == regclass) return called("pg_relation", value, oid::text);
  if (is_object_number(type)) return called(type == oid::regtype ? "pg_type_words" : "pg_" + words_of(type), value, oid::text);
  if (has_object_numbers(type)) return called("pg_object_names", value, oid::text_array, {type_of(type).element});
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

static bool has_styled_part(const Kind& kind, const Styles& styles) {
  if (!kind.fields) return is_styled(kind.type, styles);
  return std::ranges::any_of(*kind.fields, [&](const NamedKind& one) { return has_styled_part(one.kind, styles); });
}

/// A statement is translated again when the styles change. A view is not, so it asks for those of times whenever it runs.
Value in_styles(const Rewriter& rewriter, Value text, const Kind& kind) {
  const Destination& context = rewriter.context;
  const Styles styles =
      context.view ? Styles{.dates = Styles::Dates::sql, .intervals = Styles::Intervals::iso} : context.zone.styles();
  if (context.is_stored() || context.is_loose() || text.form == Form::null || !has_styled_part(kind, styles)) return text;
  return called("pg_local", text, oid::text, {record_shape(context.schema, record_kind({{"", kind}}))});
}

std::string order_of_field(const Kind& kind) {
  if (!has_several_texts(kind) || (kind.type == oid::numeric && kind.modifier >= 0)) return {};
  if (!kind.fields) return kind.type == oid::numeric ? "pg_numeric" : order_of(kind);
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
  const bool by_collation = !kind.collation.empty() && !sql::has_byte_equality(kind.collation);
  const bool has_signed_zeros = is_array(kind.type) && is_real(type);
  return has_signed_zeros || type == oid::numeric || type == oid::interval || type == oid::jsonb || type == oid::citext ||
         has_numeric_ends(range_of_multirange(type)) || by_collation;
}

std::string order_of(const Kind& kind) {
  if (kind.fields) return "pg_record" + full_order_of(kind);
  if (kind.exact) return "decimal";
  if (kind.type == oid::jsonb && kind.collation.empty()) return "pg_json";
  if (kind.type == oid::bpchar && kind.modifier < 4 && kind.table == 0 && kind.collation.empty()) return "RTRIM";
  return kind.type == oid::unknown ? std::string{} : collation_of(kind);
}

Value ordered(Value value) {
  if (is_geometric(value.type()))
    stop("42883", "could not identify an ordering operator for type " + words_of(value.type()), value.offset);
  value = checked(std::move(value));
  // A column keeps the jsonb 1 as a number.
  if (value.type() == oid::jsonb && value.form != Form::constant && value.op != Op::collate)
    value = with_kind(with_affinity(value, "text", oid::jsonb), value.kind);
  const std::string order = order_of(value.kind);
  return order.empty() ? without_collation(std::move(value)) : collated(std::move(value), order);
}

Value in_locale(const Rewriter& rewriter, Value value) {
  if (rewriter.context.schema.collations.empty() || rewriter.context.is_loose()) return value;
  value.kind = with_locale(rewriter.context.schema, std::move(value.kind));
  return value;
}

Value without_collation(Value value) {
  const bool is_text_there = !is_number(value.type()) && value.type() != oid::boolean;
  const bool inherits = is_text_there && value.form == Form::computed && value.has(Trait::collate);
  if (!inherits) return value;
  return collated(std::move(value), "BINARY");
}

Value resolved(const Rewriter& rewriter, Value value) {
  if (value.form == Form::untyped) return text_constant(std::move(value.literal));
  if (value.form == Form::null && value.type() == oid::unknown) value.kind.type = oid::text;
  const bool keeps_digits = value.form == Form::constant && value.type() == oid::numeric && !rewriter.context.is_loose();
  return keeps_digits ? as_exact(std::move(value)) : checked(std::move(value));
}

Value field_of(const sql::Schema& schema, const Value& record, size_t place) {
  if (record.is_row()) return record.operands[place];
  return of_element(called("pg_field", record, oid::text, {place}), record_fields(schema, record.kind)->at(place).kind);
}

Value as_json(const Rewriter& rewriter, Value value) {
  constexpr size_t members_max = 63;  // each takes two of a function's 127 arguments
  const Kind json{.type = oid::json, .nullable = false};
  if (value.is_row() && value.parts().size() <= members_max && !value.kind.nullable) {
    std::vector<Value> members;
    for (size_t i = 0; const Value& part : value.parts()) {
      members.push_back(text_constant(value.kind.fields->at(i++).name));
      members.push_back(as_json(rewriter, part));
    }
    return call("pg_json_row", json, std::move(members));
  }
  value = resolved(rewriter, std::move(value));
  if (const std::string shape = record_shape(rewriter.context.schema, value.kind); !shape.empty())
    return call("pg_record_json", json, {value, shape});
  if (value.type() == oid::record && value.form != Form::null)
    unsupported("JSON of a record whose fields are not known", value.offset);
  if (has_object_numbers(value.type())) value = as_shown(std::move(value));
  value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
  return call("pg_to_json", json, {value, value.type() == dynamic ? oid::unknown : value.type()});
}

}  // namespace ddb::pg::queries
