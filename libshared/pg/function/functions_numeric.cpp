// numeric in SQL. What is stored is a number of SQLite's; what is computed is text while it is computed with, so that no digit is lost,
// and pg_number() makes a number of it where it is stored, compared with one, or sorted beside them.
#include <fmt/format.h>

#include <array>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <numeric>

#include "base/text.hpp"
#include "batch/small_decimal.hpp"
#include "codec/decimal_order.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/function/kernels.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/money.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

using batch::SmallDecimal;

constexpr std::string_view no_number = "NaN";

/// nullopt: NULL, NaN, or no number, of which the call is told.
static std::optional<Decimal> decimal(const Call& call, int i) {
  if (call.null(i)) return std::nullopt;
  if (call.type(i) == SQLITE_INTEGER) return Decimal{call.integer(i)};
  auto found = call.type(i) == SQLITE_FLOAT ? Decimal::of(call.real(i)) : Decimal::of(trimmed(call.text(i)));
  if (found) return found;
  const std::string text = call.text(i);
  if (sql::equal_nocase(trimmed(text), no_number)) call.give(no_number);
  else if (call.type(i) == SQLITE_FLOAT || text.ends_with("nfinity"))
    call.fail(SqlState::feature_not_supported, "this function of an infinite numeric is not supported: cast to float8");
  else call.fail(SqlState::invalid_text_representation, "invalid input syntax for type numeric: \"" + text + "\"");
  return std::nullopt;
}

static bool read_argument(const Call& call, int i, Decimal& out) {
  auto number = decimal(call, i);
  return number && (out = *std::move(number), true);
}

