// Powers and logarithms of numerics.
#include <algorithm>
#include <boost/multiprecision/cpp_dec_float.hpp>
#include <cmath>
#include <numbers>
#include <optional>

#include "pg/type/decimal.hpp"

namespace ddb::pg {

namespace {

constexpr int guard_digits = 14, significant_digits = 16;
using WideNumber = boost::multiprecision::number<boost::multiprecision::cpp_dec_float<power_digits_max + guard_digits>,
                                                 boost::multiprecision::et_off>;

WideNumber widened(const Decimal& number) { return WideNumber{number.text()}; }

/// Of a result whose first digit has the place `weight`, from 0 for the ones.
Result<Decimal> narrowed(const WideNumber& value, int weight, const Decimal& a, const Decimal& b = {}) {
  const int scale = std::clamp(std::max({significant_digits - weight, a.scale(), b.scale()}), 0, Decimal::scale_max);
  const int digits = value.is_zero() ? 0 : static_cast<int>(value.backend().order()) + 1 + scale;
  if (digits < 0) return Decimal{}.rounded(scale);
  if (digits > power_digits_max || std::max(a.scale(), b.scale()) > power_digits_max + guard_digits)
    return fail(SqlState::feature_not_supported,
                "a power or logarithm of more than 50 digits is not supported: round its operands, or cast to float8");
  const auto out = Decimal::of(value.str(std::min(scale + guard_digits, Decimal::scale_max), std::ios_base::fixed));
  return out ? Result<Decimal>{out->rounded(scale)} : fail(SqlState::numeric_value_out_of_range, "numeric out of range");
}

/// e to this power. `weight`: for narrowed(), if it is not that of the result.
Result<Decimal> power_of_e(const WideNumber& exponent, std::optional<int> weight, const Decimal& a, const Decimal& b = {}) {
  const double digits = exponent.convert_to<double>() * std::numbers::log10e;
  if (digits > Decimal::scale_max) return fail(SqlState::numeric_value_out_of_range, "numeric out of range");
  const double least = -2.0 * Decimal::scale_max;
  return narrowed(digits < least ? WideNumber{} : exp(exponent), weight.value_or(static_cast<int>(std::max(digits, least))), a,
                  b);
}

Result<WideNumber> natural_logarithm(const Decimal& number) {
  if (number.is_zero()) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of zero");
  if (number.is_negative()) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of a negative number");
  return log(widened(number));
}

/// PostgreSQL's estimate of the place of a logarithm's first digit.
int weight_of_logarithm(const Decimal& number, const WideNumber& logarithm) {
  const Decimal from_one = number.minus(Decimal{1}), tenths = from_one.times(Decimal{10});
  if (tenths >= Decimal{-1} && tenths <= Decimal{1}) return from_one.is_zero() ? 0 : from_one.whole_digits() - 1;
  return static_cast<int>(std::log10(std::abs(logarithm.convert_to<double>())));
}

}  // namespace

Result<Decimal> decimal_power(const Decimal& base, const Decimal& exponent) {
  constexpr int64_t multiplied_max = 1000;
  const bool whole = exponent.cut(0) == exponent;
  if (base.is_zero() && exponent.is_negative())
    return fail(SqlState::invalid_argument_for_power_function, "zero raised to a negative power is undefined");
  if (base.is_negative() && !whole)
    return fail(SqlState::invalid_argument_for_power_function,
                "a negative number raised to a non-integer power yields a complex result");
  if (base.is_zero()) return Decimal{exponent.is_zero() ? 1 : 0}.rounded(significant_digits);
  if (whole && !exponent.is_negative() && exponent <= Decimal{multiplied_max}) {
    Decimal out{1};
    for (int64_t i = std::stoll(exponent.cut(0).text()); i > 0; --i) out = out.times(base);
    return out.rounded(std::max(significant_digits, base.scale()));
  }
  const WideNumber logarithm = log(abs(widened(base))) * widened(exponent);
  const bool is_int4 = whole && exponent >= Decimal{INT32_MIN} && exponent <= Decimal{INT32_MAX};
  const auto out = is_int4 ? power_of_e(logarithm, 0, base) : power_of_e(logarithm, std::nullopt, base, exponent);
  return out && base.is_negative() && !exponent.remainder(Decimal{2}).is_zero() ? out->negated() : out;
}

Result<Decimal> decimal_exp(const Decimal& number) { return power_of_e(widened(number), std::nullopt, number); }

Result<Decimal> decimal_ln(const Decimal& number) {
  const auto value = natural_logarithm(number);
  return value ? narrowed(*value, weight_of_logarithm(number, *value), number) : std::unexpected(value.error());
}

Result<Decimal> decimal_log(const Decimal& base, const Decimal& number) {
  const auto below = natural_logarithm(base), above = natural_logarithm(number);
  if (!below || !above) return std::unexpected((below ? above : below).error());
  if (below->is_zero()) return fail(SqlState::division_by_zero, "division by zero");
  return narrowed(*above / *below, weight_of_logarithm(number, *above) - weight_of_logarithm(base, *below), base, number);
}

}  // namespace ddb::pg
