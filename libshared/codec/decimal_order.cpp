#include "codec/decimal_order.hpp"

#include <algorithm>
#include <charconv>
#include <compare>
#include <cstdint>
#include <optional>

namespace ddb::codec {

namespace {

constexpr int exponent_max = 0x3fff;

/// In this order. On disk: never change.
enum class Kind : uint8_t {
  minus_infinity = 0x10,
  below_zero = 0x20,
  zero = 0x30,
  above_zero = 0x40,
  infinity = 0x50,
  nan = 0x58,
  other = 0x60,
};

/// The digits of a number that say something, and the point where it stands among them.
class Digits {
 public:
  explicit Digits(std::string_view text = {}) : text_{text} {}
  /// The next one; -1: there are no more.
  int next() {
    if (text_.starts_with('.')) text_.remove_prefix(1);
    if (text_.empty()) return -1;
    const int digit = text_.front() - '0';
    text_.remove_prefix(1);
    return digit;
  }

 private:
  std::string_view text_;
};

struct Number {
  Kind kind = Kind::other;
  int exponent = 0;  // digits before the point, from the first that is not zero; below zero: zeros behind it
  std::string_view digits = {};
};

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }

Number without_digits(std::string_view text) {
  if (text == "NaN") return {Kind::nan};
  if (text == "Infinity") return {Kind::infinity};
  if (text == "-Infinity") return {Kind::minus_infinity};
  return {};
}

/// "e-3" behind the digits, where too much is as much as can be; nullopt: it is none.
std::optional<int64_t> exponent_of(std::string_view text) {
  if (text.empty()) return 0;
  const bool minus = text.substr(1).starts_with('-');
  const std::string_view digits = text.substr(minus || text.substr(1).starts_with('+') ? 2 : 1);
  if ((text.front() != 'e' && text.front() != 'E') || digits.empty() || !std::ranges::all_of(digits, is_digit))
    return std::nullopt;
  int64_t out = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), out).ec != std::errc{}) out = INT32_MAX;
  out = std::min<int64_t>(out, INT32_MAX);
  return minus ? -out : out;
}

/// As SQLite finds numbers in texts: spaces may stand around them.
std::string_view without_spaces(std::string_view text) {
  constexpr std::string_view spaces = " \t\n\v\f\r";
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  return text.substr(0, text.find_last_not_of(spaces) + 1);
}

Number number_of(std::string_view written) {
  const std::string_view text = without_spaces(written);
  const bool minus = text.starts_with('-');
  const std::string_view unsigned_text = text.substr(minus || text.starts_with('+') ? 1 : 0);
  size_t end = 0, point = std::string_view::npos, figures = 0;
  for (; end < unsigned_text.size(); ++end) {
    if (is_digit(unsigned_text[end])) ++figures;
    else if (unsigned_text[end] == '.' && point == std::string_view::npos) point = end;
    else break;
  }
  const auto moved = figures == 0 ? std::nullopt : exponent_of(unsigned_text.substr(end));
  if (!moved) return without_digits(written);
  std::string_view digits = unsigned_text.substr(0, end);
  const size_t first = digits.find_first_of("123456789");
  if (first == digits.npos) return {Kind::zero};
  point = std::min(point, end);
  const int64_t before = static_cast<int64_t>(point) - static_cast<int64_t>(first) + (first > point ? 1 : 0) + *moved;
  if (before < -exponent_max) return {Kind::zero};
  if (before > exponent_max) return {minus ? Kind::minus_infinity : Kind::infinity};
  digits = digits.substr(first, digits.find_last_of("123456789") + 1 - first);
  return {minus ? Kind::below_zero : Kind::above_zero, static_cast<int>(before), digits};
}

/// Of two of one sign.
int compare_sizes(const Number& a, const Number& b) {
  if (a.exponent != b.exponent) return a.exponent < b.exponent ? -1 : 1;
  Digits x{a.digits}, y{b.digits};
  for (;;) {
    const int digit = x.next(), other = y.next();
    if (digit != other) return digit < other ? -1 : 1;
    if (digit < 0) return 0;
  }
}

void append_size(Bytes& out, const Number& number) {
  const int e = number.exponent;
  if (e >= 64 || e < -64) {
    const auto wide = static_cast<uint16_t>(e > 0 ? e : e + exponent_max + 1);
    out.push_back(static_cast<char>(e > 0 ? 0xc0 : 0x3f));
    out.push_back(static_cast<char>(wide >> 8));
    out.push_back(static_cast<char>(wide));
  } else {
    out.push_back(static_cast<char>(0x80 + e));
  }
  Digits digits{number.digits};
  for (int digit = digits.next(); digit >= 0; digit = digits.next())
    out.push_back(static_cast<char>(2 + 10 * digit + std::max(digits.next(), 0)));
}

