// Decimals of 128 bits: quotients and sums, whose digits do not fit a vector's units.
#pragma once

#include <optional>
#include <string>

#include "batch/cell.hpp"

namespace ddb::batch {

/// The number `units` / 10^`scale`. Results and their scales are PostgreSQL's; nullopt means that they need too many digits.
struct WideDecimal {
  __extension__ using Units = __int128;
  static constexpr int digits_max = 37;

  Units units = 0;  // of at most digits_max digits
  int scale = 0;    // up to digits_max

  /// Reads an integer, a real of at most 15 digits, or a text of digits with a minus sign and a point.
  static std::optional<WideDecimal> of(const Cell& cell);
  static std::optional<WideDecimal> parse(std::string_view text);
  /// Returns a cell of Type::decimal, if that can hold the number.
  std::optional<Cell> narrowed() const;
  /// Returns a decimal, or else a text that points into `storage`.
  Cell cell(std::string& storage) const;
  std::string text() const;

  /// Halves go away from zero.
  std::optional<WideDecimal> rounded(int new_scale) const;
  std::optional<WideDecimal> truncated(int new_scale) const;
  WideDecimal negated() const { return {-units, scale}; }
  std::optional<WideDecimal> plus(const WideDecimal& other) const;
  std::optional<WideDecimal> times(const WideDecimal& other) const;
  /// nullopt also for a divisor of zero.
  std::optional<WideDecimal> divided_by(const WideDecimal& divisor) const;
};

}  // namespace ddb::batch