namespace {

/// nullopt: decimal() has to read the argument.
std::optional<SmallDecimal> small_decimal(const Call& call, int i) {
  const ValueView value = i < call.count() ? call.view(i) : ValueView{};
  if (const auto* text = std::get_if<std::string_view>(&value)) return SmallDecimal::of(*text);
  if (const auto* real = std::get_if<double>(&value)) return SmallDecimal::of(*real);
  if (const auto* integer = std::get_if<int64_t>(&value)) return SmallDecimal{*integer};
  return std::nullopt;
}

void give(const Call& call, SmallDecimal number) {
  SmallDecimal::Buffer buffer;
  call.give(number.text(buffer));
}

/// Tries an operator in 64 bits before the `general` function.
template <std::optional<SmallDecimal> (SmallDecimal::*compute)(SmallDecimal) const, void (*general)(const Call&)>
void small_first(const Call& call) {
  const auto a = small_decimal(call, 0), b = small_decimal(call, 1);
  const auto result = a && b ? (*a.*compute)(*b) : std::nullopt;
  result ? give(call, *result) : general(call);
}

/// The argument, if it is an infinity in any spelling.
std::optional<double> infinite_numeric(const Call& call, int i) {
  if (call.type(i) == SQLITE_FLOAT) return std::isinf(call.real(i)) ? std::optional{call.real(i)} : std::nullopt;
  return call.type(i) == SQLITE_TEXT ? infinity_named(std::get<std::string_view>(call.view(i))) : std::nullopt;
}

/// A small double that acts as `number` does beside an infinity: it has its sign, its side of 1, and is odd, even or a fraction alike.
double representative(const Decimal& number) {
  if (number.is_negative()) return -representative(number.negated());
  if (number <= Decimal{1}) return number.is_zero() ? 0 : number == Decimal{1} ? 1 : 0.5;
  return number.cut(0) != number ? 1.5 : number.remainder(Decimal{2}).is_zero() ? 2 : 3;
}

/// Runs `finite`, unless an operand is infinite. Then `limit` gives the result, which is NaN, an infinity, 0, 1 or -1.
template <auto finite, Result<double> (*limit)(double, double)>
void extended(const Call& call) {
  if (call.has_null()) return;
  if (!infinite_numeric(call, 0) && (call.count() < 2 || !infinite_numeric(call, 1))) return call_body(finite, call);
  std::array<double, 2> operands{};
  for (int i = 0; i < std::min(call.count(), 2); ++i) {
    const auto infinite = infinite_numeric(call, i);
    const auto number = infinite ? std::nullopt : decimal(call, i);
    if (!infinite && !number) return;
    operands.at(i) = infinite ? *infinite : representative(*number);
  }
  const auto result = limit(operands[0], operands[1]);
  result ? call.give(text_of_value(oid::float8, *result + 0.0)) : call.fail(result.error());  // no -0
}
template <class Operator>
Result<double> limit_of(double a, double b) {
  return Operator{}(a, b);
}
Result<double> limit_of_quotient(double a, double b) {
  return b == 0 ? fail(SqlState::division_by_zero, "division by zero") : Result<double>{a / b};
}
Result<double> limit_of_rounding(double a, double) { return a; }
Result<double> limit_of_size(double a, double) { return std::abs(a); }
Result<double> limit_of_sign(double a, double) { return std::copysign(1.0, a); }
Result<double> limit_of_exp(double a, double) { return std::exp(a); }
Result<double> limit_of_root(double a, double) {
  return a < 0 ? fail(SqlState::invalid_argument_for_power_function, "cannot take square root of a negative number")
               : Result<double>{a};
}
Result<double> limit_of_remainder(double, double b) { return limit_of_quotient(NAN, b); }
Result<double> limit_of_divisors(double, double) { return NAN; }
Result<double> limit_of_power(double a, double b) {
  if (a == 0 && b < 0) return fail(SqlState::invalid_argument_for_power_function, "zero raised to a negative power is undefined");
  if (a < 0 && std::trunc(b) != b)
    return fail(SqlState::invalid_argument_for_power_function,
                "a negative number raised to a non-integer power yields a complex result");
  return std::pow(a, b);
}
Result<double> limit_of_logarithm(double base, double a) {
  if (base < 0 || a < 0) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of a negative number");
  if (base == 0 || a == 0) return fail(SqlState::invalid_argument_for_logarithm, "cannot take logarithm of zero");
  return a / base;
}
Result<double> limit_of_ln(double a, double) { return limit_of_logarithm(1, a); }

Decimal add_decimals(const Decimal& a, const Decimal& b) { return a.plus(b); }
Decimal subtract_decimals(const Decimal& a, const Decimal& b) { return a.minus(b); }
SqlResult<Decimal> multiply(const Decimal& a, const Decimal& b) {
  Decimal product = a.times(b);
  if (product.whole_digits() > Decimal::scale_max)
    return refuse(SqlState::numeric_value_out_of_range, "value overflows numeric format");
  return product.scale() > Decimal::scale_max ? product.rounded(Decimal::scale_max) : std::move(product);
}
Decimal divide(const Decimal& a, const Decimal& b) { return a.divided_by(b); }
Decimal remainder(const Decimal& a, const Decimal& b) { return a.remainder(b); }
template <Decimal (*compute)(const Decimal&, const Decimal&)>
SqlResult<Decimal> by_divisor(const Decimal& a, const Decimal& b) {
  return b.is_zero() ? refuse(SqlState::division_by_zero, "division by zero") : SqlResult<Decimal>{compute(a, b)};
}
template <Decimal (Decimal::*compute)(int) const>
Decimal to_places(const Decimal& number, int64_t places) {
  return (number.*compute)(static_cast<int>(std::clamp<int64_t>(places, -Decimal::scale_max, Decimal::scale_max)));
}
Decimal floor_of(const Decimal& number) { return number.floor(); }
Decimal ceiling_of(const Decimal& number) { return number.negated().floor().negated(); }
Decimal absolute_of(const Decimal& number) { return number.absolute(); }
Decimal sign_of(const Decimal& number) { return Decimal{number.is_zero() ? 0 : number.is_negative() ? -1 : 1}; }
SqlResult<Decimal> square_root(const Decimal& number) {
  return number.is_negative()
             ? refuse(SqlState::invalid_argument_for_power_function, "cannot take square root of a negative number")
             : SqlResult<Decimal>{number.square_root()};
}

void numeric_modulo(const Call& call) {
  if (infinite_numeric(call, 0) || !infinite_numeric(call, 1)) return extended<by_divisor<remainder>, limit_of_remainder>(call);
  call.give(decimal(call, 0));
}

bool is_no_number(const Call& call, int i) { return call.type(i) == SQLITE_TEXT && sql::equal_nocase(call.text(i), no_number); }

void numeric_power(const Call& call) {
  const auto is = [&](int i, int64_t wanted) { return Decimal::of(call.text(i)) == Decimal{wanted}; };
  if ((is_no_number(call, 0) && is(1, 0)) || (is_no_number(call, 1) && is(0, 1))) return call.give("1");
  extended<decimal_power, limit_of_power>(call);
}

Result<Decimal> common_logarithm(const Decimal& number) { return decimal_log(Decimal{10}, number); }

void numeric_log(const Call& call) {
  call.count() == 1 ? extended<common_logarithm, limit_of_ln>(call) : extended<decimal_log, limit_of_logarithm>(call);
}

/// pg_numeric(x), with a scale to which it is rounded, and a precision that it has to fit.
void to_numeric(const Call& call) {
  auto small = call.count() <= 2 ? small_decimal(call, 0) : std::nullopt;
  if (small && call.count() == 2) small = small->rounded(call.integer(1));
  if (small) return give(call, *small);
  if (const auto infinite = infinite_numeric(call, 0)) {
    if (call.count() > 2 && call.integer(2) > 0) return call.fail(SqlState::numeric_value_out_of_range, "numeric field overflow");
    return call.give(infinity_text(*infinite));
  }
  const auto number = decimal(call, 0);
  if (!number || call.count() < 2) return call.give(number);
  call.give(in_precision(*number, static_cast<int>(call.integer(2)), static_cast<int>(call.integer(1))));
}

/// Bytes that sort as the numbers do.
codec::Blob numeric_order(std::string_view number) {
  codec::Blob order;
  codec::append_decimal_order(order.bytes, number);
  return order;
}

/// greatest and least: NULLs do not count, and NaN is above all else.
template <bool greatest>
void numeric_extreme(const Call& call) {
  std::optional<int> best;
  for (int i = 0; i < call.count(); ++i) {
    if (call.null(i)) continue;
    const int order = best ? codec::compare_decimals(call.text(i), call.text(*best)) : 0;
    if (!best || (greatest ? order > 0 : order < 0)) best = i;
  }
  if (best) call.give(call.text(*best));
}

void to_number(const Call& call) {
  call.type(0) == SQLITE_TEXT ? call.give(nearest_number(call.bytes(0))) : call.give_value(call.view(0));
}

/// A number that compares with those of this scale as the numeric does. The nearest one would not: 0.99999999999999999999 is below 1.
void to_number_beside(const Call& call) {
  constexpr size_t digits_max = 15;  // that a double tells apart
  const auto exact = call.type(0) == SQLITE_TEXT && call.bytes(0).size() > digits_max ? Decimal::of(call.bytes(0)) : std::nullopt;
  const int scale = static_cast<int>(call.integer(1));
  if (!exact) return to_number(call);
  const Decimal cut = exact->cut(scale);
  if (cut == *exact) return call.give(nearest_number(cut.text()));
  const Decimal half_unit = *Decimal::of("5e-" + std::to_string(scale + 1));
  call.give(nearest_number((exact->is_negative() ? cut.minus(half_unit) : cut.plus(half_unit)).text()));
}

/// As a column of this type keeps it: see stored_number().
void to_stored(const Call& call) {
  if (const auto infinite = infinite_numeric(call, 0))
    return call.integer(1) > 0 ? call.fail(SqlState::numeric_value_out_of_range, "numeric field overflow")
                               : call.give_value(*infinite);
  if (const auto number = decimal(call, 0))
    call.give(stored_number(*number, static_cast<int>(call.integer(1)), static_cast<int>(call.integer(2))));
}

// Of integers and doubles, whose storage tells what they are.

void plain_quotient(const Call& call) {
  if (call.real(1) == 0) return call.fail(SqlState::division_by_zero, "division by zero");
  if (call.type(0) != SQLITE_INTEGER || call.type(1) != SQLITE_INTEGER) return call.give_value(call.real(0) / call.real(1));
  if (call.integer(1) == -1)
    return call.integer(0) == INT64_MIN ? call.fail(SqlState::numeric_value_out_of_range, "bigint out of range")
                                        : call.give(-call.integer(0));
  call.give(call.integer(0) / call.integer(1));
}
void modulo(const Call& call) {
  if (call.real(1) == 0) return call.fail(SqlState::division_by_zero, "division by zero");
  if (call.type(0) != SQLITE_INTEGER || call.type(1) != SQLITE_INTEGER)
    return call.give_value(std::fmod(call.real(0), call.real(1)));
  call.give(call.integer(1) == -1 ? 0 : call.integer(0) % call.integer(1));
}
Decimal whole_quotient(const Decimal& a, const Decimal& b) { return a.minus(a.remainder(b)).divided_by(b, 0); }

template <bool multiple>
SqlResult<int64_t> integer_common(int64_t a, int64_t b) {
  const auto size = [](int64_t number) { return number < 0 ? 0 - static_cast<uint64_t>(number) : static_cast<uint64_t>(number); };
  const uint64_t divisor = std::gcd(size(a), size(b));
  int64_t out = 0;
  if (divisor != 0 && __builtin_mul_overflow(multiple ? size(a) / divisor : divisor, multiple ? size(b) : 1, &out))
    return refuse(SqlState::numeric_value_out_of_range, "bigint out of range");
  return out;
}

/// The same of numerics: of what they are counted in, which is the finest of both.
template <bool multiple>
Decimal numeric_common(const Decimal& a, const Decimal& b) {
  const int scale = std::max(a.scale(), b.scale());
  Decimal divisor = a.absolute(), rest = b.absolute();
  while (!rest.is_zero()) divisor = std::exchange(rest, divisor.remainder(rest));
  return (multiple && !divisor.is_zero() ? a.divided_by(divisor, 0).times(b).absolute() : divisor).rounded(scale);
}

/// bit_and(), bit_or() and bit_xor()
template <typename Join>
void bits_step(std::optional<int64_t>& bits, const Call& call) {
  if (!call.null(0)) bits = bits ? Join{}(*bits, call.integer(0)) : call.integer(0);
}
void bits_value(std::optional<int64_t>& bits, const Call& call) { call.give(bits); }
/// The same of bit strings.
template <typename Join>
void bit_string_step(std::optional<std::string>& bits, const Call& call) {
  if (call.null(0)) return;
  const std::string_view other = call.bytes(0);
  if (!bits) return void(bits = other);
  if (bits->size() != other.size()) return call.fail(refuse("22026", "cannot combine bit strings of different sizes"));
  for (size_t i = 0; char& bit : *bits) bit = static_cast<char>('0' | Join{}(bit, other[i++]));
}
void bit_string_value(std::optional<std::string>& bits, const Call& call) { call.give(bits); }

SqlResult<Decimal> factorial(int64_t number) {
  constexpr int64_t longest = 5000;  // of which the text has fewer digits than Decimal takes
  if (number < 0) return refuse(SqlState::numeric_value_out_of_range, "factorial of a negative number is undefined");
  if (number > longest)
    return refuse(SqlState::feature_not_supported, "factorial() above " + std::to_string(longest) + " is not supported");
  Decimal out{1};
  for (int64_t i = 2; i <= number; ++i) out = out.times(Decimal{i});
  return out;
}

/// The least scale that shows all of it.
int needed_scale(const Decimal& number) {
  const std::string text = number.text();
  return number.scale() == 0 ? 0 : static_cast<int>(text.find_last_not_of('0') - text.find('.'));
}
template <bool least>
void scale(const Call& call) {
  if (is_no_number(call, 0) || infinite_numeric(call, 0)) return;
  if (const auto number = decimal(call, 0)) call.give(least ? needed_scale(*number) : number->scale());
}
Decimal trim_scale(const Decimal& number) { return number.rounded(needed_scale(number)); }

/// width_bucket(x, low, high, count): in which of so many stretches from one bound to the other it is; 0 and count + 1 are outside.
void width_bucket(const Call& call) {
  const int64_t count = call.integer(3);
  if (count <= 0) return call.fail(SqlState::invalid_argument_for_width_bucket_function, "count must be greater than zero");
  if (is_no_number(call, 0) || is_no_number(call, 1) || is_no_number(call, 2) || infinite_numeric(call, 1) ||
      infinite_numeric(call, 2))
    return call.fail(refuse("2201G", "the operand cannot be NaN, and the bounds must be finite"));
  const auto place = [&](const auto& x, const auto& low, const auto& high, auto inside) {
    if (low == high)
      return call.fail(SqlState::invalid_argument_for_width_bucket_function, "lower bound cannot equal upper bound");
    const bool up = low < high;
    if (up ? x < low : x > low) return call.give(0);
    if (up ? x >= high : x <= high) return call.give(count + 1);
    call.give(std::min(inside(), count - 1) + 1);
  };
  if (infinite_numeric(call, 0) || call.type(0) == SQLITE_FLOAT || call.type(1) == SQLITE_FLOAT || call.type(2) == SQLITE_FLOAT) {
    const double x = infinite_numeric(call, 0).value_or(call.real(0)), low = call.real(1), high = call.real(2);
    return place(x, low, high, [&] { return static_cast<int64_t>(static_cast<double>(count) * ((x - low) / (high - low))); });
  }
  const auto x = decimal(call, 0);
  const auto low = x ? decimal(call, 1) : std::nullopt;
  const auto high = low ? decimal(call, 2) : std::nullopt;
  if (!high) return;
  place(*x, *low, *high,
        [&] { return whole_quotient(x->minus(*low).times(Decimal{count}), high->minus(*low)).integer().value_or(count); });
}

/// a << b of integers of so many bits: only as many of b's count as tell a place among them, and smallint counts in int4.
template <bool left>
int64_t shift(int64_t value, int64_t by, int64_t bits) {
  const int64_t places = by & (bits == 64 ? 63 : 31);
  const auto moved = left ? static_cast<int64_t>(static_cast<uint64_t>(value) << places) : value >> places;
  return bits == 16 ? int64_t{static_cast<int16_t>(moved)} : bits == 32 ? int64_t{static_cast<int32_t>(moved)} : moved;
}

int64_t exclusive_or(int64_t a, int64_t b) { return a ^ b; }
/// A cast, or a sum that has to fit its type: doubles are rounded, halves to the even one.
template <uint32_t type>
void to_integer(const Call& call) {
  if (!call.null(0)) call.give(integer_value(call.view(0), type));
}
template <uint32_t type>
void to_real(const Call& call) {
  if (call.type(0) == SQLITE_TEXT) return call.give(take_value(call.bytes(0), type, Format::text));
  const double value = call.real(0), narrow = type == oid::float4 ? static_cast<double>(static_cast<float>(value)) : value;
  if (narrow == value || (narrow != 0 && !std::isinf(narrow))) return call.give_value(narrow);
  call.fail(SqlState::numeric_value_out_of_range, narrow == 0 ? "value out of range: underflow" : "value out of range: overflow");
}
void real_for_column(const Call& call) { call.give(stored_real(codec::to_owned(call.view(0)))); }

// Money is calculated in cents.

SqlResult<int64_t> cents_of_argument(const Call& call) {
  const auto cents = cents_in(call.view(0));
  return cents ? SqlResult<int64_t>{*cents} : invalid_input("money", call.bytes(0));
}
SqlResult<codec::Value> rounded_money(long double cents) {
  return money_of_cents(std::abs(cents) < 0x1p63L ? std::llrint(cents) : INT64_MAX);  // which is out of range
}
SqlResult<codec::Value> money_of_argument(const Call& call, double cents) {
  return call.type(0) == SQLITE_INTEGER ? money_of_cents(call.integer(0)) : rounded_money(cents);
}

struct MoneySum {
  long double cents;
  int64_t count;
};
template <int sign>
void money_step(MoneySum& sum, const Call& call) {
  if (int64_t cents = 0; !call.null(0) && call.take(cents_of_argument(call), cents)) sum.cents += cents * sign, sum.count += sign;
}
void money_result(MoneySum& sum, const Call& call) {
  if (sum.count > 0) call.give(rounded_money(sum.cents));
}

/// stddev() and variance(), of a sample or of all there is, of doubles where one is among them.
struct Spread {
  Decimal sum;
  Decimal squares;
  int64_t count = 0;
  int64_t not_finite = 0;
  bool real = false;
  // Doubles are also added up as PostgreSQL rounds them (Youngs and Cramer). That cannot be undone, so NaN once a value has left.
  double real_sum = 0;
  double deviations = 0;
};
template <int sign>
void spread_step(Spread& spread, const Call& call) {
  if (call.null(0)) return;
  spread.count += sign;
  spread.real = spread.real || call.type(0) == SQLITE_FLOAT;
  if (sign < 0 || call.type(0) != SQLITE_FLOAT) spread.deviations = NAN;
  if (const auto count = static_cast<double>(spread.count); !std::isnan(spread.deviations)) {
    spread.real_sum += call.real(0);
    const double apart = call.real(0) * count - spread.real_sum;
    if (count > 1) spread.deviations += apart * apart / (count * (count - 1));
  }
  if (infinite_numeric(call, 0) || is_no_number(call, 0)) {
    spread.not_finite += sign;
  } else if (const auto number = decimal(call, 0)) {
    const Decimal change = sign < 0 ? number->negated() : *number;
    spread.sum = spread.sum.plus(change);
    spread.squares = spread.squares.plus(number->times(change));
  }
}
void give_spread(const Spread& spread, const Call& call, bool sample, bool root) {
  const int64_t count = spread.count;
  if (count == 0 || (sample && count == 1)) return;
  if (spread.not_finite > 0) return call.give(no_number);
  if (const double mean = spread.deviations / static_cast<double>(sample ? count - 1 : count); spread.real && std::isfinite(mean))
    return call.give(root ? std::sqrt(mean) : mean);
  const Decimal all{count};
  const Decimal above = all.times(spread.squares).minus(spread.sum.times(spread.sum));
  if (above.is_zero() || above.is_negative()) return call.give("0");
  const Decimal variance = above.divided_by(all.times(Decimal{sample ? count - 1 : count}));
  const std::string text = (root ? variance.square_root().rounded(variance.scale()) : variance).text();
  spread.real ? call.give_value(std::strtod(text.c_str(), nullptr)) : call.give(text);
}
template <bool sample, bool root>
void spread_value(Spread& spread, const Call& call) {
  give_spread(spread, call, sample, root);
}
/// For the kernel, which computes the sums.
void spread_of_sums(const Call& call, const Decimal& sum, const Decimal& squares, int64_t count, bool sample, bool root) {
  if (count > 0) give_spread({sum, squares, count}, call, sample, root);
}
template <bool sample, bool root>
constexpr Aggregate spread(const char* name) {
  return AggregateOf<Spread>::make<spread_step<1>, spread_value<sample, root>, spread_step<-1>>(name).in_batches(
      kernels::with<kernels::spread, sample, root>);
}

constexpr int packed_scale_bits = 5;

/// pg_numeric_packed(steps, operand...), for sql/optimize/rule_numeric.cpp: units and scale of the result in one integer, or NULL. The
/// steps are in postfix order: ? takes the next operand, a digit rounds to that scale, and +, - and * combine two results.
[[gnu::flatten]] void packed_numeric(const Call& call) {
  const ValueView first = call.count() > 0 ? call.view(0) : ValueView{};
  const auto* const steps = std::get_if<std::string_view>(&first);
  if (steps == nullptr) return;
  std::array<SmallDecimal, 6> stack;
  size_t depth = 0;
  int operand = 0;
  for (const char step : *steps) {
    const size_t takes = step == '?' ? 0 : step >= '0' && step <= '9' ? 1 : 2;
    if (depth < takes || depth - takes == stack.size()) return;
    depth -= takes;
    const auto result = takes == 0    ? small_decimal(call, ++operand)
                        : takes == 1  ? stack[depth].rounded(step - '0')
                        : step == '+' ? stack[depth].plus(stack[depth + 1])
                        : step == '-' ? stack[depth].minus(stack[depth + 1])
                                      : stack[depth].times(stack[depth + 1]);
    if (!result) return;
    stack[depth++] = *result;
  }
  if (int64_t shifted = 0; depth == 1 && !__builtin_mul_overflow(stack[0].units, 1 << packed_scale_bits, &shifted))
    call.give(shifted + stack[0].scale);
}

SmallDecimal unpacked_numeric(int64_t packed) {
  return {packed >> packed_scale_bits,
          std::min(static_cast<int>(packed & ((1 << packed_scale_bits) - 1)), SmallDecimal::scale_max)};
}

// Aggregates, which windows may take values away from.
struct Total {
  Decimal large;
  SmallDecimal small;  // the other part of the sum, which moves to `large` before it overflows
  int64_t count = 0;
  int64_t not_numbers = 0;
  int64_t infinities = 0;
  int64_t minus_infinities = 0;
  std::vector<int64_t> scales;  // how many of its values have each; the last is not zero

