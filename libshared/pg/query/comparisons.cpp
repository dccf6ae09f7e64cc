#include "pg/query/comparisons.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/records.hpp"
#include "pg/query/refusal.hpp"
#include "pg/type/canonical_text.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

namespace {

/// A double has them all.
bool has_few_digits(const Value& constant) {
  return std::ranges::count_if(constant.said, sql::is_digit) <= 15 || !constant.said.contains('.');
}

bool is_decimal_constant(const Value& value) { return value.form == Form::constant && value.type() == oid::numeric; }

Value as_tuple(Value row) {
  const bool nullable = std::ranges::any_of(row.parts, [](const Value& part) { return part.kind.nullable; });
  return {.sql = fmt::format("({})", listed(row.parts)), .kind = {.type = oid::record, .nullable = nullable}};
}

}  // namespace

const sql::Column* Comparisons::column_of(const Value& value) const {
  const auto table = value.form == Form::column ? context_.schema.tables.find(value.kind.table) : context_.schema.tables.end();
  const auto place = static_cast<size_t>(value.kind.place) - 1;
  return table == context_.schema.tables.end() || place >= table->second.columns.size() ? nullptr : &table->second.columns[place];
}

bool Comparisons::is_indexed(const Value& value) const {
  const sql::Column* const column = column_of(value);
  if (column == nullptr) return false;
  const sql::Table& table = context_.schema.tables.at(value.kind.table);
  const auto has_it = [&](const std::vector<sql::KeyColumn>& key) {
    return std::ranges::count(key, column->id, &sql::KeyColumn::column) > 0;
  };
  return has_it(table.primary_key) || std::ranges::any_of(table.indexes, has_it, &sql::Index::columns);
}

bool Comparisons::has_index_without_case(const Value& value) const {
  const sql::Column* const column = value.type() == oid::citext ? column_of(value) : nullptr;
  if (column == nullptr) return false;
  const sql::Table& table = context_.schema.tables.at(value.kind.table);
  const auto has_it = [&](const std::vector<sql::KeyColumn>& key) {
    return std::ranges::any_of(
        key, [&](const auto& part) { return part.column == column->id && part.collation == sql::Collation::nocase; });
  };
  return column->collation == sql::Collation::nocase &&
         (has_it(table.primary_key) || std::ranges::any_of(table.indexes, has_it, &sql::Index::columns));
}

/// The first release stored arrays and addresses as they were written. Those in indexes have been converted (key_forms.hpp).
Value Comparisons::in_one_form(Value value) const {
  const uint32_t type = value.type();
  if (column_of(value) == nullptr || !has_canonical_text(type) || type == oid::interval || type == oid::jsonb) return value;
  if (type == oid::timestamptz_array) return conversions_.of_string(value, type);
  return is_indexed(value) || (value.kind.fields && has_several_texts(value.kind))
             ? value
             : called("pg_formed", value, type, fmt::format(", {}", type));
}

