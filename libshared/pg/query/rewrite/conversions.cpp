#include "pg/query/rewrite/conversions.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/range.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

Value retyped(Value value, uint32_t type) {
  value.kind.type = type, value.kind.modifier = -1, value.kind.exact = false;
  return value;
}

/// numeric(10,2), for a cast or a column that keeps its digits.
Value within_precision(Value value, int32_t modifier) {
  const int precision = (modifier - 4) >> 16, scale = (modifier - 4) & 0x7ff;
  if (value.form == Form::constant)
    value = as_exact(number_constant(value_at(in_precision(*Decimal::of(value.literal), precision, scale), value.offset).text(),
                                     oid::numeric));
  else value = called("pg_numeric", checked(value), oid::numeric, {scale, precision});
  value.kind.modifier = modifier;
  return value;
}

Value stored_numeric(Value value, const Kind& kind) {
  const int32_t digits = std::max(kind.modifier - 4, 0);
  if (kind.exact) return kind.modifier < 4 ? as_exact(std::move(value)) : within_precision(std::move(value), kind.modifier);
  if (value.form == Form::column && !value.kind.exact && value.kind.modifier == kind.modifier) return value;
  if (value.form == Form::constant)
    return constant_of(value_at(stored_number(*Decimal::of(value.literal), digits >> 16, digits & 0x7ff), value.offset),
                       oid::numeric);
  Value number = called("pg_stored", checked(value), oid::numeric, {digits >> 16, digits & 0x7ff});
  number.kind.exact = false, number.kind.modifier = kind.modifier;
  return number;
}

Value in_precision_of_time(Value value, int32_t places) {
  if (value.form == Form::constant)
    return constant_of(value_at(fitted(value.literal, {.oid = value.type(), .modifier = places}), value.offset), value.type());
  return called("pg_places", value, value.type(), {places});
}

bool has_loose_fields(const Rewriter& rewriter, uint32_t type) {
  return has_several_texts({.type = oid::record, .fields = record_fields(rewriter.context.schema, {.type = type})});
}

Value as_composite(const Value& text, uint32_t type, bool keeps_zeros) {
  const std::string_view function = is_array(type) ? "pg__composite" : "pg_composite";
  return keeps_zeros ? called(function, text, type, {type, 1}) : called(function, text, type, {type});
}

/// A name has 63 bytes at most. Without ddb.strict it has any number, as the names in SQLite's dialect have.
Value within_name(const Rewriter& rewriter, Value value) {
  const bool has_names = value.type() == oid::name || value.type() == oid::name_array;
  const bool is_cut = value.form == Form::null || (value.form == Form::constant && value.type() == oid::name);
  if (!has_names || is_cut || !rewriter.context.strictness.forbids(sql::Leniency::long_name)) return value;
  return called("pg_as", value, value.type(), {type_of(value.type()).name});
}

Value converted_to_string(const Rewriter& rewriter, Value value, uint32_t type) {
  const uint32_t from = value.type();
  if (type == oid::character && is_string(from)) return called("pg_char", called("pg_char_number", value, oid::int4), type);
  if (type == oid::character && is_integer(from)) return called("pg_char", checked(value), type);
  // Its column has a collation, which an expression loses.
  if (from == oid::citext) value = infix(as_atom(value), Operator::concatenate, "", from);
  if (type == oid::bpchar) value.kind.table = 0;  // only a column of that type is known to have no spaces at its end
  if (is_string(from)) return retyped(as_text(std::move(value)), type);
  if (is_number(from) && !is_real(from) && value.form == Form::constant) return text_constant(std::move(value.literal), type);
  const bool has_own_order = !order_of(value.kind).empty();
  value = in_styles(rewriter, as_text(value), value.kind);
  // Numbers become texts so, and a column loses its affinity.
  if (value.type() != oid::text) value = with_affinity(value, "text", type);
  value.kind = {.type = type, .nullable = value.kind.nullable};
  return has_own_order && from != oid::numeric ? collated(std::move(value), "BINARY") : value;
}

Value converted_to_number(const Rewriter& rewriter, Value value, uint32_t type) {
  const uint32_t from = value.type();
  if (value.form == Form::constant && !is_real(from)) return number_as(value, type);
  value = checked(std::move(value));
  if (type == oid::numeric && is_real(from)) return called(from == oid::float4 ? "pg_digits4" : "pg_digits", value, type);
  if (type == oid::float8 && is_integer(from)) return with_affinity(value, "REAL", type);
  if (is_integer(type) && from == oid::numeric) value = called("pg_numeric_round", value, from);
  const bool holds_it = is_integer(from) ? !is_real(type) && (is_implicit(from, type) || type == oid::oid)
                                         : from == oid::float4 && type == oid::float8;
  return holds_it ? retyped(std::move(value), type) : of_string(rewriter, value, type);
}

