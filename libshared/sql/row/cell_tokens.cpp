#include "sql/row/cell_tokens.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>

#include "sql/parse/lexer.hpp"
#include "sql/row/ranges.hpp"

namespace ddb::sql {

namespace {

template <class Number>
std::optional<Number> whole_text_as(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
}

/// Of 2024-05-01 or 2024-05-01 10:00:00 in UTC, without the fraction.
std::optional<double> seconds_of_moment(std::string_view text) {
  constexpr std::string_view form = "0000-00-00 00:00:00";
  constexpr size_t date_size = 10;
  if (text.ends_with("+00")) text.remove_suffix(3);
  if (text.size() > form.size() && text[form.size()] == '.' && text.find_first_not_of("0123456789", form.size() + 1) == text.npos)
    text = text.substr(0, form.size());
  const auto fits = [](char given, char wanted) { return wanted == '0' ? given >= '0' && given <= '9' : given == wanted; };
  if (!std::ranges::equal(text, text.size() == date_size ? form.substr(0, date_size) : form, fits)) return std::nullopt;
  const auto field = [&](size_t at, size_t size) {
    return at < text.size() ? *whole_text_as<unsigned>(text.substr(at, size)) : 0;
  };
  const std::chrono::year_month_day date{std::chrono::year{static_cast<int>(field(0, 4))}, std::chrono::month{field(5, 2)},
                                         std::chrono::day{field(8, 2)}};
  if (!date.ok() || field(11, 2) > 23 || field(14, 2) > 59 || field(17, 2) > 59) return std::nullopt;
  const auto days = static_cast<double>(std::chrono::sys_days{date}.time_since_epoch().count());
  return days * 86'400 + field(11, 2) * 3600 + field(14, 2) * 60 + field(17, 2);
}

/// A greater value never has a lower place.
std::optional<uint64_t> place_on_line(const std::optional<std::string>& value) {
  if (!value) return std::nullopt;
  const auto number = whole_text_as<double>(*value).or_else([&] { return seconds_of_moment(*value); });
  if (!number) return std::nullopt;
  if (std::isnan(*number)) return UINT64_MAX;
  const auto bits = std::bit_cast<uint64_t>(*number + 0.0);  // makes -0 positive
  return bits >> 63 != 0 ? ~bits : bits | uint64_t{1} << 63;
}

/// nullopt: that end is open, or cannot be read.
std::array<std::optional<uint64_t>, 2> places_of_ends(std::string_view range) {
  const bool has_ends = range.starts_with('[') || range.starts_with('(');
  const auto [lower, upper] = has_ends ? written_ends(range) : RangeEnds{std::string{range}, std::string{range}};
  return {place_on_line(lower), place_on_line(upper)};
}

std::string cell_at(uint64_t place, int digits) {
  std::string cell = "r";
  for (int bit = 63; bit > 63 - digits; --bit) cell += (place >> bit & 1) != 0 ? '1' : '0';
  return cell;
}

}  // namespace

std::string network_cell(std::string_view network) {
  const size_t slash = std::min(network.find('/'), network.size());
  const std::string host{network.substr(0, slash)};
  const bool is_long = host.contains(':');
  const unsigned bits = is_long ? 128 : 32;
  const auto prefix = slash < network.size() ? whole_text_as<unsigned>(network.substr(slash + 1)) : bits;
  std::array<uint8_t, 16> bytes{};
  if (!prefix || *prefix > bits || host.contains('\0') ||
      inet_pton(is_long ? AF_INET6 : AF_INET, host.c_str(), bytes.data()) != 1)
    return {};
  std::string cell = is_long ? "6" : "4";
  for (unsigned bit = 0; bit < *prefix; ++bit) cell += (bytes.at(bit / 8) >> (7 - bit % 8) & 1) != 0 ? '1' : '0';
  return cell;
}

std::vector<std::string> cells_of_range(std::string_view range) {
  if (equal_nocase(range, "empty")) return {std::string{empty_range_cell}};
  const auto [lower, upper] = places_of_ends(range);
  const uint64_t low = lower.value_or(0), high = upper.value_or(UINT64_MAX);
  if ((!lower && !upper) || low > high) return {""};
  const int digits = std::countl_zero(high - low);
  std::vector cells{cell_at(low, digits), cell_at(high, digits)};
  if (cells.front() == cells.back()) cells.pop_back();
  return cells;
}

std::optional<std::string> cell_of_an_end(std::string_view range) {
  const auto [lower, upper] = places_of_ends(range);
  return lower || upper ? std::optional{cell_at(lower ? *lower : *upper, 64)} : std::nullopt;
}

}  // namespace ddb::sql
