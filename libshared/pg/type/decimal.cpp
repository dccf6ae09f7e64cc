#include "pg/type/decimal.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

#include "base/assert.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

namespace {

// Whole numbers as digits without leading zeros; empty: 0.

std::string without_zeros(std::string digits) {
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size()));
  return digits;
}

std::strong_ordering compare(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return a.size() <=> b.size();
  return a <=> b;
}

/// With the `sign` -1 the difference, of a number and one that is not greater.
std::string sum(std::string_view a, std::string_view b, int sign = 1) {
  sql::spend(a.size());
  std::string out(std::max(a.size(), b.size()) + 1, '0');
  int carry = 0;
  for (size_t i = 1; i <= out.size(); ++i) {
    const int digit = carry + (i <= a.size() ? a[a.size() - i] - '0' : 0) + sign * (i <= b.size() ? b[b.size() - i] - '0' : 0);
    carry = digit < 0 ? -1 : digit > 9 ? 1 : 0;
    out[out.size() - i] = static_cast<char>('0' + digit - 10 * carry);
  }
  DDB_ASSERT(carry == 0);
  return without_zeros(std::move(out));
}

/// Nine digits at a time.
std::string product(std::string_view a, std::string_view b) {
  constexpr size_t width = 9;
  constexpr uint64_t base = 1'000'000'000;
  const auto limbs_of = [](std::string_view digits) {  // the lowest first
    std::vector<uint64_t> limbs((digits.size() + width - 1) / width);
    for (size_t left = digits.size(); const char digit : digits) {
      uint64_t& limb = limbs[--left / width];
      limb = 10 * limb + static_cast<uint64_t>(digit - '0');
    }
    return limbs;
  };
  const std::vector<uint64_t> x = limbs_of(a), y = limbs_of(b);
  std::vector<uint64_t> total(x.size() + y.size());
  for (size_t i = 0; i < x.size(); ++i) {
    sql::spend(y.size());
    for (size_t j = 0; j < y.size(); ++j) {
      total[i + j] += x[i] * y[j];
      total[i + j + 1] += total[i + j] / base;
      total[i + j] %= base;
    }
  }
  std::string out(total.size() * width, '0');
  for (size_t i = 0; i < out.size(); total[i++ / width] /= 10)
    out[out.size() - 1 - i] = static_cast<char>('0' + total[i / width] % 10);
  return without_zeros(std::move(out));
}

/// The whole part, and what is left.
std::string quotient(std::string_view a, std::string_view b, std::string& rest) {
  std::string out;
  rest.clear();
  if (uint64_t divisor = 0, left = 0; b.size() <= 18) {  // ten times the remainder fits 64 bits
    std::from_chars(b.data(), b.data() + b.size(), divisor);
    for (const char digit : a) {
      left = 10 * left + static_cast<uint64_t>(digit - '0');
      out += static_cast<char>('0' + left / divisor);
      left %= divisor;
    }
    if (left > 0) rest = std::to_string(left);
    return without_zeros(std::move(out));
  }
  for (const char digit : a) {
    if (!rest.empty() || digit != '0') rest += digit;
    char count = '0';
    for (; compare(rest, b) >= 0; ++count) rest = sum(rest, b, -1);
    DDB_ASSERT(count <= '9');
    out += count;
  }
  return without_zeros(std::move(out));
}

}  // namespace

Decimal::Decimal(int64_t whole) : minus_{whole < 0}, digits_{std::to_string(whole)} {
  digits_ = without_zeros(minus_ ? digits_.substr(1) : std::move(digits_));
}

Decimal::Decimal(bool minus, std::string digits, int scale)
    : minus_{minus && !digits.empty()}, digits_{std::move(digits)}, scale_{scale} {}

std::optional<Decimal> Decimal::of(std::string_view text) {
  const bool minus = text.starts_with('-');
  if (minus || text.starts_with('+')) text.remove_prefix(1);
  const size_t exponent_at = text.find_first_of("eE");
  int exponent = 0;
  if (exponent_at != text.npos) {
    exponent =
        number_in<int>(text.substr(exponent_at + (text.substr(exponent_at + 1).starts_with('+') ? 2 : 1))).value_or(INT32_MAX);
    if (exponent > 2 * scale_max || exponent < -2 * scale_max) return std::nullopt;
    text = text.substr(0, exponent_at);
  }
  const size_t point = std::min(text.find('.'), text.size());
  std::string digits{text.substr(0, point)};
  const std::string_view fraction = point < text.size() ? text.substr(point + 1) : std::string_view{};
  digits += fraction;
  if (digits.empty() || digits.find_first_not_of("0123456789") != digits.npos) return std::nullopt;
  int scale = static_cast<int>(std::min<size_t>(fraction.size(), 4 * scale_max)) - exponent;
  if (scale < 0) digits.append(static_cast<size_t>(-scale), '0'), scale = 0;
  Decimal out{minus, without_zeros(std::move(digits)), scale};
  if (out.scale_ > scale_max || out.whole_digits() > scale_max) return std::nullopt;
  return out;
}

std::optional<Decimal> Decimal::of(double number) {
  if (!std::isfinite(number)) return std::nullopt;
  char digits[32];
  const auto done = std::to_chars(digits, digits + sizeof digits, number, std::chars_format::scientific);
  return of(std::string_view{digits, done.ptr});
}

std::string Decimal::text() const {
  std::string out = digits_;
  const auto behind = static_cast<size_t>(scale_);
  if (out.size() <= behind) out.insert(0, behind + 1 - out.size(), '0');
  if (behind > 0) out.insert(out.size() - behind, ".");
  return minus_ ? "-" + out : out;
}