Value converted_to_array(const Rewriter& rewriter, Value value, uint32_t type) {
  const uint32_t from = type_of(value.type()).element, to = type_of(type).element;
  if (is_object_number(from) && is_string(to)) return retyped(as_shown(std::move(value)), type);
  const bool vector = value.type() == oid::int2vector || value.type() == oid::oidvector;  // counts from 0, and stays so
  const bool same_texts =
      (is_integer(from) && (vector || is_implicit(from, to))) || (is_string(from) && is_string(to) && from != oid::bpchar);
  if (same_texts && type != oid::int2vector && type != oid::oidvector) return retyped(std::move(value), type);
  const bool other_texts =
      (is_integer(to) && is_number(from) && !is_integer(from)) || (is_string(to) && !is_string(from)) || from == oid::bpchar;
  if (!other_texts) return of_string(rewriter, value, type);
  return called("pg_array_cast", value, type, {from, to});
}

/// Under ddb.strict a column refuses -0, which it would store as 0.
Value with_sign_checked(const Rewriter& rewriter, Value value) {
  if (!rewriter.context.strictness.forbids(sql::Leniency::negative_zero) || rewriter.context.is_stored() ||
      !is_real(value.type()) || value.form == Form::null)
    return value;
  if (value.form == Form::constant && !value.literal.starts_with("-0")) return value;
  return called("pg_stored_real", value, value.type());
}

/// `declared`: the type of the column, as its table has it.
Value fitted_to_column(const Rewriter& rewriter, Value value, const Kind& kind, std::string_view declared) {
  const uint32_t type = kind.type;
  if (value.form == Form::null) return value;
  value = within_name(rewriter, std::move(value));
  if (is_bits(type)) return called("pg_fitted_bits", value, type, {type, kind.modifier});
  if (type == oid::numeric) return stored_numeric(std::move(value), kind);
  if (has_numeric_ends(type) && declared_type(declared).drops_zeros)
    return value.form == Form::constant ? text_constant(without_zeros(value.literal, type), type)
                                        : called("pg_without_zeros", value, type, {type});
  if (has_loose_fields(rewriter, type))
    return as_composite(checked(std::move(value)), type, !declared_type(declared).drops_zeros);
  if (kind.modifier < 0 || kind.modifier == value.kind.modifier) return checked(without_spaces(std::move(value)));
  if (is_time(type)) return in_precision_of_time(std::move(value), kind.modifier);
  if (value.form == Form::constant)
    return constant_of(value_at(fitted(value.literal, {.oid = type, .modifier = kind.modifier}), value.offset), type);
  if (is_array(type)) return called("pg_array_fitted", value, type, {type, kind.modifier});
  return called("pg_varchar", without_spaces(std::move(value)), type, {kind.modifier - 4});
}

Value assigned_to_column(const Rewriter& rewriter, Value value, const Kind& kind, std::string_view declared) {
  const uint32_t from = value.type(), type = kind.type;
  if (rewriter.context.is_loose() && !is_renamed(type) && !is_renamed(from)) {  // SQLite converts it by affinity
    if (is_string(type) && (from == oid::date || from == oid::timestamp)) return as_text(std::move(value));
    return kind.exact && value.form == Form::constant && is_number(from) ? as_exact(std::move(value)) : checked(std::move(value));
  }
  if (type == oid::unknown && declares_numeric_bits(declared)) return called("pg_stored_bits", checked(std::move(value)), type);
  if (type == oid::unknown || from == dynamic) return as_number(std::move(value));  // SQLite stores anything there
  // Such a column has all digits of a double, and keeps those that were written.
  if (from == oid::float4 && sql::equal_nocase(declared, "real"))
    return with_sign_checked(rewriter, called("pg_real", value, type));
  Value out = fitted_to_column(rewriter, convert(rewriter, std::move(value), type), kind, declared);
  if (type == oid::bpchar) out.kind.modifier = kind.modifier;  // which stands for its spaces (TY1)
  return is_integer(from) || from == oid::numeric ? out : with_sign_checked(rewriter, std::move(out));
}

}  // namespace

