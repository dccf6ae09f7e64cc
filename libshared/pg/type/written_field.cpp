#include "pg/type/written_field.hpp"

#include <algorithm>
#include <array>

#include "pg/type/scan.hpp"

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
  using sql::is_digit;
  constexpr size_t fields_max = 25;
  std::vector<WrittenField> out;
  const auto next = [&] { return text.empty() ? '\0' : text.front(); };
  const auto skip = [&] { text.remove_prefix(1); };
  const auto take = [&](auto belongs) { return sql::to_lower(take_while(text, belongs)); };
  const auto numeric = [&]() -> WrittenField {
    std::string part = take(is_digit);
    if (next() == ':') return {FieldKind::time, part + take([](char c) { return is_digit(c) || c == ':' || c == '.'; })};
    const char mark = next();
    if (mark != '-' && mark != '/' && mark != '.') return {FieldKind::number, part};
    part += mark, skip();
    if (!is_digit(next()) && mark != '.')
      return {FieldKind::date, part + take([&](char c) { return is_digit(c) || is_ascii_letter(c) || c == mark; })};
    part += take(is_digit);
    if (next() != mark) return {mark == '.' ? FieldKind::number : FieldKind::date, part};
    return {FieldKind::date, part + take([&](char c) { return is_digit(c) || c == mark; })};
  };
  const auto word = [&]() -> WrittenField {
    std::string part = take(is_ascii_letter);
    const char mark = next();
    const bool joined = mark == '-' || mark == '/' || mark == '.' || mark == '_';
    const bool goes_on = (mark == '+' || is_digit(mark)) && !time_reader::stands_alone(part);
    if (!joined && !goes_on) return {FieldKind::word, part};
    return {FieldKind::date,
            part + take([](char c) { return is_digit(c) || is_ascii_letter(c) || std::string_view{"+-/_.:"}.contains(c); })};
  };
  while (!text.empty()) {
    if (out.size() == fields_max) return std::nullopt;
    const char c = next();
    const bool sign = c == '+' || c == '-';
    if (is_digit(c)) {
      out.push_back(numeric());
    } else if (c == '.') {
      skip();
      out.push_back({FieldKind::number, "." + take(is_digit)});
    } else if (is_ascii_letter(c)) {
      out.push_back(word());
    } else if (sign) {
      skip();
      (void)take(is_blank);
      if (is_digit(next()))
        out.push_back({FieldKind::zone, c + take([](char d) { return is_digit(d) || d == ':' || d == '.' || d == '-'; })});
      else if (is_ascii_letter(next())) out.push_back({FieldKind::word, c + take(is_ascii_letter)});
      else return std::nullopt;
    } else if (static_cast<unsigned char>(c) >= 0x80 || (static_cast<unsigned char>(c) < 0x20 && !is_blank(c))) {
      return std::nullopt;
    } else {
      skip();
    }
  }
  return out;
}

}  // namespace ddb::pg
