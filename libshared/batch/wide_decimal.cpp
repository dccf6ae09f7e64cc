#include "batch/wide_decimal.hpp"

#include <algorithm>
#include <utility>

#include "batch/small_decimal.hpp"

namespace ddb::batch {

namespace {

constexpr auto wide_powers = [] {
  std::array<WideDecimal::Units, WideDecimal::digits_max + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = 10 * powers[i - 1];
  return powers;
}();

WideDecimal::Units wide_magnitude(WideDecimal::Units units) { return units < 0 ? -units : units; }

std::optional<WideDecimal> checked_decimal(WideDecimal::Units units, int scale) {
  if (units <= -wide_powers.back() || units >= wide_powers.back() || scale > WideDecimal::digits_max) return std::nullopt;
  return WideDecimal{units, scale};
}

int count_digits(WideDecimal::Units magnitude) {
  const auto upper = static_cast<uint64_t>(magnitude >> 64), lower = static_cast<uint64_t>(magnitude);
  const int bits = upper != 0 ? 128 - std::countl_zero(upper) : 64 - std::countl_zero(lower);
  const int at_least = bits * 1233 >> 12;  // times log10(2)
  return at_least + (magnitude >= wide_powers[at_least] ? 1 : 0);
}

/// The exponent and value of a number's first digit to base 10 000.
std::pair<int, int> leading_group(const WideDecimal& number) {
  const WideDecimal::Units units = wide_magnitude(number.units);
  if (units == 0) return {0, 0};
  const int weight = (count_digits(units) - 1 - number.scale) >> 2;
  const int below = 4 * weight + number.scale;
  return {weight, static_cast<int>(below >= 0 ? units / wide_powers[below] : units * wide_powers[-below])};
}

}  // namespace

std::optional<WideDecimal> WideDecimal::of(const Cell& cell) {
  if (cell.type == Type::integer || cell.type == Type::decimal) return WideDecimal{cell.number, cell.scale};
  if (const auto small = cell.type == Type::real ? SmallDecimal::of(cell.real()) : std::nullopt)
    return WideDecimal{small->units, small->scale};
  return cell.type == Type::text ? parse(cell.bytes) : std::nullopt;
}

std::optional<WideDecimal> WideDecimal::parse(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  Units number = 0;
  int digits = 0, point = -1;
  for (const char c : text.substr(is_negative ? 1 : 0)) {
    if (c >= '0' && c <= '9' && digits++ <= digits_max) number = 10 * number + (c - '0');
    else if (c == '.' && point < 0) point = digits;
    else return std::nullopt;
  }
  return digits == 0 ? std::nullopt : checked_decimal(is_negative ? -number : number, point < 0 ? 0 : digits - point);
}

std::optional<Cell> WideDecimal::narrowed() const {
  if (scale > scale_max || units != static_cast<int64_t>(units)) return std::nullopt;
  return Cell{Type::decimal, static_cast<uint8_t>(scale), static_cast<int64_t>(units)};
}

Cell WideDecimal::cell(std::string& storage) const {
  if (const auto narrow = narrowed()) return *narrow;
  storage = text();
  return Cell::of_text(storage);
}

std::string WideDecimal::text() const {
  std::array<char, 48> buffer;
  char* const end = buffer.data() + buffer.size();
  char* at = end;
  Units upper = wide_magnitude(units);
  uint64_t lower = 0;  // the next 18 digits, because a division of 128 bits is slow
  for (int written = 0; upper > 0 || lower > 0 || written <= scale; lower /= 10) {
    if (written % scale_max == 0) {
      lower = static_cast<uint64_t>(upper % powers_of_ten.back());
      upper /= powers_of_ten.back();
    }
    *--at = static_cast<char>('0' + lower % 10);
    if (++written == scale) *--at = '.';
  }
  if (units < 0) *--at = '-';
  return {at, end};
}

std::optional<WideDecimal> WideDecimal::rounded(int new_scale) const {
  if (new_scale == scale) return *this;
  if (new_scale < 0 || new_scale > digits_max) return std::nullopt;
  if (new_scale > scale) return times({wide_powers[new_scale - scale], new_scale - scale});
  const Units unit = wide_powers[scale - new_scale];
  return WideDecimal{(units + (units < 0 ? -unit : unit) / 2) / unit, new_scale};
}

std::optional<WideDecimal> WideDecimal::truncated(int new_scale) const {
  if (new_scale < 0 || new_scale >= scale) return rounded(new_scale);
  return WideDecimal{units / wide_powers[scale - new_scale], new_scale};
}

std::optional<WideDecimal> WideDecimal::plus(const WideDecimal& other) const {
  if (scale < other.scale) return other.plus(*this);
  const auto aligned = other.rounded(scale);
  return aligned ? checked_decimal(units + aligned->units, scale) : std::nullopt;
}

std::optional<WideDecimal> WideDecimal::times(const WideDecimal& other) const {
  Units product = 0;
  return __builtin_mul_overflow(units, other.units, &product) ? std::nullopt : checked_decimal(product, scale + other.scale);
}

/// The scale is that of select_div_scale() in PostgreSQL's numeric.c: at least 16 significant digits.
std::optional<WideDecimal> WideDecimal::divided_by(const WideDecimal& divisor) const {
  const auto [weight, first] = leading_group(*this);
  const auto [divisor_weight, divisor_first] = leading_group(divisor);
  const int new_scale = std::max({16 - 4 * (weight - divisor_weight - (first <= divisor_first ? 1 : 0)), scale, divisor.scale});
  if (divisor.units == 0) return std::nullopt;

  // Long division, with as many digits at a time as fit. One round is usual.
  const Units by = wide_magnitude(divisor.units);
  Units quotient = 0, rest = wide_magnitude(units);
  int missing = new_scale + divisor.scale - scale;
  do {
    const int digits = std::min({missing, digits_max, digits_max + 1 - count_digits(rest)});
    if (count_digits(quotient) + digits > digits_max) return std::nullopt;
    rest *= wide_powers[digits];
    const Units next = rest / by;
    quotient = quotient * wide_powers[digits] + next;
    rest -= next * by;
    missing -= digits;
  } while (missing > 0);
  if (2 * rest >= by) ++quotient;
  return checked_decimal((units < 0) == (divisor.units < 0) ? quotient : -quotient, new_scale);
}

}  // namespace ddb::batch
