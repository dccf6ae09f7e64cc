#include "batch/cell.hpp"

#include <algorithm>

#include "batch/calendar.hpp"
#include "batch/small_decimal.hpp"
#include "batch/wide_decimal.hpp"
#include "codec/decimal_order.hpp"

namespace ddb::batch {

namespace {

/// Accepts only what SmallDecimal::text() returns: not "007", "1.", ".5" or "-0".
std::optional<Cell> parse_decimal(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  const std::string_view digits = text.substr(is_negative ? 1 : 0);
  if (digits.empty() || digits.front() == '.' || digits.back() == '.') return std::nullopt;
  if (digits.front() == '0' && digits.size() > 1 && digits[1] != '.') return std::nullopt;
  const auto number = WideDecimal::parse(text);
  return number && (!is_negative || number->units != 0) ? number->narrowed() : std::nullopt;
}

template <class T>
int three_way(T a, T b) {
  return (a > b) - (a < b);
}

/// Exact, also where the integer has no double.
int compare_with_real(int64_t integer, double real) {
  if (const int order = three_way(static_cast<double>(integer), real); order != 0) return order;
  return real >= 0x1p63 ? -1 : three_way(integer, static_cast<int64_t>(real));
}

int compare_texts(std::string_view a, std::string_view b, codec::Collation collation) {
  if (collation == codec::Collation::decimal) return codec::compare_decimals(a, b);
  if (collation == codec::Collation::rtrim)
    return a.substr(0, a.find_last_not_of(' ') + 1).compare(b.substr(0, b.find_last_not_of(' ') + 1));
  if (collation != codec::Collation::nocase) return a.compare(b);
  for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    if (const int order = three_way<uint8_t>(ascii_lower(a[i]), ascii_lower(b[i])); order != 0) return order;
    if (a[i] == 0) break;  // as SQLite does
  }
  return three_way(a.size(), b.size());
}

int storage_rank(Type type) { return type == Type::null ? 0 : is_number(type) ? 1 : is_text(type) ? 2 : 3; }

}  // namespace

Cell Cell::of(const codec::ValueView& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return of_integer(*integer);
  if (const auto* string = std::get_if<std::string_view>(&value)) return of_text(*string);
  if (const auto* fraction = std::get_if<double>(&value)) return of_real(*fraction);
  if (const auto* blob = std::get_if<codec::BlobView>(&value)) return {Type::blob, 0, 0, blob->bytes};
  return {};
}

std::string_view Cell::text(TextBuffer& buffer) const {
  if (type == Type::decimal) return SmallDecimal{number, scale}.text(buffer);
  return is_moment(type) ? print_moment(*this, buffer) : bytes;
}

codec::ValueView Cell::view(TextBuffer& buffer) const {
  switch (type) {
    case Type::null: return {};
    case Type::integer: return number;
    case Type::real: return real();
    case Type::blob: return codec::BlobView{bytes};
    default: return text(buffer);
  }
}

Cell Cell::parsed() const {
  if (type != Type::text || bytes.empty() || bytes.size() > sizeof(TextBuffer) || bytes.front() > '9') return *this;
  if (const auto moment = parse_moment(bytes)) return *moment;
  return parse_decimal(bytes).value_or(*this);
}

std::optional<Cell> Cell::to_decimal() const {
  const auto wide = WideDecimal::of(*this);
  return wide ? wide->narrowed() : std::nullopt;
}

bool is_ascii(std::string_view text) {
  uint8_t bits = 0;
  for (const char c : text) bits |= static_cast<uint8_t>(c | (c - 1));
  return bits < 0x80;
}

int compare(const Cell& a, const Cell& b, codec::Collation collation) {
  if (a.type == b.type) {
    if (a.type == Type::integer || is_moment(a.type)) return three_way(a.number, b.number);
    if (a.type == Type::real) return three_way(a.real(), b.real());
    if (a.type == Type::decimal && collation == codec::Collation::decimal)
      return three_way(WideDecimal::Units{a.number} * powers_of_ten[b.scale],
                       WideDecimal::Units{b.number} * powers_of_ten[a.scale]);
  } else if (const int order = three_way(storage_rank(a.type), storage_rank(b.type)); order != 0) {
    return order;
  } else if (is_number(a.type)) {
    return a.type == Type::integer ? compare_with_real(a.number, b.real()) : -compare_with_real(b.number, a.real());
  }
  TextBuffer left, right;
  return three_way(compare_texts(a.text(left), b.text(right), is_text(a.type) ? collation : codec::Collation::binary), 0);
}

}  // namespace ddb::batch
