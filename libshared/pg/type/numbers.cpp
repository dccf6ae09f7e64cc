#include "pg/type/numbers.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/text.hpp"
#include "pg/type/array.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/range.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/written_time.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

std::unexpected<SqlError> too_large(uint32_t type) { return refuse("22003", std::string{type_of(type).words} + " out of range"); }

SqlResult<int64_t> within(int64_t value, uint32_t type) {
  return fits_type(value, type) ? SqlResult<int64_t>{value} : too_large(type);
}

/// Characters, spaces at the end aside where they are too many.
SqlResult<codec::Value> text_of_length(std::string text, DeclaredType type) {
  if (type.oid == oid::bpchar) text.erase(text.find_last_not_of(' ') + 1);  // they are shown, and count nowhere else
  if (type.modifier < 4) return text;
  std::string_view beyond = text;
  const size_t end = take_characters(beyond, type.modifier - 4).size();
  if (beyond.find_first_not_of(' ') != text.npos)
    return refuse("22001", "value too long for type " + type_words(type.oid, type.modifier));
  text.erase(end);
  return text;
}

SqlResult<std::string> fitted_element(const std::string& text, const DeclaredType& type) {
  const auto value = take_fitted(text, type, Format::text);
  if (!value) return std::unexpected(value.error());
  std::string out = text_of_value(type.oid, codec::to_view(*value));
  return type.oid == oid::bpchar ? out.append(static_cast<size_t>(type.modifier - 4 - characters_in(out)), ' ') : out;
}

}  // namespace

SqlResult<Decimal> in_precision(const Decimal& number, int precision, int scale) {
  scale = signed_scale(scale);
  Decimal out = number.rounded(scale);
  if (precision > 0 && out.whole_digits() > precision - scale && !out.is_zero()) {
    return refuse("22003", "numeric field overflow",
                  fmt::format("a field with precision {}, scale {} must round to an absolute value less than 10^{}", precision,
                              scale, precision - scale));
  }
  return out;
}

std::optional<double> infinity_named(std::string_view text) {
  if (text.empty() || sql::is_digit(text.back())) return std::nullopt;
  text = trimmed(text);
  const bool minus = text.starts_with('-');
  take_one_of(text, "+-");
  if (!sql::equal_nocase(text, "inf") && !sql::equal_nocase(text, "infinity")) return std::nullopt;
  return minus ? -HUGE_VAL : HUGE_VAL;
}

codec::Value nearest_number(std::string_view text) {
  const size_t point = text.find('.');
  const bool whole = point == text.npos || text.find_first_not_of('0', point + 1) == text.npos;
  if (const auto integer = whole ? number_in<int64_t>(text.substr(0, point)) : std::nullopt) return *integer;
  double real = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), real);
  if (read.ec != std::errc{} || std::isnan(real)) return std::string{text};
  return real;
}

SqlResult<codec::Value> stored_number(const Decimal& number, int precision, int scale) {
  auto fits = precision > 0 ? in_precision(number, precision, scale) : SqlResult<Decimal>{number};
  if (!fits) return std::unexpected(fits.error());
  codec::Value value = nearest_number(fits->text());
  const auto* real = std::get_if<double>(&value);
  const auto back = real == nullptr ? std::nullopt : Decimal::of(*real);
  if (real == nullptr || (back && *back == *fits)) return value;
  return refuse("0A000", "numeric " + fits->text() + " has more digits than are stored exactly: 15, or 18 of a whole number",
                "store it as text, or round it");
}

SqlResult<int64_t> integer_value(const codec::ValueView& value, uint32_t type) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return within(*integer, type);
  if (const auto* real = std::get_if<double>(&value)) {
    const double rounded = std::nearbyint(*real);
    if (!(rounded >= -0x1p63 && rounded < 0x1p63)) return too_large(type);
    return within(static_cast<int64_t>(rounded), type);
  }
  const auto* text = std::get_if<std::string_view>(&value);
  auto read = text == nullptr ? refuse("42846", "cannot cast type bytea to " + std::string{type_of(type).words})
                              : take_value(*text, type, Format::text);
  if (!read) return std::unexpected(read.error());
  return std::get<int64_t>(*read);
}

std::string name_of_text(std::string_view text) {
  size_t size = 63;
  while (size > 0 && size < text.size() && !begins_character(text[size])) --size;
  return std::string{text.substr(0, size)};
}

int8_t char_number(std::string_view text) {
  const auto escaped = text.size() == 4 && text.starts_with('\\') ? number_in<uint16_t>(text.substr(1), 8) : std::nullopt;
  return static_cast<int8_t>(escaped.value_or(text.empty() ? 0 : static_cast<uint8_t>(text.front())));
}

std::string char_text(int8_t number) {
  return number < 0 ? fmt::format("\\{:03o}", static_cast<uint8_t>(number))
                    : std::string(number == 0 ? 0 : 1, static_cast<char>(number));
}

SqlResult<codec::Value> stored_real(codec::Value value) {
  const auto* const real = std::get_if<double>(&value);
  if (real == nullptr || *real != 0 || !std::signbit(*real)) return value;
  return refuse(SqlState::feature_not_supported, "storing -0 in a column is not supported: add 0 to it, or turn ddb.strict off");
}

SqlResult<codec::Value> fitted(codec::Value value, DeclaredType type) {
  if (auto* const text = std::get_if<std::string>(&value)) {
    if (type.drops_zeros) return without_zeros(*text, type.oid);
    if (type.oid == oid::varchar || type.oid == oid::bpchar) return text_of_length(std::move(*text), type);
    if (is_time(type.oid) && type.modifier >= 0) return in_places(std::move(*text), type.modifier);
    if (is_bits(type.oid)) return fitted_bits(std::move(*text), type.oid, type.modifier);
    const uint32_t element =
        type.modifier >= 0 && without_bounds(*text).starts_with('{') ? type_of(type.oid).element : oid::unknown;
    if (element != oid::unknown)
      return with_each_leaf(
          *text, [&](const auto& one) { return fitted_element(one, {element, type.modifier, element == oid::numeric}); });
  }
  if (type.oid != oid::numeric) return value;
  std::optional<Decimal> number;
  if (const auto* integer = std::get_if<int64_t>(&value)) number = Decimal{*integer};
  if (const auto* real = std::get_if<double>(&value)) number = Decimal::of(*real);
  if (const auto* text = std::get_if<std::string>(&value)) number = Decimal::of(*text);
  if (const auto* real = std::get_if<double>(&value); real != nullptr && std::isinf(*real)) {
    if (type.modifier >= 4)
      return refuse("22003", "numeric field overflow", "a field with a precision cannot hold an infinite value");
    if (type.exact) return std::string{infinity_text(*real)};
  }
  if (!number) return value;  // NaN
  const int32_t digits = type.modifier - 4;
  if (type.exact && digits < 0) return number->text();
  if (type.exact) {
    const auto fits = in_precision(*number, digits >> 16, digits & 0x7ff);
    return fits ? SqlResult<codec::Value>{fits->text()} : std::unexpected(fits.error());
  }
  return stored_number(*number, digits < 0 ? 0 : digits >> 16, digits < 0 ? 0 : digits & 0x7ff);
}

SqlResult<codec::Value> take_fitted(BytesView bytes, const DeclaredType& type, Format format, const Zone& zone) {
  auto value = type.exact                                            ? take_digits(bytes, format)
               : type.oid == oid::interval && format == Format::text ? take_interval(bytes, type.modifier, zone.styles())
                                                                     : take_value(bytes, type.oid, format, zone);
  return value ? fitted(*std::move(value), type) : value;
}

}  // namespace ddb::pg