Value of_string(const Rewriter& rewriter, const Value& value, uint32_t type) {
  if (is_enumeration(type)) return called("pg_enum", value, type, {type});
  if (is_composite(type) || is_composite_array(type)) return as_composite(value, type, has_loose_fields(rewriter, type));
  if (is_range(type))
    return call(has_numeric_ends(type) ? "pg_exact_range" : "pg_range", Kind{.type = type, .nullable = value.kind.nullable},
                {type, value});
  if (is_multirange(type))
    return call("pg_multirange", Kind{.type = type, .nullable = value.kind.nullable}, {range_of_multirange(type), value});
  // Stored expressions, and those that may find their indexes, have to read what releases took for JSON.
  if (is_json(type) && is_string(value.type()) && !value.has(Trait::column) && !rewriter.context.is_stored())
    return called("pg_as", value, type, {type_of(type).name});
  if (is_search(type)) return called(type_of(type).name, value, type);
  if (is_object_number(type)) return called("pg_" + words_of(type), with_affinity(value, "text", oid::text), type);
  if (is_bits(type)) return called("pg_bits", value, type);
  if (is_renamed(type)) return called("pg_as", value, type, {type_of(type).name});
  if (type == oid::int2vector || type == oid::oidvector) return called("pg_vector", value, type);
  if (type == oid::regtype_array) return called("pg_regtype", value, type);
  if (has_object_numbers(type)) return called("pg_object_numbers", value, type, {type_of(type).element});
  if (is_array(type)) {
    const bool needs_braces = is_string(value.type()) && !is_enumeration_array(type);
    const std::string function = fmt::format("pg_{}", type_of(type).name);
    return needs_braces ? called(function, value, type, {type, 1}) : called(function, value, type, {type});
  }
  if (type == oid::oid) return called("pg_int8", value, type);
  if (type == oid::record) unsupported("input of anonymous composite types", value.offset);
  const bool is_literal = value.form == Form::untyped || value.form == Form::constant;  // which the binder has checked
  if (type == jsonpath && !is_literal && !rewriter.context.is_stored()) return called("pg_as", value, type, {"jsonpath"});
  if (is_text(type) || type == jsonpath || type == oid::xml || type == oid::aclitem) return with_affinity(value, "text", type);
  return called(fmt::format("pg_{}", type_of(type).name), value, type);
}