std::string Decimal::digits_at(int scale) const {
  DDB_ASSERT(scale >= scale_);
  return digits_.empty() ? digits_ : digits_ + std::string(static_cast<size_t>(scale - scale_), '0');
}

Decimal Decimal::cut(int scale) const {
  if (scale >= scale_) return {minus_, digits_at(scale), scale};
  const auto gone = static_cast<size_t>(scale_ - scale);
  std::string kept = digits_.substr(0, digits_.size() - std::min(gone, digits_.size()));
  if (scale < 0 && !kept.empty()) kept.append(static_cast<size_t>(-scale), '0');
  return {minus_, std::move(kept), std::max(scale, 0)};
}

Decimal Decimal::rounded(int scale) const {
  if (scale >= scale_) return cut(scale);
  const auto gone = static_cast<size_t>(scale_ - scale);
  Decimal kept = cut(scale);
  if (gone > digits_.size() || digits_[digits_.size() - gone] < '5') return kept;
  return {minus_, sum(kept.digits_, power_of_ten(std::max(-scale, 0)).digits_), kept.scale_};
}

std::optional<int64_t> Decimal::integer() const { return number_in<int64_t>(cut(0).text()); }

Decimal Decimal::floor() const { return *this < cut(0) ? cut(0).minus(Decimal{1}) : cut(0); }

Decimal Decimal::negated() const { return {!minus_, digits_, scale_}; }

Decimal Decimal::plus(const Decimal& other) const {
  const int scale = std::max(scale_, other.scale_);
  const std::string a = digits_at(scale);
  const std::string b = other.digits_at(scale);
  if (minus_ == other.minus_) return {minus_, sum(a, b), scale};
  const bool greater = compare(a, b) >= 0;
  return {greater ? minus_ : other.minus_, greater ? sum(a, b, -1) : sum(b, a, -1), scale};
}

Decimal Decimal::times(const Decimal& other) const {
  return {minus_ != other.minus_, product(digits_, other.digits_), scale_ + other.scale_};
}

Decimal Decimal::divided_by(const Decimal& divisor, int scale) const {
  // One digit more than wanted, by which it is rounded.
  const int shift = scale + 1 + divisor.scale_ - scale_;
  std::string dividend = digits_;
  if (!dividend.empty()) dividend.resize(static_cast<size_t>(std::max<int64_t>(std::ssize(dividend) + shift, 0)), '0');
  std::string rest;
  return Decimal{minus_ != divisor.minus_, quotient(dividend, divisor.digits_, rest), scale + 1}.rounded(scale);
}

/// select_div_scale() of numeric.c, whose digits are to base 10000.
Decimal Decimal::divided_by(const Decimal& divisor) const {
  constexpr int group = 4;
  const auto first = [](const Decimal& of) {  // the place of its first digit to that base, and this
    if (of.digits_.empty()) return std::pair{0, 0};
    const int exponent = of.whole_digits() - 1;
    const int weight = exponent >= 0 ? exponent / group : -((group - 1 - exponent) / group);
    std::string digit = of.digits_.substr(0, static_cast<size_t>(exponent - weight * group + 1));
    digit.resize(static_cast<size_t>(exponent - weight * group + 1), '0');
    return std::pair{weight, std::stoi(digit)};
  };
  const auto [weight, digit] = first(*this);
  const auto [divisor_weight, divisor_digit] = first(divisor);
  const int places = weight - divisor_weight - (digit <= divisor_digit ? 1 : 0);
  return divided_by(divisor, std::clamp(std::max({16 - places * group, scale_, divisor.scale_}), 0, rounded_scale_max));
}

Decimal Decimal::remainder(const Decimal& divisor) const {
  const int scale = std::max(scale_, divisor.scale_);
  std::string rest;
  (void)quotient(digits_at(scale), divisor.digits_at(scale), rest);
  return {minus_, std::move(rest), scale};
}

Decimal Decimal::square_root() const {
  constexpr int group = 4;
  const int exponent = whole_digits() - 1;
  const int weight = digits_.empty() ? 0 : exponent >= 0 ? exponent / group : -((group - 1 - exponent) / group);
  const int places = weight >= 0 ? weight * group / 2 + 1 : 1 - (1 - weight * group) / 2;
  const int scale = std::clamp(std::max(16 - places, scale_), 0, rounded_scale_max);
  if (digits_.empty()) return {false, {}, scale};
  // Newton's method from above: it falls until it is there.
  const int exact = scale + 2;
  Decimal root = power_of_ten(std::max(whole_digits(), 0) / 2 + 1);
  while (!root.is_zero()) {
    const Decimal next = root.plus(divided_by(root, exact)).divided_by(Decimal{2}, exact);
    if (next >= root) break;
    root = next;
  }
  // Its last digits are rounded already, so a half there may be a little less.
  const Decimal rounded = root.rounded(scale), half = rounded.minus({false, "5", scale + 1});
  return !rounded.is_zero() && half.times(half) > *this ? rounded.minus({false, "1", scale}) : rounded;
}

std::strong_ordering Decimal::operator<=>(const Decimal& other) const {
  if (minus_ != other.minus_) return minus_ ? std::strong_ordering::less : std::strong_ordering::greater;
  const int scale = std::max(scale_, other.scale_);
  const auto order = compare(digits_at(scale), other.digits_at(scale));
  return minus_ ? 0 <=> order : order;
}

}  // namespace ddb::pg
