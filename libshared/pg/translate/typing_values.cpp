// What a part of an expression has to be for its surroundings, and for what it is compared with.
#include <algorithm>
#include <charconv>
#include <utility>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/array.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/forms.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

std::string_view integer_check(uint32_t type) {
  return type == oid::int2 ? "pg_int2" : type == oid::int4 ? "pg_int4" : "pg_int8";
}

}  // namespace

void Typing::settle(Part& part) {
  if (part.form == Form::row) return as_record(part);
  if (part.kind.exact) {  // TY3
    call(part, "pg_number");
    part.kind.exact = false;
  } else if (is_integer(part.kind.type) && (part.level == sums || part.level == products) && part.form == Form::other) {
    call(part, std::string{integer_check(part.kind.type)});
  }
  part.level = atom;
}

/// A literal would be a double, and a column does not show the zeros at its end.
void Typing::operand(Part& part) {
  const int scale = part.kind.type == oid::numeric && part.kind.modifier >= 4 ? (part.kind.modifier - 4) & 0x7ff : -1;
  if (part.kind.exact || part.form == Form::null) return;
  if (part.form == Form::number && part.kind.type == oid::numeric) {
    std::string digits;
    for (size_t i = part.first; i < part.last; ++i) digits += t_.at(i);
    const auto number = Decimal::of(digits);
    expect(number.has_value());
    if (number) change(part.first, part.last, "'" + number->text() + "'");
    part.form = Form::other;
  } else if (scale >= 0) {
    wrap(part, "pg_numeric(", ", " + std::to_string(scale) + ")");
  } else if (part.level != atom && is_integer(part.kind.type)) {
    settle(part);
  }
}

void Typing::exactly(Part& part) {
  if (part.kind.exact || part.form == Form::null) return;
  note_digits(part);
  const bool written = (part.form == Form::number && part.kind.type == oid::numeric) ||
                       (part.kind.type == oid::numeric && part.kind.modifier >= 4);
  operand(part);
  if (!written) call(part, "pg_numeric");
  part.kind.type = oid::numeric;
  part.kind.exact = true;
  part.level = atom;
}

void Typing::as_text(Part& part, bool word_of_truth) {
  if (part.form == Form::row) return as_record(part);
  const uint32_t type = part.kind.type;
  const bool computed = part.level == sums || part.level == products;
  if (part.shown != nullptr) call(part, std::exchange(part.shown, nullptr));  // a relation's name, not its number
  else if (type == oid::boolean && part.form != Form::null) call(part, word_of_truth ? "pg_truth" : "pg_letter");
  else if (is_real(type)) call(part, type == oid::float4 ? "pg_text4" : "pg_text8");
  else if (type == oid::numeric) part.kind.exact ? call(part, "pg_numeric") : exactly(part);  // a column's order ends there
  else if (type == oid::timestamptz) call(part, "pg_local");
  else if (type == oid::timestamptz_array || type == oid::tstzrange) wrap(part, "pg_local(", ", " + std::to_string(type) + ")");
  else if (type == oid::bytea) wrap(part, "('\\x' || encode(", ", 'hex'))");
  else if (computed && is_integer(type)) settle(part);
  else if (computed) wrap(part, "(", ")");
  part.level = atom;
}

/// A text that stands for a value of the type, in the form that values have.
void Typing::as_stored(const Part& part, uint32_t type) {
  const bool varies = type == oid::uuid || type == oid::date || type == oid::time || is_search(type) || has_forms(type);
  const auto value = varies && part.form == Form::text
                         ? take_value(pg::literal(t_.text_, t_.tokens_[part.first]), type, Format::text)
                         : SqlResult<codec::Value>{};
  if (const auto* const text = value ? std::get_if<std::string>(&*value) : nullptr)
    change(part.first, part.last, sql::quote_text(*text));
}

/// Of a parameter; zero: it is none.
size_t Typing::number_of(const Part& part) const {
  size_t number = 0;
  size_t at = part.first;
  while (t_.symbol(at, "(")) ++at;
  if (part.form != Form::parameter || t_.tokens_[at].form != pg::Form::numbered) return number;
  const std::string_view text = t_.at(at).substr(1);
  (void)std::from_chars(text.begin(), text.end(), number);
  return number;
}

void Typing::note(const Part& part, uint32_t type) {
  if (const size_t number = number_of(part); number != 0 && type != oid::unknown) parameters_.try_emplace(number, type);
}

/// It is true or not: a parameter is a boolean there, and so is 'f'.
void Typing::decides(Part& part) {
  note(part, oid::boolean);
  part.form == Form::text ? call(part, "pg_bool") : settle(part);
}