Value convert(const Rewriter& rewriter, Value value, uint32_t type) {
  const uint32_t from = value.type();
  if (from == type) return value;
  if (value.form == Form::null) return retyped(std::move(value), type);
  if (type == dynamic) {
    value = retyped(from == oid::numeric ? as_number(std::move(value)) : checked(std::move(value)), type);
    if (value.form == Form::untyped || value.form == Form::constant) value.form = Form::computed;
    return value.kind.collation.clear(), value;
  }
  if (from == dynamic || from == oid::unknown) return of_string(rewriter, value, type);
  const bool is_now = value.op == Op::call && (value.name == "now" || value.name == "pg_current_timestamp");
  if (is_now && type == oid::timestamp && !rewriter.context.is_stored() && !rewriter.context.view) {
    value.name = "pg_localtimestamp";  // which need not parse the moment again
    return retyped(std::move(value), type);
  }
  if (is_string(type)) return converted_to_string(rewriter, std::move(value), type);
  if (from == oid::character && type == oid::int4) return called("pg_char_number", value, type);
  if (from == oid::inet && type == oid::cidr) return called("pg_network", value, type);
  if (is_string(from)) {
    const bool lacks_zone = type == oid::date || type == oid::time || type == oid::timestamp;
    value = type == oid::xml ? with_spaces(std::move(value)) : without_spaces(std::move(value));
    return of_string(rewriter, lacks_zone ? called("pg_without_zone", value, oid::text) : value, type);
  }
  if (is_number(from) && is_number(type)) return converted_to_number(rewriter, std::move(value), type);
  if (is_array(from) && is_array(type)) return converted_to_array(rewriter, std::move(value), type);
  if (is_record(from) && is_record(type))
    return type == oid::record ? value : of_string(rewriter, checked(std::move(value)), type);
  if (from == regproc && is_integer(type) && value.op == Op::call && value.name == "pg_function_name")
    return retyped(value.operands[0], type);  // its name may be that of several
  if (from == regproc && is_integer(type)) return called("pg_function_number", value, type);
  if (from == oid::regconfig && is_integer(type)) return called("pg_config_number", value, type);
  if (is_integer(from) && type == regproc) return called("pg_function_name", convert(rewriter, value, oid::oid), type, {0});
  if (is_integer(from) && type == oid::regconfig) return of_string(rewriter, value, type);
  if (is_integer(from) && type == oid::boolean) return of_string(rewriter, checked(std::move(value)), type);
  if (is_bits(from) && is_integer(type)) return called("pg_bits_number", value, type, {8 * type_of(type).size});
  const auto is_whole = [](uint32_t one) { return is_integer(one) || is_object_number(one); };
  if ((from == oid::int2 || from == oid::int4) && is_object_number(type)) value = convert(rewriter, std::move(value), oid::oid);
  if ((is_whole(from) && is_whole(type)) || (from == oid::boolean && is_number(type))) {
    value = retyped(checked(std::move(value)), is_whole(type) ? type : oid::int4);
    return value.form = value.form == Form::constant ? Form::computed : value.form, convert(rewriter, std::move(value), type);
  }
  if (from == oid::jsonb && (is_number(type) || type == oid::boolean))
    return convert(rewriter,
                   of_string(rewriter, called("pg_json_scalar", value, oid::text, {type == oid::boolean}),
                             type == oid::boolean ? type : oid::numeric),
                   type);
  if ((is_bits(from) && is_bits(type)) || (from == oid::jsonb && type == oid::json && value.form == Form::constant))
    return retyped(std::move(value), type);
  if (type == oid::money && (is_integer(from) || from == oid::numeric))
    return value.form == Form::constant ? number_as(value, type) : of_string(rewriter, as_exact(checked(std::move(value))), type);
  if (from == oid::money && type == oid::numeric) return called("pg_numeric", value, type, {2});
  if (from == oid::hstore && is_json(type)) return called("hstore_to_json", value, type);
  if (from == oid::text_array && type == oid::hstore) return called("pg_hstore_of_array", value, type);
  if (from == oid::jsonb && type == oid::json) return called("pg_jsonb", value, type);
  if (from == oid::interval && type == oid::time) return called("pg_time_of_day", value, type);
  // PostgreSQL has none of the next six. Releases have taken them.
  if (from == oid::tid && is_number(type)) return convert(rewriter, retyped(std::move(value), oid::int8), type);
  if (from == oid::json && (is_number(type) || type == oid::boolean))
    return convert(rewriter, convert(rewriter, std::move(value), oid::jsonb), type);
  if (is_real(from) && type == oid::money) return convert(rewriter, convert(rewriter, std::move(value), oid::numeric), type);
  if (is_number(from) && (is_json(type) || type == oid::interval))
    return of_string(rewriter, converted_to_string(rewriter, std::move(value), oid::text), type);
  if ((is_plain(from) || is_json(from) || from == oid::uuid) && type == oid::bytea) return with_affinity(value, "BLOB", type);
  if (is_plain(from) && type == oid::boolean) return infix(as_number(std::move(value)), Operator::not_equal, 0);
  return of_string(rewriter, value, type);
}

Value cast(const Rewriter& rewriter, Value value, const Kind& type) {
  if (is_bits(type.type) && is_integer(value.type()))
    return called("pg_number_bits", checked(value), type.type, {std::max(type.modifier, 1)});
  value = within_name(rewriter, convert(rewriter, std::move(value), type.type));
  if (type.modifier < 0 || value.form == Form::null || type.modifier == value.kind.modifier) return value;
  if (is_array(type.type))
    return called("pg_array_cast", value, type.type, {type_of(type.type).element, type_of(type.type).element, type.modifier});
  if (type.type == oid::numeric) return within_precision(std::move(value), type.modifier);
  if (type.type == oid::bit) return called("rpad", value, type.type, {type.modifier, "0"});
  if (type.type == oid::varbit) return called("pg_left", value, type.type, {type.modifier});
  if (is_time(type.type)) value = in_precision_of_time(std::move(value), type.modifier);
  else value = without_spaces(called("substr", value, type.type, {1, type.modifier - 4}));
  value.kind.modifier = type.modifier;
  return value;
}

Value rewrite_conversion(const Rewriter& rewriter, const Value& bound, Value value) {
  DDB_ASSERT(bound.op == Op::conversion);
  switch (bound.coercion()) {
    case Coercion::cast: return cast(rewriter, std::move(value), bound.kind);
    case Coercion::assignment: return assigned_to_column(rewriter, std::move(value), bound.kind, bound.name);
    case Coercion::relabel: return retyped(checked(std::move(value)), bound.type());
    case Coercion::argument:
    case Coercion::implicit: break;
  }
  return convert(rewriter, std::move(value), bound.type());
}

}  // namespace ddb::pg::queries
