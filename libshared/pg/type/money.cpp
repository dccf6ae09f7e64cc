#include "pg/type/money.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "pg/type/decimal.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

constexpr int64_t cents_max = 999'999'999'999'999;

SqlResult<int64_t> cents_of(std::string_view text) {
  const size_t first = std::min(text.find_first_not_of(" \t\r\n$+-("), text.size());
  const size_t end = std::min(text.find_first_not_of("0123456789,.", first), text.size());
  const std::string_view before = text.substr(0, first), behind = text.substr(end);
  std::string digits = fmt::format("0{}", text.substr(first, end - first));
  std::erase(digits, ',');
  const auto amount = Decimal::of(digits);
  const auto signs = std::ranges::count_if(before, [](char c) { return c == '+' || c == '-' || c == '('; });
  if (!amount || signs > 1 || behind.find_first_not_of(" \t\r\n$+-)") != std::string_view::npos)
    return invalid_input("money", text);
  const auto cents = amount->times(Decimal{100}).rounded(0).integer();
  if (!cents) return refuse("22003", fmt::format("value \"{}\" is out of range for type money", text));
  return text.contains('-') || before.contains('(') ? -*cents : *cents;
}

std::string money_text(int64_t cents) {
  std::string whole = std::to_string(std::abs(cents / 100));
  for (size_t at = whole.size(); at > 3;) whole.insert(at -= 3, ",");
  return fmt::format("{}${}.{:02}", cents < 0 ? "-" : "", whole, std::abs(cents % 100));
}

SqlResult<codec::Value> money_of_cents(int64_t cents) {
  if (cents % 100 != 0 && (cents < -cents_max || cents > cents_max))
    return refuse("22003", "money out of range: with cents it has at most 15 digits", "use numeric for larger amounts");
  return cents % 100 == 0 ? codec::Value{cents / 100} : codec::Value{static_cast<double>(cents) / 100};
}

std::optional<int64_t> cents_in(const codec::ValueView& stored) {
  if (int64_t exact = 0;
      std::holds_alternative<int64_t>(stored) && !__builtin_mul_overflow(std::get<int64_t>(stored), 100, &exact))
    return exact;
  const double cents = real_in(stored).value_or(NAN) * 100;
  return std::abs(cents) < cents_max + 1 ? std::optional<int64_t>{std::llround(cents)} : std::nullopt;
}

}  // namespace ddb::pg