  void count_scale(size_t scale, int64_t more) {
    if (scale >= scales.size()) scales.resize(scale + 1);
    scales[scale] += more;
    while (!scales.empty() && scales.back() == 0) scales.pop_back();
  }
  Decimal sum() const {
    SmallDecimal::Buffer buffer;
    return large.plus(*Decimal::of(small.text(buffer)));
  }
};
/// With a second argument, an integer is a result of pg_numeric_packed().
template <bool away>
void total_step(Total& total, const Call& call) {
  if (call.null(0)) return;
  total.count += away ? -1 : 1;
  const auto small =
      call.count() > 1 && call.type(0) == SQLITE_INTEGER ? unpacked_numeric(call.integer(0)) : small_decimal(call, 0);
  if (const auto sum = !small ? std::nullopt : away ? total.small.minus(*small) : total.small.plus(*small)) {
    total.count_scale(small->scale, away ? -1 : 1);
    total.small = *sum;
  } else if (call.type(0) == SQLITE_TEXT && call.text(0) == no_number) {
    total.not_numbers += away ? -1 : 1;
  } else if (const auto infinite = infinite_numeric(call, 0)) {
    (*infinite > 0 ? total.infinities : total.minus_infinities) += away ? -1 : 1;
  } else if (SmallDecimal::Buffer buffer; const auto number = small ? Decimal::of(small->text(buffer)) : decimal(call, 0)) {
    total.count_scale(number->scale(), away ? -1 : 1);
    if (small) total.large = total.sum(), total.small = {};
    total.large = away ? total.large.minus(*number) : total.large.plus(*number);
  }
}
template <bool average>
void total_value(Total& total, const Call& call) {
  if (total.count == 0) return;
  const Decimal sum = total.sum().rounded(std::max(static_cast<int>(total.scales.size()) - 1, 0));
  if (total.not_numbers > 0 || (total.infinities > 0 && total.minus_infinities > 0)) return call.give(no_number);
  if (total.infinities + total.minus_infinities > 0) return call.give(infinity_text(total.infinities > 0 ? 1 : -1));
  call.give(average ? sum.divided_by(Decimal{total.count}) : sum);
}

/// sum(bigint). Clients of SQLite's dialect may have stored other values, which count as they do in its sum().
struct IntegerTotal {
  __extension__ __int128 whole = 0;
  double others = 0;
  int64_t count = 0;
};
template <int sign>
void integer_step(IntegerTotal& total, const Call& call) {
  if (call.null(0)) return;
  total.count += sign;
  if (call.type(0) == SQLITE_INTEGER) total.whole += decltype(total.whole){sign} * call.integer(0);
  else total.others += sign * call.real(0);
}
void integer_total(IntegerTotal& total, const Call& call) {
  if (total.count == 0) return;
  if (total.others == 0) return call.give(fmt::format("{}", total.whole));
  const auto sum = Decimal::of(static_cast<double>(total.whole) + total.others);
  sum ? call.give(*sum) : call.give(infinity_text(total.others));
}

/// SQLite compares the keys of a RANGE as doubles once they are too large for its integers.
SqlResult<codec::Value> frame_key(const Call& call) {
  if (const double size = std::abs(call.real(0)); size < 1e15 || std::isinf(size)) return codec::to_owned(call.view(0));
  return refuse("0A000", "a RANGE with an offset is not supported for numerics of more than 15 digits", "order by a bigint");
}

}  // namespace