void Typing::note_digits(const Part& part) {
  if (const size_t number = number_of(part); number != 0) exact_parameters_.insert(number);
}

/// Of those that make one value: all are numeric as text, or none.
void Typing::alike(std::vector<Part>& parts) {
  const bool exact = std::ranges::any_of(parts, [](const Part& part) { return part.kind.exact; });
  for (Part& part : parts) exact ? exactly(part) : settle(part);
}

/// Of what one of these makes.
void Typing::take_length(Part& out, const std::vector<Part>& parts) {
  out.kind.modifier = common_length(parts);
  if (out.kind.modifier >= 0) return;
  for (const Part& part : parts) {
    out.padded.insert(out.padded.end(), part.padded.begin(), part.padded.end());
    if (part.kind.type == oid::bpchar && part.kind.modifier > 4)
      out.padded.push_back({part.first, part.last, part.kind.modifier - 4});
  }
}

/// Of char(n), where all that have a type have the same; -1: it varies.
int32_t Typing::common_length(const std::vector<Part>& parts) {
  int32_t length = -1;
  for (const Part& part : parts) {
    if (part.form == Form::null) continue;
    if (part.form == Form::text) return -1;
    if (length >= 0 && part.kind.modifier != length) return -1;
    length = part.kind.modifier;
  }
  return length;
}

/// The spaces at the end of a char(n), which is stored without them.
void Typing::with_spaces(Part& part) {
  for (const auto& [first, last, length] : std::exchange(part.padded, {}))
    wrap({.first = first, .last = last}, "rpad(", ", " + std::to_string(length) + ")");
  if (part.kind.type == oid::bpchar && part.kind.modifier > 4)
    wrap(part, "rpad(", ", " + std::to_string(part.kind.modifier - 4) + ")");
}

/// A literal or a parameter beside what has a type, where no column of a table tells it.
void Typing::adopt(Part& part, const Part& other) {
  const uint32_t type = other.kind.type;
  note(part, type);
  check_literal(part, type);
  if (part.form != Form::text || type == oid::unknown || is_text(type)) return;
  if (is_enumeration(type)) return label(part, type);
  if (is_time(type)) return call(part, "pg_" + std::string{type_of(type).name});
  const auto value = take_value(pg::literal(t_.text_, t_.tokens_[part.first]), type, Format::text);
  if (!value) return;
  if (const auto* const bytes = std::get_if<codec::Blob>(&*value))
    return change(part.first, part.last, "x'" + to_hex(bytes->bytes) + "'");
  Bytes text;
  put_text(text, type, codec::to_view(*value), Zone{});
  const bool number = !std::holds_alternative<std::string>(*value);
  change(part.first, part.last, type == oid::boolean ? (text == "t" ? "TRUE" : "FALSE") : number ? text : sql::quote_text(text));
}

void Typing::as_moment(Part& part, uint32_t type) {
  const std::string function = time_cast(part.kind.type, type);
  if (function.empty()) return;
  call(part, function);
  part.kind.type = type;
  part.renamed = true;
}

void Typing::as_moments(Part& part, uint32_t type) {
  const uint32_t element = type_of(type).element;
  if (element != oid::timestamp && element != oid::timestamptz) return;
  // A column may hold texts of the first release, each in the zone that it was written in.
  const bool stored = part.form == Form::column && part.kind.type == oid::timestamptz_array;
  if (part.form != Form::text && !stored && time_cast(type_of(part.kind.type).element, element).empty()) return;
  wrap(part, "pg__" + std::string{type_of(element).name} + "(", ", " + std::to_string(type) + ")");
  part.kind.type = type;
  part.form = Form::other;
}

const sql::Column* Typing::column_of(const Kind& kind) const {
  const auto table = schema_.tables.find(kind.table);
  const size_t place = static_cast<size_t>(std::max<int16_t>(kind.place, 0));
  return table == schema_.tables.end() || place == 0 || place > table->second.columns.size() ? nullptr
                                                                                             : &table->second.columns[place - 1];
}

bool Typing::is_indexed(const Kind& column) const {
  const sql::Column* const stored = column_of(column);
  if (stored == nullptr) return false;
  const auto table = schema_.tables.find(column.table);
  const uint32_t id = stored->id;
  const auto has = [&](const std::vector<sql::KeyColumn>& parts) {
    return std::ranges::count(parts, id, &sql::KeyColumn::column) > 0;
  };
  return has(table->second.primary_key) ||
         std::ranges::any_of(table->second.indexes, [&](const sql::Index& one) { return has(one.columns); });
}