void Comparisons::compare_numbers(Value& left, Value& right, bool equality) const {
  // A table's column has the collation, and makes a text of a constant. NEW.a of a trigger does not.
  const auto has_digits_stored = [](const Value& value) {
    return value.form == Form::column && value.kind.exact && !value.sql.contains('.');
  };
  const auto is_taken_as_text = [&](const Value& value) {
    return has_digits_stored(value) || (value.form == Form::constant && !is_real(value.type()) && has_few_digits(value));
  };
  if (context_.is_stored() && has_digits_stored(left) && is_taken_as_text(right)) return;
  const auto as_float4 = [&](Value& value, const Value& other) {
    const sql::Column* const column = other.type() == oid::float4 ? column_of(value) : nullptr;
    if (column != nullptr && sql::equal_nocase(column->type, "real") && (equality || !is_indexed(value)))
      value = called("pg_formed", value, oid::float4, fmt::format(", {}", oid::float4));
  };
  as_float4(left, right), as_float4(right, left);
  // An index on abs(x) is found only by the same words.
  for (Value* const side : {&left, &right})
    side->unchecked = side->unchecked && !(side->level == Level::atom && side->sql.starts_with("abs("));
  // SQLite compares an integer with a double exactly, where PostgreSQL rounds it first.
  for (auto [whole, other] : {std::pair{&left, &right}, std::pair{&right, &left}})
    if (whole->type() == oid::int8 && is_real(other->type()) && whole->form != Form::column)
      *whole = conversions_.convert(std::move(*whole), oid::float8);
  // Numbers of SQLite's are good enough beside a double. Beside a column they let its index, or its ranges, do the work.
  const auto wants_number = [&](const Value& column, const Value& other) {
    if (column.form != Form::column || column.kind.exact) return false;
    return other.form == Form::constant ? has_few_digits(other) : other.form == Form::parameter || is_indexed(column);
  };
  const bool has_digits = left.kind.exact || right.kind.exact || is_decimal_constant(left) || is_decimal_constant(right);
  if (has_digits && !is_real(left.type()) && !is_real(right.type()) && !wants_number(left, right) && !wants_number(right, left)) {
    left = ordered(as_exact(std::move(left))), right = as_exact(std::move(right));
    return;
  }
  for (const auto& [column, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
    const bool is_computed = other->kind.exact && (other->form == Form::computed || other->form == Form::column);
    if (!is_computed || is_real(column->type()) || !wants_number(*column, *other)) continue;
    const int scale = column->type() == oid::numeric ? std::max(column->kind.modifier - 4, 0) & 0x7ff : 0;
    if (column->type() == oid::numeric && column->kind.modifier < 4) continue;
    *other = called("pg_number_beside", *other, oid::numeric, fmt::format(", {}", scale));
    other->kind.exact = false;
  }
  // The affinity of a table's column makes a number of a parameter.
  const auto converts = [&](const Value& value) {
    return column_of(value) != nullptr && !value.kind.exact && !value.kind.is_copy;
  };
  const bool left_stored = converts(left), right_stored = converts(right);
  if (left.form != Form::parameter || !right_stored) left = as_number(std::move(left));
  if (right.form != Form::parameter || !left_stored) right = as_number(std::move(right));
}

/// TY3. False: PostgreSQL has a comparison for them, or SQLite's would be false whatever the values are.
bool Comparisons::compare_as_sqlite(Value& left, Value& right, bool equality) {
  const auto is_month = [&](const Value& moment, const Value& literal) {  // at >= '2024-01'
    return !equality && is_time(moment.type()) && literal.form == Form::untyped && literal.said.size() == 7 &&
           literal.said[4] == '-';
  };
  const auto is_text_for = [](const Value& text, const Value& other) {
    const bool converts = text.form != Form::computed || other.form == Form::column;  // by the affinity of a column
    if (is_json(text.type())) return converts && is_number(other.type());
    return is_string(text.type()) && (converts || (!is_number(other.type()) && other.type() != oid::boolean));
  };
  const auto has_same_texts = [&](const Value& one, const Value& other) {  // tags <> '', and arrays of other elements
    if (other.form != Form::untyped)
      return other.type() == oid::text_array && is_array(one.type()) && !is_implicit(one.type(), other.type());
    return other.said.empty() && (is_json(one.type()) || is_array(one.type()) || one.type() == oid::interval);
  };
  const auto is_no_number_for = [](const Value& one, const Value& other) {
    return (one.type() == oid::boolean || one.type() == oid::bytea) && is_number(other.type());
  };
  const auto fits = [&](const Value& one, const Value& other) {
    return one.type() == dynamic || is_month(one, other) || (equality && has_same_texts(one, other)) ||
           (!shared_type(one.type(), other.type()) && (is_text_for(one, other) || is_no_number_for(one, other)));
  };
  if (!fits(left, right) && !fits(right, left)) return false;
  left = conversions_.convert(std::move(left), dynamic), right = conversions_.convert(std::move(right), dynamic);
  return true;
}

void Comparisons::compare(Value& left, Value& right, bool equality) {
  if (left.form == Form::row && right.form == Form::row) {
    if (left.parts.size() != right.parts.size()) stop("42601", "unequal number of entries in row expressions", left.offset);
    for (size_t i = 0; i < left.parts.size(); ++i) {
      if (left.parts[i].is_row()) left.parts[i] = checked(std::move(left.parts[i]));
      compare(left.parts[i], right.parts[i], equality);
    }
    left = as_tuple(std::move(left)), right = as_tuple(std::move(right));
    return;
  }
  if (is_geometric(left.type()) || is_geometric(right.type()))  // PostgreSQL compares some, by area or length
    stop("42883", "operator does not exist: geometric values cannot be compared; use ~= or area()", left.offset);
  if (context_.is_loose() && (equality || (!is_enumeration(left.type()) && !is_enumeration(right.type())))) {
    left = conversions_.as_literal_of(checked(std::move(left)), right.type()),
    right = conversions_.as_literal_of(checked(std::move(right)), left.type());
    return;
  }
  // PostgreSQL compares no money, bit or tid with a number. Releases have.
  for (const auto& [one, other] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
    if (one->type() == oid::money && is_number(other->type())) *one = conversions_.convert(std::move(*one), oid::numeric);
    if (one->type() == oid::tid && is_number(other->type())) *one = conversions_.convert(std::move(*one), oid::int8);
    if (is_one_bit(one->kind) && (is_integer(other->type()) || other->type() == oid::boolean))
      *one = conversions_.convert(std::move(*one), oid::int4);
  }
  if (compare_as_sqlite(left, right, equality)) return;
  if (left.type() == oid::unknown)
    left = conversions_.convert(std::move(left), right.type() == oid::unknown ? oid::text : right.type());
  if (right.type() == oid::unknown) right = conversions_.convert(std::move(right), left.type());
  if (is_number(left.type()) && is_number(right.type())) return compare_numbers(left, right, equality);
  const bool two_jsons = left.type() != right.type() && is_json(left.type()) && is_json(right.type());
  const auto type = two_jsons ? oid::jsonb : shared_type(left.type(), right.type());
  const bool has_order =
      type && (!is_record(*type) || record_fields(context_.schema, left.kind)) && *type != oid::tsvector && *type != oid::tsquery;
  if (!type || (!equality && !has_order))
    stop("42883",
         fmt::format("operator does not exist: {} {} {}", words_of(left.type()), equality ? "=" : "<", words_of(right.type())),
         left.offset);
  const std::string collation = left.kind.collation.empty() ? right.kind.collation : left.kind.collation;
  // Spaces at the end count for neither, unless one is a text.
  const bool padded =
      (left.type() == oid::bpchar || right.type() == oid::bpchar) && left.type() != oid::text && right.type() != oid::text;
  for (Value* const side : {&left, &right}) {
    if (side->type() == oid::citext && *type != oid::citext) *side = conversions_.convert(std::move(*side), oid::text);
    if (padded && side->type() == oid::varchar) side->kind = {.type = oid::bpchar, .nullable = side->kind.nullable};
    *side = is_string(side->type()) ? without_spaces(std::move(*side))
                                    : conversions_.convert(in_one_form(checked(std::move(*side))), *type);
    if (side->type() == oid::bpchar) side->kind.type = oid::text;
  }
  left.kind.collation = collation, left.kind.fields = record_fields(context_.schema, left.kind);
  if (*type == oid::jsonb) right = ordered(std::move(right));
  const bool by_order = !order_of(left.kind).empty() && (!equality || has_several_texts(left.kind));
  if (by_order) left = ordered(std::move(left));
  else if (without_collation(left).level == Level::collation || without_collation(right).level == Level::collation)
    left = collated(std::move(left), "BINARY");
}

Kind Comparisons::common(std::span<const Value> values, bool strictly) const {
  Kind out{.nullable = false};
  const Value* first = nullptr;
  bool alike = true;
  for (const Value& value : values) {
    auto type = shared_type(out.type, value.type());
    const bool mixes = is_string(out.type) || is_string(value.type()) || is_number(out.type) || is_number(value.type()) ||
                       (is_plain(out.type) && is_plain(value.type()));
    if (!type && is_json(out.type) && is_json(value.type())) type = oid::jsonb;
    if (!type && is_array(out.type) && is_array(value.type()) && (out.type == oid::text_array || value.type() == oid::text_array))
      type = oid::text_array;
    if (!type && mixes) type = dynamic;  // TY3
    if (!type)
      stop("42804", fmt::format("types {} and {} cannot be matched", words_of(out.type), words_of(value.type())), value.offset);
    out.type = *type;
    out.nullable = out.nullable || value.kind.nullable;
    if (out.collation.empty()) out.collation = value.kind.collation;
    if (!out.fields) out.fields = value.kind.fields;
    if (value.form == Form::null) continue;
    if (first == nullptr) first = &value;
    alike = alike && value.type() == first->type() && value.kind.modifier == first->kind.modifier;
    out.exact = out.exact || value.kind.exact || is_decimal_constant(value) || value.type() == oid::unknown;
  }
  const auto is_misfit = [&](const Value& value) {  // ifnull(n, 'none')
    try {
      return value.form == Form::untyped && (conversions_.literal(value, out.type), false);
    } catch (const Refusal&) {
      return true;
    }
  };
  const bool has_values = is_number(out.type) || is_time(out.type) || out.type == oid::boolean;
  const bool is_lenient = out.type == oid::numeric || out.type == oid::interval || is_json(out.type) || is_array(out.type) ||
                          is_enumeration(out.type);
  const bool may_misfit = is_lenient || (!strictly && (has_values || out.type == oid::uuid || out.type == oid::inet));
  if (may_misfit && std::ranges::any_of(values, is_misfit)) out.type = has_values ? dynamic : oid::text;
  if (out.type == oid::unknown) out.type = oid::text;
  if (alike && first != nullptr && first->type() == out.type) out.modifier = first->kind.modifier;
  out.exact = out.type == oid::numeric && (out.exact || !alike);
  return out;
}

Value Comparisons::conform(Value value, const Kind& common) {
  value = conversions_.convert(std::move(value), common.type);
  if (common.exact) value = as_exact(std::move(value));
  if (common.modifier < 0 && value.form != Form::null) value = with_spaces(std::move(value));
  value = checked(std::move(value));
  value.kind.modifier = common.modifier, value.kind.collation = common.collation;
  return value;
}

Kind Comparisons::unify(std::span<Value> values, bool strictly) {
  if (context_.is_loose()) {
    const auto typed = std::ranges::find_if(values, [](const Value& value) { return value.type() != oid::unknown; });
    const uint32_t type = typed == values.end() ? oid::text : typed->type();
    for (Value& value : values) value = conversions_.as_literal_of(checked(std::move(value)), type);
    return {.type = type};
  }
  Kind kind = common(values, strictly);
  for (Value& value : values) value = conform(std::move(value), kind);
  return kind;
}

}  // namespace ddb::pg::queries
