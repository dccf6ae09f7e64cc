// Exact decimal numbers, as PostgreSQL's numeric computes with them (PostgreSQL 15, numeric.c): every value has its digits and a scale.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::pg {

class Decimal {
 public:
  static constexpr int scale_max = 16'383;        // digits behind the point, and before it, which is as far as keys sort
  static constexpr int rounded_scale_max = 1000;  // of quotients, roots, powers and logarithms

  Decimal() = default;  // 0
  explicit Decimal(int64_t whole);
  /// "-12.50", ".5", "1e-3". nullopt: no number, NaN or an infinity, or too many digits.
  static std::optional<Decimal> of(std::string_view text);
  /// The shortest digits that come back as the same double.
  static std::optional<Decimal> of(double number);
  /// Of an exponent that is not negative.
  static Decimal power_of_ten(int exponent) { return {false, "1" + std::string(static_cast<size_t>(exponent), '0'), 0}; }

  std::string text() const;
  /// Without its fraction; nullopt: it needs more than 64 bits.
  std::optional<int64_t> integer() const;
  int scale() const { return scale_; }  // digits behind the point that are shown
  bool is_zero() const { return digits_.empty(); }
  bool is_negative() const { return minus_; }
  /// How many digits stand before the point; negative: zeros follow it.
  int whole_digits() const { return static_cast<int>(digits_.size()) - scale_; }

  /// To so many digits behind the point, before it where negative; halves go away from zero.
  Decimal rounded(int scale) const;
  /// Without the digits behind that place.
  Decimal cut(int scale) const;
  Decimal floor() const;
  Decimal negated() const;
  Decimal absolute() const { return minus_ ? negated() : *this; }

  Decimal plus(const Decimal& other) const;
  Decimal minus(const Decimal& other) const { return plus(other.negated()); }
  Decimal times(const Decimal& other) const;
  // Of what is not zero.
  Decimal divided_by(const Decimal& divisor, int scale) const;  // rounded to it
  Decimal divided_by(const Decimal& divisor) const;  // with as many digits as PostgreSQL gives: 16 or more that say something
  Decimal remainder(const Decimal& divisor) const;   // with this one's sign
  /// Of what is not negative.
  Decimal square_root() const;

  std::strong_ordering operator<=>(const Decimal& other) const;
  bool operator==(const Decimal& other) const { return (*this <=> other) == 0; }

 private:
  Decimal(bool minus, std::string digits, int scale);
  std::string digits_at(int scale) const;  // as a whole number of units of 10^-scale, which is not below this one's

  bool minus_ = false;
  std::string digits_;  // from the first that is not zero; empty: 0
  int scale_ = 0;
};

// Powers and logarithms are rounded to the scale that PostgreSQL 15 chooses for them, and fail where its own do.

Result<Decimal> decimal_power(const Decimal& base, const Decimal& exponent);
Result<Decimal> decimal_exp(const Decimal& number);
Result<Decimal> decimal_ln(const Decimal& number);
Result<Decimal> decimal_log(const Decimal& base, const Decimal& number);

}  // namespace ddb::pg
