#include "shell/written_date.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>

#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

/// A text that is being read from its front.
class DateText {
 public:
  explicit DateText(std::string_view text) : rest_{text} {}

  bool ended() const { return rest_.empty(); }
  bool skip(std::string_view any_of) {
    if (ended() || !any_of.contains(rest_.front())) return false;
    return rest_.remove_prefix(1), true;
  }

  bool take_date() {
    const auto year = take(4, 9999);
    const auto month = year && skip("-") ? take(2, 12) : std::nullopt;
    const auto day = month && skip("-") ? take(2, 31) : std::nullopt;
    return day && (std::chrono::year{*year} / *month / *day).ok();
  }

  /// With its zone, if it has one.
  bool take_time() {
    if (!take(2, 24) || !skip(":") || !take(2, 59) || (skip(":") && !take(2, 59))) return false;
    if (skip("."))
      while (skip("0123456789")) {
      }
    skip(" ");
    if (skip("+-")) return take(2, 14) && (!skip(":") || take(2, 59));
    return skip("Zz"), true;
  }

 private:
  std::optional<int> take(size_t digits, int most) {
    const std::string_view text = rest_.substr(0, digits);
    if (text.size() < digits || !std::ranges::all_of(text, sql::is_digit)) return std::nullopt;
    rest_.remove_prefix(digits);
    int value = 0;
    std::from_chars(text.begin(), text.end(), value);
    return value <= most ? std::optional{value} : std::nullopt;
  }

  std::string_view rest_;
};

bool is_julian_day(std::string_view text) {
  constexpr double year_1 = 1'721'425.5, year_10000 = 5'373'484.5;
  double day = 0;
  return std::from_chars(text.begin(), text.end(), day).ptr == text.end() && day >= year_1 && day < year_10000;
}

}  // namespace

bool is_plain_date_or_time(std::string_view text) {
  if (DateText in{text}; in.take_date()) return in.ended() || (in.skip(" T") && in.take_time() && in.ended());
  if (DateText in{text}; in.take_time()) return in.ended();
  return is_julian_day(text) || text == "infinity" || text == "-infinity";
}

}  // namespace ddb::shell