/// The inverse of append_size(); nullopt: it writes no such bytes.
std::optional<std::string> size_of_order(BytesView order) {
  if (order.size() < 2) return std::nullopt;
  const auto byte = [&](size_t i) { return static_cast<uint8_t>(order[i]); };
  int exponent = byte(0) - 0x80;
  const bool wide = exponent >= 64 || exponent < -64;
  if (wide && (order.size() < 4 || (byte(0) != 0xc0 && byte(0) != 0x3f))) return std::nullopt;
  if (wide) exponent = (byte(1) << 8 | byte(2)) - (byte(0) == 0xc0 ? 0 : exponent_max + 1);
  std::string digits;
  for (size_t i = wide ? 3 : 1; i < order.size(); ++i) {
    const int pair = byte(i) - 2;
    if (pair < 0 || pair > 99) return std::nullopt;
    digits += static_cast<char>('0' + pair / 10);
    digits += static_cast<char>('0' + pair % 10);
  }
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.empty() || digits.front() == '0' || exponent > exponent_max) return std::nullopt;
  const auto before = static_cast<size_t>(std::max(exponent, 0));
  if (exponent < 0) digits.insert(0, static_cast<size_t>(-exponent), '0');
  if (before >= digits.size()) return digits.append(before - digits.size(), '0');
  return (before == 0 ? "0" : digits.substr(0, before)) + "." + digits.substr(before);
}

/// The digits before the point, if the text is as PostgreSQL prints a number without a sign; otherwise 0.
size_t plain_whole_digits(std::string_view text) {
  size_t point = text.size();
  for (size_t i = 0; i < text.size(); ++i) {
    if (is_digit(text[i])) continue;
    if (text[i] != '.' || point < i) return 0;
    point = i;
  }
  return text.size() > exponent_max || (point > 1 && text.front() == '0') ? 0 : point;
}

/// Sorts need no keys for such texts, whose bytes are in order. 0: only their numbers can tell.
int compare_plain(std::string_view a, std::string_view b) {
  const size_t sign = a.starts_with('-') && b.starts_with('-') ? 1 : 0;
  const size_t x = plain_whole_digits(a.substr(sign)), y = plain_whole_digits(b.substr(sign));
  if (x == 0 || y == 0) return 0;
  const auto order = x != y ? x <=> y : a.substr(0, b.size()) <=> b.substr(0, a.size());
  return order == 0 ? 0 : (order < 0) == (sign == 0) ? -1 : 1;
}

}  // namespace

int compare_decimals(std::string_view a, std::string_view b) {
  if (const int order = compare_plain(a, b); order != 0 || a == b) return order;
  const Number x = number_of(a), y = number_of(b);
  if (x.kind != y.kind) return x.kind < y.kind ? -1 : 1;
  if (x.kind == Kind::other) return a.compare(b);
  if (x.kind == Kind::above_zero) return compare_sizes(x, y);
  return x.kind == Kind::below_zero ? compare_sizes(y, x) : 0;
}

void append_decimal_order(Bytes& out, std::string_view text) {
  const Number number = number_of(text);
  out.push_back(static_cast<char>(number.kind));
  if (number.kind == Kind::other) out.append(text);
  if (number.kind != Kind::above_zero && number.kind != Kind::below_zero) return;
  const size_t start = out.size();
  append_size(out, number);
  if (number.kind == Kind::above_zero) return;
  for (size_t i = start; i < out.size(); ++i) out[i] = static_cast<char>(~out[i]);
  out.push_back('\xff');
}

std::optional<std::string> decimal_of_order(BytesView order) {
  if (order.empty()) return std::nullopt;
  const auto kind = static_cast<Kind>(order.front());
  order.remove_prefix(1);
  if (kind == Kind::other) return std::string{order};
  if (kind == Kind::above_zero) return size_of_order(order);
  if (kind == Kind::below_zero) {
    if (!order.ends_with('\xff')) return std::nullopt;
    std::string size{order.substr(0, order.size() - 1)};
    for (char& c : size) c = static_cast<char>(~c);
    const auto text = size_of_order(size);
    return text ? std::optional{"-" + *text} : std::nullopt;
  }
  if (!order.empty()) return std::nullopt;
  switch (kind) {
    case Kind::minus_infinity: return "-Infinity";
    case Kind::zero: return "0";
    case Kind::infinity: return "Infinity";
    case Kind::nan: return "NaN";
    default: return std::nullopt;
  }
}

}  // namespace ddb::codec
