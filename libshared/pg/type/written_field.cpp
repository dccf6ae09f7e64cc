#include "pg/type/written_field.hpp"

#include <algorithm>
#include <array>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace time_reader {

std::optional<int> month_of(std::string_view word) {
  static constexpr std::array<std::string_view, 12> names{"january", "february", "march",     "april",   "may",      "june",
                                                          "july",    "august",   "september", "october", "november", "december"};
  if (word == "sept") return 9;
  const auto* const found = std::ranges::find_if(names, [&](auto name) { return name == word || name.substr(0, 3) == word; });
  return found == names.end() ? std::nullopt : std::optional{static_cast<int>(found - names.begin()) + 1};
}

bool is_weekday(std::string_view word) {
  static constexpr std::array<std::string_view, 18> names{"sun",    "mon",     "tue",       "tues",     "wed",    "weds",
                                                          "thu",    "thur",    "thurs",     "fri",      "sat",    "sunday",
                                                          "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
  return std::ranges::count(names, word) > 0;
}

bool is_julian(std::string_view word) { return word == "j" || word == "jd" || word == "julian"; }

namespace {

/// Behind which digits begin another field: elsewhere they belong to the name of a zone.
bool stands_alone(std::string_view word) {
  static constexpr std::array<std::string_view, 20> others{"t",     "h",        "m",         "s",        "d",     "y",  "mm",
                                                           "am",    "pm",       "ad",        "bc",       "at",    "on", "now",
                                                           "today", "tomorrow", "yesterday", "allballs", "epoch", "dow"};
  return month_of(word) || is_weekday(word) || is_julian(word) || std::ranges::count(others, word) > 0;
}

}  // namespace
}  // namespace time_reader

std::optional<std::vector<WrittenField>> written_fields(std::string_view text) {
  using FieldKind = WrittenField::Kind;
  using time_reader::is_digit;
  using time_reader::is_letter;
  using time_reader::is_space;
  constexpr size_t fields_max = 25;
  std::vector<WrittenField> out;
  size_t at = 0;
  const auto next = [&] { return at < text.size() ? text[at] : '\0'; };
  const auto take_while = [&](auto belongs) {
    const size_t first = at;
    while (at < text.size() && belongs(text[at])) ++at;
    return sql::to_lower(text.substr(first, at - first));
  };
  const auto numeric = [&]() -> WrittenField {
    std::string part = take_while(is_digit);
    if (next() == ':') return {FieldKind::time, part + take_while([](char c) { return is_digit(c) || c == ':' || c == '.'; })};
    const char mark = next();
    if (mark != '-' && mark != '/' && mark != '.') return {FieldKind::number, part};
    part += text[at++];
    if (!is_digit(next()) && mark != '.')
      return {FieldKind::date, part + take_while([&](char c) { return is_digit(c) || is_letter(c) || c == mark; })};
    part += take_while(is_digit);
    if (next() != mark) return {mark == '.' ? FieldKind::number : FieldKind::date, part};
    return {FieldKind::date, part + take_while([&](char c) { return is_digit(c) || c == mark; })};
  };
  const auto word = [&]() -> WrittenField {
    std::string part = take_while(is_letter);
    const char mark = next();
    const bool joined = mark == '-' || mark == '/' || mark == '.' || mark == '_';
    const bool goes_on = (mark == '+' || is_digit(mark)) && !time_reader::stands_alone(part);
    if (!joined && !goes_on) return {FieldKind::word, part};
    return {FieldKind::date,
            part + take_while([](char c) { return is_digit(c) || is_letter(c) || std::string_view{"+-/_.:"}.contains(c); })};
  };
  while (at < text.size()) {
    if (out.size() == fields_max) return std::nullopt;
    const char c = text[at];
    const bool sign = c == '+' || c == '-';
    if (is_digit(c)) {
      out.push_back(numeric());
    } else if (c == '.') {
      ++at;
      out.push_back({FieldKind::number, "." + take_while(is_digit)});
    } else if (is_letter(c)) {
      out.push_back(word());
    } else if (sign) {
      ++at;
      (void)take_while(is_space);
      if (is_digit(next()))
        out.push_back({FieldKind::zone, c + take_while([](char d) { return is_digit(d) || d == ':' || d == '.' || d == '-'; })});
      else if (is_letter(next())) out.push_back({FieldKind::word, c + take_while(is_letter)});
      else return std::nullopt;
    } else if (static_cast<unsigned char>(c) >= 0x80 || (static_cast<unsigned char>(c) < 0x20 && !is_space(c))) {
      return std::nullopt;
    } else {
      ++at;
    }
  }
  return out;
}

}  // namespace ddb::pg
