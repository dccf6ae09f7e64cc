#include "batch/small_decimal.hpp"

#include <cmath>
#include <cstdlib>

namespace ddb::batch {

std::optional<SmallDecimal> SmallDecimal::of(std::string_view text) {
  const bool minus = text.starts_with('-');
  int64_t units = 0;
  int digits = 0;
  int point = -1;
  for (const char c : text.substr(minus ? 1 : 0)) {
    if (c >= '0' && c <= '9' && digits < scale_max) units = 10 * units + (c - '0'), ++digits;
    else if (c == '.' && point < 0) point = digits;
    else return std::nullopt;
  }
  if (digits == 0) return std::nullopt;
  return SmallDecimal{minus ? -units : units, point < 0 ? 0 : digits - point};
}

/// No two numbers of 15 digits have the same double, and the division of two exact doubles rounds as reading the digits does.
std::optional<SmallDecimal> SmallDecimal::of(double number) {
  for (int scale = 0; scale <= scale_max; ++scale) {
    const auto one = static_cast<double>(powers_of_ten[scale]);
    const double scaled = number * one;
    if (!(std::abs(scaled) < 1e15)) break;
    const auto units = static_cast<int64_t>(scaled + std::copysign(0.5, scaled));
    if (static_cast<double>(units) / one == number) return SmallDecimal{units, scale};
  }
  return std::nullopt;
}

std::string_view SmallDecimal::text(Buffer& buffer) const {
  size_t at = buffer.size();
  uint64_t rest = units < 0 ? -static_cast<uint64_t>(units) : static_cast<uint64_t>(units);
  for (int written = 0; rest > 0 || written <= scale; rest /= 10) {
    buffer[--at] = static_cast<char>('0' + rest % 10);
    if (++written == scale) buffer[--at] = '.';
  }
  if (units < 0) buffer[--at] = '-';
  return {buffer.data() + at, buffer.size() - at};
}

std::optional<SmallDecimal> SmallDecimal::rounded(int64_t new_scale) const {
  if (new_scale < 0 || new_scale > scale_max) return std::nullopt;
  const int more = static_cast<int>(new_scale) - scale;
  if (more >= 0) return times({powers_of_ten[more], more});
  const int64_t unit = powers_of_ten[-more];
  return SmallDecimal{units / unit + units % unit / (unit / 2), scale + more};
}

std::optional<SmallDecimal> SmallDecimal::plus(SmallDecimal other) const {
  if (scale < other.scale) return other.plus(*this);
  auto sum = other.rounded(scale);
  return sum && !__builtin_add_overflow(sum->units, units, &sum->units) ? sum : std::nullopt;
}

std::optional<SmallDecimal> SmallDecimal::minus(SmallDecimal other) const {
  return other.units == INT64_MIN ? std::nullopt : plus({-other.units, other.scale});
}

std::optional<SmallDecimal> SmallDecimal::times(SmallDecimal other) const {
  SmallDecimal product{.scale = scale + other.scale};
  if (product.scale > scale_max || __builtin_mul_overflow(units, other.units, &product.units)) return std::nullopt;
  return product;
}

}  // namespace ddb::batch