constinit const FunctionList numeric_functions{
    Function{"pg_numeric", -1, entry<to_numeric>}.steadily().in_batches(kernels::to_numeric),
    Function{"pg_frame_key", 1, strict<frame_key>},
    Function{"pg_cents", 1, strict<cents_of_argument>},
    Function{"pg_of_cents", 1, strict<money_of_argument>},
    Function{"pg_number", 1, entry<to_number>}.steadily().in_batches(kernels::operation_kernel<batch::Op::to_number>),
    Function{"pg_number_beside", 2, entry<to_number_beside>}.steadily(),
    Function{"pg_numeric_order", 1, entry<numeric_order>},
    Function{"pg_spread", 5, strict<spread_of_sums>},
    Function{"pg_stored", 3, entry<to_stored>},
    Function{"pg_numeric_packed", -1, entry<packed_numeric>},
    Function{"pg_numeric_add", entry<small_first<&SmallDecimal::plus, extended<add_decimals, limit_of<std::plus<>>>>>}.in_batches(
        kernels::operation_kernel<batch::Op::decimal_add>),
    Function{"pg_numeric_subtract", entry<small_first<&SmallDecimal::minus, extended<subtract_decimals, limit_of<std::minus<>>>>>}
        .in_batches(kernels::operation_kernel<batch::Op::decimal_subtract>),
    Function{"pg_numeric_multiply", entry<small_first<&SmallDecimal::times, extended<multiply, limit_of<std::multiplies<>>>>>}
        .in_batches(kernels::operation_kernel<batch::Op::decimal_multiply>),
    Function{"pg_numeric_divide", entry<extended<by_divisor<divide>, limit_of_quotient>>}.in_batches(
        kernels::operation_kernel<batch::Op::decimal_divide>),
    Function{"pg_numeric_greatest", -1, entry<numeric_extreme<true>>}.in_batches(
        kernels::with<kernels::extreme, batch::Op::greater, codec::Collation::decimal>),
    Function{"pg_numeric_least", -1, entry<numeric_extreme<false>>}.in_batches(
        kernels::with<kernels::extreme, batch::Op::less, codec::Collation::decimal>),
    Function{"pg_numeric_modulo", entry<numeric_modulo>},
    Function{"pg_numeric_round", entry<extended<to_places<&Decimal::rounded>, limit_of_rounding>>}.in_batches(
        kernels::with<kernels::to_places, batch::Op::decimal_round>),
    Function{"pg_numeric_trunc", entry<extended<to_places<&Decimal::cut>, limit_of_rounding>>}.in_batches(
        kernels::with<kernels::to_places, batch::Op::decimal_truncate>),
    Function{"pg_numeric_floor", entry<extended<floor_of, limit_of_rounding>>}.in_batches(
        kernels::with<kernels::whole_numeric, false>),
    Function{"pg_numeric_ceil", entry<extended<ceiling_of, limit_of_rounding>>}.in_batches(
        kernels::with<kernels::whole_numeric, true>),
    Function{"pg_numeric_abs", entry<extended<absolute_of, limit_of_size>>}.in_batches(
        kernels::operation_kernel<batch::Op::decimal_absolute>),
    Function{"pg_numeric_sign", entry<extended<sign_of, limit_of_sign>>},
    Function{"pg_numeric_sqrt", entry<extended<square_root, limit_of_root>>},
    Function{"pg_numeric_power", strict<numeric_power>},
    Function{"pg_numeric_exp", strict<extended<decimal_exp, limit_of_exp>>},
    Function{"pg_numeric_ln", strict<extended<decimal_ln, limit_of_ln>>},
    Function{"pg_numeric_log", strict<numeric_log>},
    Function{"pg_divide", strict<plain_quotient>}.in_batches(kernels::operation_kernel<batch::Op::divide>),
    Function{"div", strict<extended<by_divisor<whole_quotient>, limit_of_quotient>>},
    Function{"gcd", strict<integer_common<false>>},
    Function{"lcm", strict<integer_common<true>>},
    Function{"pg_xor", entry<exclusive_or>},
    Function{"pg_numeric_gcd", entry<extended<numeric_common<false>, limit_of_divisors>>},
    Function{"pg_numeric_lcm", entry<extended<numeric_common<true>, limit_of_divisors>>},
    Function{"pg_shift_left", 3, strict<shift<true>>},
    Function{"pg_shift_right", 3, strict<shift<false>>},
    Function{"factorial", strict<factorial>},
    Function{"scale", strict<scale<false>>},
    Function{"min_scale", strict<scale<true>>},
    Function{"trim_scale", strict<extended<trim_scale, limit_of_rounding>>},
    Function{"width_bucket", 4, strict<width_bucket>},
    Function{"pg_modulo", strict<modulo>}.in_batches(kernels::operation_kernel<batch::Op::remainder>),
    Function{"pg_int2", 1, entry<to_integer<oid::int2>>}.steadily().in_batches(kernels::with<kernels::to_integer, 16>),
    Function{"pg_int4", 1, entry<to_integer<oid::int4>>}.steadily().in_batches(kernels::with<kernels::to_integer, 32>),
    Function{"pg_int8", 1, entry<to_integer<oid::int8>>}.steadily().in_batches(kernels::with<kernels::to_integer, 64>),
    Function{"pg_float4", 1, strict<to_real<oid::float4>>},
    Function{"pg_float8", 1, strict<to_real<oid::float8>>}.in_batches(kernels::to_float8),
    Function{"pg_stored_real", 1, strict<real_for_column>},
};
constinit const AggregateList numeric_aggregates{
    spread<true, true>("stddev"),
    spread<true, true>("stddev_samp"),
    spread<false, true>("stddev_pop"),
    spread<true, false>("variance"),
    spread<true, false>("var_samp"),
    spread<false, false>("var_pop"),
    AggregateOf<std::optional<int64_t>>::make<bits_step<std::bit_and<>>, bits_value>("bit_and"),
    AggregateOf<std::optional<int64_t>>::make<bits_step<std::bit_or<>>, bits_value>("bit_or"),
    AggregateOf<std::optional<int64_t>>::make<bits_step<std::bit_xor<>>, bits_value>("bit_xor"),
    AggregateOf<std::optional<std::string>>::make<bit_string_step<std::bit_and<>>, bit_string_value>("pg_bit_and"),
    AggregateOf<std::optional<std::string>>::make<bit_string_step<std::bit_or<>>, bit_string_value>("pg_bit_or"),
    AggregateOf<std::optional<std::string>>::make<bit_string_step<std::bit_xor<>>, bit_string_value>("pg_bit_xor"),
    AggregateOf<MoneySum>::make<money_step<1>, money_result, money_step<-1>>("pg_money_sum"),
    AggregateOf<IntegerTotal>::make<integer_step<1>, integer_total, integer_step<-1>>("pg_integer_sum")
        .in_batches(kernels::aggregate_kernel<batch::AggregateFunction::integer_sum>),
    AggregateOf<Total>::make<total_step<false>, total_value<false>, total_step<true>>("pg_numeric_sum", -1)
        .in_batches(kernels::aggregate_kernel<batch::AggregateFunction::decimal_sum>),
    AggregateOf<Total>::make<total_step<false>, total_value<true>, total_step<true>>("pg_numeric_avg", -1)
        .in_batches(kernels::numeric_average),
};

}  // namespace ddb::pg
