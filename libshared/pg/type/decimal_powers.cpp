// Powers and logarithms of numerics.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <numbers>
#include <string>

#include "pg/type/decimal.hpp"

namespace ddb::pg {

namespace {

constexpr int guard_digits = 14, significant_digits = 16;
constexpr double power_of_e_max = 6000;  // PostgreSQL's

double approximately(const Decimal& number) { return std::strtod(number.text().c_str(), nullptr); }
Decimal to_significant(const Decimal& number, int count) {
  return number.rounded(std::min(number.scale(), count - number.whole_digits()));
}

/// To so many significant digits: the series of x / 2^n, squared n times.
Decimal power_of_e(Decimal x, int digits) {
  int halvings = 0;
  for (; !x.is_zero() && x.whole_digits() > -2; ++halvings) x = x.divided_by(Decimal{2}, x.scale() + 1);
  const int places = std::max(digits, 1) + halvings / 3 + 4;
  x = x.rounded(places);
  Decimal sum{1}, term{1};
  for (int64_t i = 1; !term.is_zero(); ++i) term = term.times(x).divided_by(Decimal{i}, places), sum = sum.plus(term);
  while (halvings-- > 0) sum = to_significant(sum.times(sum), places);
  return sum;
}

/// Of a positive number, to so many places behind the point: an estimate y, and the series for x / e^y, which is almost 1.
Decimal natural_logarithm(const Decimal& x, int places) {
  if (const int tens = x.whole_digits() - 1; std::abs(tens) > 200) {  // a double cannot estimate it
    const Decimal unit = Decimal::power_of_ten(std::abs(tens));
    const Decimal near = tens < 0 ? x.times(unit) : x.divided_by(unit, places + 4);
    return natural_logarithm(near, places).plus(natural_logarithm(Decimal{10}, places + 5).times(Decimal{tens}));
  }
  places += 4;
  Decimal sum = *Decimal::of(std::log(approximately(x)));
  const Decimal rest = Decimal{1}.minus(x.times(power_of_e(sum.negated(), places))).rounded(places);
  Decimal term = rest;
  for (int64_t i = 1; !term.is_zero(); ++i)
    sum = sum.minus(term.divided_by(Decimal{i}, places)), term = term.times(rest).rounded(places);
  return sum;
}

double rough_logarithm(const Decimal& x) {
  const double size = approximately(x);
  return std::isnormal(size) ? std::log(size) : approximately(natural_logarithm(x, 8));
}

/// Of a result whose first digit has the place `weight`, from 0 for the ones.
int scale_for(int weight, const Decimal& a, const Decimal& b = {}) {
  return std::clamp(std::max({significant_digits - weight, a.scale(), b.scale()}), 0, Decimal::rounded_scale_max);
}

/// PostgreSQL's estimate of the place of a logarithm's first digit.
Result<int> weight_of_logarithm(const Decimal& number) {
  if (number.is_zero()) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of zero");
  if (number.is_negative()) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of a negative number");
  const Decimal from_one = number.minus(Decimal{1}), tenths = from_one.times(Decimal{10});
  if (tenths >= Decimal{-1} && tenths <= Decimal{1}) return from_one.is_zero() ? 0 : from_one.whole_digits() - 1;
  return static_cast<int>(std::log10(std::abs(rough_logarithm(number))));
}

Result<Decimal> power_overflow() { return fail(SqlState::numeric_value_out_of_range, "value overflows numeric format"); }

/// By squaring.
Result<Decimal> whole_power(Decimal base, int64_t exponent) {
  const double weight = rough_logarithm(base.absolute()) * std::numbers::log10e * static_cast<double>(exponent);
  const int scale = scale_for(0, base);
  if (weight >= Decimal::scale_max) return power_overflow();
  if (weight < -scale - 2) return Decimal{}.rounded(scale);
  const int digits = static_cast<int>(weight) + scale + 2 * guard_digits;
  if (exponent < 0) base = Decimal{1}.divided_by(base, std::max(digits + base.whole_digits(), 0));
  Decimal out{1};
  for (int64_t left = std::abs(exponent); left > 0; left /= 2) {
    if (left % 2 == 1) out = to_significant(out.times(base), digits);
    if (left > 1) base = to_significant(base.times(base), digits);
  }
  return out.rounded(scale);
}

}  // namespace

Result<Decimal> decimal_power(const Decimal& base, const Decimal& exponent) {
  const bool whole = exponent.cut(0) == exponent;
  if (base.is_zero() && exponent.is_negative())
    return fail(SqlState::invalid_argument_for_power_function, "zero raised to a negative power is undefined");
  if (base.is_negative() && !whole)
    return fail(SqlState::invalid_argument_for_power_function,
                "a negative number raised to a non-integer power yields a complex result");
  if (base.is_zero()) return Decimal{exponent.is_zero() ? 1 : 0}.rounded(significant_digits);
  if (whole && exponent >= Decimal{INT32_MIN} && exponent <= Decimal{INT32_MAX}) return whole_power(base, *exponent.integer());
  // The scale depends on how PostgreSQL rounds this estimate.
  const Decimal size = base.absolute();
  const int rough = std::max(8 - *weight_of_logarithm(size), 0);
  const double estimate = approximately(natural_logarithm(size, rough).rounded(rough).times(exponent).rounded(rough));
  if (estimate >= power_of_e_max) return power_overflow();
  if (estimate <= -power_of_e_max) return Decimal{}.rounded(Decimal::rounded_scale_max);
  const int weight = static_cast<int>(estimate * std::numbers::log10e), scale = scale_for(weight, base, exponent);
  const int digits = std::max(weight + scale, 0) + guard_digits;
  const Decimal logarithm = natural_logarithm(size, digits + std::max(exponent.whole_digits(), 0)).times(exponent);
  const Decimal out = power_of_e(logarithm.rounded(digits), digits).rounded(scale);
  return base.is_negative() && !exponent.remainder(Decimal{2}).is_zero() ? out.negated() : out;
}

Result<Decimal> decimal_exp(const Decimal& number) {
  const double estimate = approximately(number);
  if (estimate >= power_of_e_max) return power_overflow();
  if (estimate <= -power_of_e_max) return Decimal{}.rounded(Decimal::rounded_scale_max);
  const int weight = static_cast<int>(estimate * std::numbers::log10e), scale = scale_for(weight, number);
  return power_of_e(number, weight + scale + guard_digits).rounded(scale);
}

Result<Decimal> decimal_ln(const Decimal& number) {
  const auto weight = weight_of_logarithm(number);
  if (!weight) return std::unexpected(weight.error());
  const int scale = scale_for(*weight, number);
  return natural_logarithm(number, scale + guard_digits).rounded(scale);
}

Result<Decimal> decimal_log(const Decimal& base, const Decimal& number) {
  const auto below = weight_of_logarithm(base), above = weight_of_logarithm(number);
  if (!below || !above) return std::unexpected((below ? above : below).error());
  const int scale = scale_for(*above - *below, base, number);
  const int places = scale + guard_digits + std::max(*above, 0) + 2 * std::max(-*below, 0);
  const Decimal divisor = natural_logarithm(base, places);
  if (divisor.is_zero()) return fail(SqlState::division_by_zero, "division by zero");
  return natural_logarithm(number, places).divided_by(divisor, scale);
}

}  // namespace ddb::pg