/// In an index all have the same form (backend_forms.cpp), but for reals, which are equal there by what four bytes hold of them.
void Typing::formed(Part& part, const Part& other, bool equal) {
  const sql::Column* const stored = part.form == Form::column ? column_of(part.kind) : nullptr;
  const bool real = stored != nullptr && other.kind.type == oid::float4 &&
                    sql::equal_nocase(stored->type, "real");  // of SQLite, or of the first release
  const uint32_t type = real ? uint32_t{oid::float4} : part.kind.type;
  if (stored == nullptr || (!real && !has_forms(type)) || type == oid::interval || type == oid::timestamptz_array) return;
  if (is_indexed(part.kind) && type != oid::jsonb && !(real && equal)) return;
  part.renamed = true;
  wrap(part, "pg_formed(", ", " + std::to_string(type) + ")");
}

/// (at, id) < ('2024-01-01', 5): each is of the type of the one that it stands against.
void Typing::compare_rows(Part& left, Part& right) {
  for (size_t i = 0; i < left.row.size() && i < right.row.size(); ++i) {
    adopt(left.row[i], right.row[i]);
    adopt(right.row[i], left.row[i]);
  }
}

void Typing::compare(Part& left, Part& right, bool equal) {
  if (!left.row.empty() || !right.row.empty()) return compare_rows(left, right);
  const auto one = [&](Part& part, const Part& other) {
    const bool stored = other.form == Form::column && !other.kind.derived;
    if (part.kind.type == regproc && is_integer(other.kind.type)) return call(part, "pg_function_number");
    note(part, other.kind.type);
    check_literal(part, other.kind.type);
    formed(part, other, equal);
    if (is_composite(other.kind.type)) return compose(part, other.kind.type);
    if (is_enumeration(other.kind.type) && (part.form == Form::text || part.form == Form::parameter))
      return label(part, other.kind.type);
    if (part.form == Form::text && other.kind.type == oid::bpchar) {  // the spaces at the end do not count
      std::string text = sql::unquote(t_.at(part.first));
      if (text.ends_with(' ')) text.erase(text.find_last_not_of(' ') + 1), change(part.first, part.last, sql::quote_text(text));
    }
    if (part.form == Form::text && !stored &&
        (is_integer(other.kind.type) || other.kind.type == oid::numeric || is_real(other.kind.type))) {
      const std::string text = sql::unquote(t_.at(part.first));
      if (Decimal::of(text)) change(part.first, part.last, text);  // count(*) = '5'
    }
    if (part.form == Form::text && other.kind.type == oid::boolean && !stored) {
      const auto value = take_value(sql::unquote(t_.at(part.first)), oid::boolean, Format::text);
      if (value) change(part.first, part.last, std::get<int64_t>(*value) != 0 ? "true" : "false");
    }
    const uint32_t type = other.kind.type;
    if (type == oid::timestamptz_array || part.kind.type == oid::timestamptz_array)
      return as_moments(part, oid::timestamptz_array);
    if (part.form == Form::text && is_range(type) && !stored) return as_range(part, type);
    if (part.form == Form::text && type_of(type).element != oid::unknown) return as_stored(part, type);
    const bool address = type == oid::inet || type == oid::cidr || type == oid::macaddr;
    if (part.form == Form::text && (address || is_search(type) || (!stored && type == oid::uuid))) as_stored(part, type);
    const bool moment = type == oid::date || type == oid::timestamp || type == oid::timestamptz || type == oid::time;
    if (part.form == Form::text && !stored && moment) call(part, "pg_" + std::string{type_of(type).name});
    as_moment(part, other.kind.type);
  };
  if (left.kind.type == oid::interval || right.kind.type == oid::interval)
    wrap(left, "", " COLLATE pg_interval");  // 26 hours are a day and 2
  // All digits count, unless an index may have what is compared: one of a column that is stored as text sorts by this order.
  const auto indexed = [](const Part& part) { return part.form == Form::column && !part.kind.exact; };
  const bool exact = (left.kind.exact || right.kind.exact) && !indexed(left) && !indexed(right) && !is_real(left.kind.type) &&
                     !is_real(right.kind.type);
  if (exact) {
    note(left, oid::numeric), note(right, oid::numeric);
    exactly(left), exactly(right);
    wrap(left, "", " COLLATE decimal");
    return;
  }
  settle(left);
  settle(right);
  one(left, right);
  one(right, left);
}

}  // namespace ddb::pg
