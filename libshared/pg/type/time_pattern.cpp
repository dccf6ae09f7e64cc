#include "pg/type/time_pattern.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <vector>

#include "pg/type/datetime.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/pattern_parts.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/written_time.hpp"

namespace ddb::pg {

namespace time_pattern {
namespace {

using sql::is_digit;

/// What a text has said so far; zero: nothing, as in PostgreSQL.
struct Said {
  int hour = 0, minute = 0, second = 0, second_of_day = 0, millisecond = 0, microsecond = 0;
  int year = 0, year_digits = 0, century = 0, month = 0, day = 0, day_of_year = 0, weekday = 0, week = 0, week_of_month = 0;
  int julian = 0;
  int precision = 6;  // digits of a second that are kept
  int afternoon = 0, before_christ = 0;
  int zone_sign = 0, zone_hour = 0, zone_minute = 0;
  bool twelve_hours = false;
};

// Traits of words. A text cannot have both the numbers of ISO's weeks and those of months.
constexpr uint8_t gregorian = 1, iso = 2;
constexpr uint8_t lettered = 4;  // it need not begin with a digit
constexpr uint8_t dated = 8;     // an interval has none

struct Meaning {
  std::array<std::string_view, 6> spellings = {};
  uint8_t traits = 0;
  int Said::* number = nullptr;  // where it is read into, if that is all
  size_t digits = 0;             // of that number; zero: as many as the spelling has letters

  /// By its first spelling. Text between words has none.
  bool is(std::string_view word) const { return spellings.front() == word; }
  bool is_text() const { return spellings.front().empty(); }
};

/// Longer spellings come before those that they begin with.
constexpr std::array meanings{
    Meaning{{"AD", "BC"}, lettered | dated},
    Meaning{{"A.D.", "B.C."}, lettered | dated},
    Meaning{{"AM", "PM"}, lettered},
    Meaning{{"A.M.", "P.M."}, lettered},
    Meaning{{"CC"}, 0, &Said::century},
    Meaning{{"DAY", "Day"}, gregorian | lettered | dated},
    Meaning{{"DDD"}, gregorian, &Said::day_of_year},
    Meaning{{"DD"}, gregorian, &Said::day},
    Meaning{{"DY", "Dy"}, gregorian | lettered | dated},
    Meaning{{"D"}, gregorian | dated, &Said::weekday},
    Meaning{{"FF1", "FF2", "FF3", "FF4", "FF5", "FF6"}},
    Meaning{{"FX"}, lettered},
    Meaning{{"HH24"}, 0, &Said::hour, 2},
    Meaning{{"HH12", "HH"}},
    Meaning{{"IDDD"}, iso, &Said::day_of_year, 3},
    Meaning{{"ID"}, iso | dated},
    Meaning{{"IW"}, iso, &Said::week},
    Meaning{{"IYYY", "IYY", "IY", "I"}, iso},
    Meaning{{"J"}, 0, &Said::julian},
    Meaning{{"MI"}, 0, &Said::minute},
    Meaning{{"MM"}, gregorian, &Said::month},
    Meaning{{"MONTH", "Month"}, gregorian | lettered | dated},
    Meaning{{"MON", "Mon"}, gregorian | lettered | dated},
    Meaning{{"MS"}},
    Meaning{{"US"}},
    Meaning{{"OF"}, lettered | dated},
    Meaning{{"Q"}},
    Meaning{{"RM"}, gregorian | lettered},
    Meaning{{"SSSSS", "SSSS"}, 0, &Said::second_of_day},
    Meaning{{"SS"}, 0, &Said::second},
    Meaning{{"TZH"}, lettered | dated},
    Meaning{{"TZM"}, dated},
    Meaning{{"TZ"}, lettered | dated},
    Meaning{{"WW"}, gregorian, &Said::week},
    Meaning{{"W"}, gregorian, &Said::week_of_month},
    Meaning{{"Y,YYY"}, gregorian},
    Meaning{{"YYYY", "YYY", "YY", "Y"}, gregorian},
};

constexpr std::array<std::string_view, 12> month_names{"January", "February", "March",     "April",   "May",      "June",
                                                       "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<std::string_view, 7> day_names{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"};

struct Node : Meaning {
  std::string text = {};    // as it is written
  bool fill = false;        // FM: without what fills it up
  bool translated = false;  // TM: names of the session's language, which is English, without that either
  std::string ending = {};  // TH or th
};

/// nullopt: no word comes next.
std::optional<Node> take_word(std::string_view& format) {
  for (const Meaning& meaning : meanings)
    for (size_t i = 0; i < meaning.spellings.size() && !meaning.spellings[i].empty(); ++i)
      if (begins_with_word(format, meaning.spellings[i]))
        return Node{meaning, std::string{take_characters(format, std::ssize(meaning.spellings[i]))}};
  return std::nullopt;
}

std::vector<Node> nodes_of(std::string_view format) {
  std::vector<Node> out;
  while (!format.empty()) {
    const bool fill = take_prefix(format, "FM") || take_prefix(format, "fm");
    const bool translated = !fill && (take_prefix(format, "TM") || take_prefix(format, "tm"));
    if (auto node = take_word(format)) {
      node->fill = fill, node->translated = translated;
      node->ending = take_prefix(format, "TH") ? "TH" : take_prefix(format, "th") ? "th" : "";
      take_prefix(format, "SP");
      out.push_back(*std::move(node));
    } else if (!format.empty()) {
      for (std::string& text : take_pattern_text(format)) out.push_back({{}, std::move(text)});
    }
  }
  return out;
}

bool has_trait(const std::vector<Node>& nodes, uint8_t trait) {
  return std::ranges::any_of(nodes, [trait](const Node& node) { return (node.traits & trait) != 0; });
}

/// A time or an interval taken apart, of which each may be negative.
struct Fields {
  Fields(const ShownTime& shown) : calendar{shown.wall}, zone{shown.zone}, ahead{shown.ahead} {}
  Fields(const Interval& of)
      : interval{true},
        year{of.months / 12},
        month{of.months % 12},
        day{of.days},
        day_of_year{of.months * 30 + of.days},
        time{of.microseconds} {}

  int64_t in_era(int64_t of) const { return of > 0 || interval ? of : 1 - of; }

  bool interval = false;
  MomentParts calendar{0};  // of a time
  int64_t year = calendar.date.year, month = calendar.date.month, day = calendar.date.day;
  int64_t day_of_year = calendar.day_of_year(), time = calendar.time;
  int64_t hour = time / 3'600'000'000, minute = time / 60'000'000 % 60, second = time / 1'000'000 % 60;
  int64_t microsecond = time % 1'000'000;
  std::string zone;
  int32_t ahead = 0;
};

/// With zeros before it; a minus is a place more.
std::string padded(int64_t value, int width) {
  return fmt::format("{:0{}}", value, width == 0 ? 0 : width + (value < 0 ? 1 : 0));
}

/// The same where the minus takes one of the places.
std::string within(int64_t value, int width) { return fmt::format("{:0{}}", value, width); }

/// In the case that the pattern has: MONTH, Month or month.
std::string in_case(std::string_view name, std::string_view pattern) {
  const auto upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  if (!upper(pattern.front())) return sql::to_lower(name);
  return pattern.size() > 1 && upper(pattern[1]) ? upper_letters(name) : std::string{name};
}
std::string in_case_of(std::string_view name, std::string_view pattern) {
  return in_case(name, pattern.front() >= 'a' ? "x" : "XX");
}

std::string roman_month_of(const Fields& at, const Node& node) {
  if (at.month == 0 && at.year == 0) return {};
  const int64_t month = at.month == 0 ? (at.year > 0 ? 12 : 1) : at.month < 0 ? 13 + at.month : at.month;
  return fmt::format("{:<{}}", in_case_of(roman_numeral(month), node.text), node.fill ? 0 : 4);
}

std::string century_of(const Fields& at, const Node& node) {
  const int64_t century = at.interval ? at.year / 100 : at.year > 0 ? (at.year - 1) / 100 + 1 : at.year / 100 - 1;
  return std::abs(century) <= 99 ? padded(century, node.fill ? 0 : 2) : std::to_string(century);
}

/// The last digits of a year, as many as the pattern has.
std::string year_of(int64_t year, const Node& node) {
  const int size = static_cast<int>(std::ranges::count_if(node.text, [](char c) { return (c | 32) == 'y' || (c | 32) == 'i'; }));
  static constexpr std::array<int64_t, 5> powers{1, 10, 100, 1000, INT64_MAX};
  return padded(year % powers[static_cast<size_t>(size)], node.fill || size == 1 ? 0 : size);
}

std::string shown(const Fields& at, const Node& node) {
  if (node.is_text()) return node.text;
  const int two = node.fill ? 0 : 2;
  const int32_t ahead = std::abs(at.ahead);
  const char east = at.ahead < 0 ? '-' : '+';
  const auto name = [&](std::string_view whole) {
    return fmt::format("{:<{}}", in_case(whole, node.text), node.fill || node.translated ? 0 : 9);
  };
  const auto month = static_cast<size_t>(at.month - 1);
  if (node.is("AD")) return in_case_of(at.year > 0 ? "ad" : "bc", node.text);
  if (node.is("A.D.")) return in_case_of(at.year > 0 ? "a.d." : "b.c.", node.text);
  if (node.is("AM")) return in_case_of(at.hour % 24 >= 12 ? "pm" : "am", node.text);
  if (node.is("A.M.")) return in_case_of(at.hour % 24 >= 12 ? "p.m." : "a.m.", node.text);
  if (node.is("CC")) return century_of(at, node);
  if (node.is("DAY")) return name(day_names[at.calendar.weekday()]);
  if (node.is("DY")) return in_case(day_names[at.calendar.weekday()].substr(0, 3), node.text);
  if (node.is("MONTH")) return name(month_names[month]);
  if (node.is("MON")) return in_case(month_names[month].substr(0, 3), node.text);
  if (node.is("DDD")) return within(at.day_of_year, node.fill ? 0 : 3);
  if (node.is("IDDD")) return within((at.calendar.week() - 1) * 7 + at.calendar.iso_weekday(), node.fill ? 0 : 3);
  if (node.is("DD")) return within(at.day, two);
  if (node.is("D")) return std::to_string(at.calendar.weekday() + 1);
  if (node.is("ID")) return std::to_string(at.calendar.iso_weekday());
  if (node.is("FF1")) return fmt::format("{:06}", at.microsecond).substr(0, static_cast<size_t>(node.text.back() - '0'));
  if (node.is("FX")) return "";
  if (node.is("HH24")) return padded(at.hour, two);
  if (node.is("HH12")) return padded(at.hour % 12 == 0 ? 12 : at.hour % 12, two);
  if (node.is("IW")) return within(at.calendar.week(), two);
  if (node.is("IYYY")) return year_of(at.in_era(at.calendar.thursday().date.year), node);
  if (node.is("J")) return std::to_string(at.calendar.days + julian_day_at_2000);
  if (node.is("MI")) return padded(at.minute, two);
  if (node.is("MM")) return padded(at.month, two);
  if (node.is("MS")) return fmt::format("{:03}", at.microsecond / 1000);
  if (node.is("US")) return fmt::format("{:06}", at.microsecond);
  if (node.is("OF"))
    return fmt::format("{}{}{}", east, padded(ahead / 3600, two),
                       ahead % 3600 == 0 ? "" : fmt::format(":{:02}", ahead % 3600 / 60));
  if (node.is("Q")) return at.month == 0 ? "" : std::to_string((at.month - 1) / 3 + 1);
  if (node.is("RM")) return roman_month_of(at, node);
  if (node.is("SSSSS")) return std::to_string((at.hour * 60 + at.minute) * 60 + at.second);
  if (node.is("SS")) return padded(at.second, two);
  if (node.is("TZH")) return fmt::format("{}{:02}", east, ahead / 3600);
  if (node.is("TZM")) return fmt::format("{:02}", ahead % 3600 / 60);
  if (node.is("TZ")) return node.text == "tz" ? sql::to_lower(at.zone) : at.zone;
  if (node.is("WW")) return within((at.day_of_year - 1) / 7 + 1, two);
  if (node.is("W")) return std::to_string((at.day - 1) / 7 + 1);
  if (node.is("Y,YYY")) return fmt::format("{},{:03}", at.in_era(at.year) / 1000, at.in_era(at.year) % 1000);
  return year_of(at.in_era(at.year), node);
}

std::string written(const Fields& at, const std::vector<Node>& nodes) {
  std::string out;
  for (const Node& node : nodes) {
    const std::string text = shown(at, node);
    out += text;
    if (!node.ending.empty() && !text.empty() && text.back() >= '0' && text.back() <= '9')
      out += in_case_of(ordinal_ending(text), node.ending);
  }
  return out;
}

// Reading.

/// ASCII that is neither a letter nor a digit.
constexpr bool is_separator(char c) { return c > 0x20 && c < 0x7f && !is_digit(c) && !is_ascii_letter(c); }

/// By the rules of PostgreSQL's DCH_from_char() (formatting.c).
class Reader {
 public:
  Reader(std::string_view text, std::vector<Node> nodes, Matching matching)
      : text_{text}, nodes_{std::move(nodes)}, is_standard_{matching == Matching::standard} {}

  SqlResult<Said> read() {
    size_t i = 0;
    for (; i < nodes_.size() && !done() && !error_; ++i) {
      const bool text = nodes_[i].is_text();
      if (!exact_ && !nodes_[i].is("FX") && (!text || i == 0)) skipped_ += skip_spaces();
      if (text) {
        text_between(nodes_[i]);
        continue;
      }
      field(i);
      if (!exact_) skipped_ = skip_spaces();
    }
    if (is_standard_ && i < nodes_.size()) fail("input string is too short for datetime format");
    if (is_standard_ && (skip_spaces(), !done())) fail("trailing characters remain in input string after datetime format");
    if (error_) return std::unexpected(*std::move(error_));
    return said_;
  }

 private:
  char next() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool done() const { return at_ >= text_.size(); }
  int skip_spaces() {
    const size_t first = at_;
    while (is_blank(next())) ++at_;
    return static_cast<int>(at_ - first);
  }
  void skip_character() { at_ = behind_characters(text_, at_, 1); }
  void fail(std::string message, SqlState state = "22007") {
    if (!error_) error_ = refuse(state, std::move(message)).error();
  }

  /// Whether a number's end is seen by what follows: else it has all its digits.
  bool ends_at_separator(size_t i) const {
    if (!nodes_[i].ending.empty() || i + 1 == nodes_.size()) return true;
    const Node& following = nodes_[i + 1];
    return following.is_text() ? following.text.size() > 1 || !is_digit(following.text.front())
                               : (following.traits & lettered) != 0;
  }

  /// How many characters it takes.
  int number(size_t i, size_t width, int* value) {
    const Node& node = nodes_[i];
    const size_t first = at_;
    (void)skip_spaces();
    const std::string copy{text_.substr(at_, width)};
    const bool open = node.fill || ends_at_separator(i);
    if (!open && copy.size() < width) return fail("source string too short for \"" + node.text + "\" formatting field"), 0;
    const std::string digits{open ? text_.substr(at_) : copy};
    char* end = nullptr;
    errno = 0;
    const long found = std::strtol(digits.c_str(), &end, 10);
    const auto used = static_cast<size_t>(end - digits.c_str());
    if (used == 0 || (!open && used < width)) return fail("invalid value \"" + copy + "\" for \"" + node.text + "\""), 0;
    if (errno == ERANGE || found < INT32_MIN || found > INT32_MAX)
      return fail("value for \"" + node.text + "\" in source string is out of range", "22008"), 0;
    at_ += used;
    *value = static_cast<int>(found);
    return static_cast<int>(at_ - first);
  }

  void set(int& where, int value, const Node& node) {
    if (where != 0 && where != value) return fail("conflicting values for \"" + node.text + "\" field in formatting string");
    where = value;
  }

  void take(int& where, size_t i, size_t width = 0) {
    int value = 0;
    if (number(i, width == 0 ? nodes_[i].text.size() : width, &value) > 0) set(where, value, nodes_[i]);
  }

  /// The place of the name that comes next, of which so many letters count.
  template <size_t count>
  int name(const std::array<std::string_view, count>& names, const Node& node, size_t letters = std::string_view::npos) {
    for (size_t i = 0; i < count; ++i) {
      const std::string_view one = names[i].substr(0, letters);
      if (!sql::equal_nocase(text_.substr(at_, one.size()), one)) continue;
      at_ += one.size();
      return static_cast<int>(i);
    }
    const std::string_view rest = text_.substr(at_);
    fail("invalid value \"" + std::string{rest.substr(0, rest.find_first_of(" \t\n\r\f\v"))} + "\" for \"" + node.text + "\"");
    return 0;
  }

  void text_between(const Node& node) {
    const bool space = node.text.size() == 1 && (is_blank(node.text.front()) || is_separator(node.text.front()));
    if (is_standard_ && !text_.substr(at_).starts_with(node.text))
      return fail("unmatched format character \"" + node.text + "\"");
    if (exact_) return skip_character();
    if (!space) return skipped_ > 0 ? void(--skipped_) : skip_character();
    --skipped_;
    if (is_blank(next()) || is_separator(next())) ++at_, ++skipped_;
  }

  /// Of "25" a quarter: digits behind a point.
  void fraction(size_t i, size_t width, int& where) {
    int value = 0;
    const int size = number(i, width, &value);
    if (size == 0) return;
    set(where, value, nodes_[i]);
    const size_t most = nodes_[i].is("MS") ? 3 : 6;
    for (auto digits = static_cast<size_t>(size); digits < most; ++digits) where *= 10;
  }

  void year(size_t i) {
    const Node& node = nodes_[i];
    int value = 0;
    const int size = number(i, node.text.size(), &value);
    if (size == 0) return;
    const bool whole = node.text.size() == 4;
    if (!whole && size < 4) value += value < 70 ? 2000 : value < 100 ? 1900 : value < 520 ? 2000 : value < 1000 ? 1000 : 0;
    set(said_.year, value, node);
    said_.year_digits = static_cast<int>(node.text.size());
  }

  void grouped_year(const Node& node) {
    int thousands = 0, rest = 0;
    const size_t comma = text_.find(',', at_);
    const auto [end, failed] = std::from_chars(text_.data() + at_, text_.data() + std::min(comma, text_.size()), thousands);
    if (comma == text_.npos || failed != std::errc{} || comma + 1 >= text_.size() || !is_digit(text_[comma + 1]))
      return fail("invalid input string for \"Y,YYY\"");
    at_ = comma + 1;
    for (size_t digits = 0; digits < 3 && is_digit(next()); ++digits) rest = rest * 10 + (text_[at_++] - '0');
    set(said_.year, thousands * 1000 + rest, node);
    said_.year_digits = 4;
  }

  void zone(size_t i) {
    const bool hours = nodes_[i].is("TZH");
    if (hours && (next() == '+' || next() == '-' || next() == ' ')) said_.zone_sign = text_[at_++] == '-' ? -1 : 1;
    else if (hours) said_.zone_sign = skipped_ > 0 && text_[at_ - 1] == '-' ? -1 : 1;
    else if (said_.zone_sign == 0) said_.zone_sign = 1;
    take(hours ? said_.zone_hour : said_.zone_minute, i, 2);
  }

  void field(size_t i) {
    static constexpr std::array<std::string_view, 2> halves{"am", "pm"}, dotted_halves{"a.m.", "p.m."}, eras{"ad", "bc"},
        dotted_eras{"a.d.", "b.c."};
    // XII stands before XI, and VIII before VII: the first that fits is taken.
    static constexpr std::array<std::string_view, 12> months_back{"xii", "xi", "x",  "ix",  "viii", "vii",
                                                                  "vi",  "v",  "iv", "iii", "ii",   "i"};
    const Node& node = nodes_[i];
    traits_ |= node.traits;
    if ((traits_ & gregorian) != 0 && (traits_ & iso) != 0) return fail("invalid combination of date conventions");
    const auto half = [&](int value) { said_.twelve_hours = true, set(said_.afternoon, value, node); };
    const size_t letters = node.is("MON") || node.is("DY") ? 3 : std::string_view::npos;
    int ignored = 0;
    if (node.is("FX")) exact_ = true;
    else if (node.is("AM") || node.is("A.M.")) half(name(node.is("AM") ? halves : dotted_halves, node));
    else if (node.is("AD") || node.is("A.D.")) set(said_.before_christ, name(node.is("AD") ? eras : dotted_eras, node), node);
    else if (node.is("HH12")) said_.twelve_hours = true, take(said_.hour, i, 2);
    else if (node.is("MS")) fraction(i, 3, said_.millisecond);
    else if (node.is("US")) fraction(i, 6, said_.microsecond);
    else if (node.is("FF1")) said_.precision = node.text.back() - '0', fraction(i, said_.precision, said_.microsecond);
    else if (node.is("TZ") || node.is("OF")) fail("formatting field \"" + node.text + "\" is only supported in to_char", "0A000");
    else if (node.is("TZH") || node.is("TZM")) zone(i);
    else if (node.is("MONTH") || node.is("MON")) set(said_.month, name(month_names, node, letters) + 1, node);
    else if (node.is("RM")) set(said_.month, 12 - name(months_back, node), node);
    else if (node.is("DAY") || node.is("DY")) set(said_.weekday, name(day_names, node, letters) + 1, node);
    else if (node.is("ID")) take(said_.weekday, i, 1), said_.weekday = said_.weekday % 7 + 1;
    else if (node.is("Q")) (void)number(i, 1, &ignored);
    else if (node.is("Y,YYY")) grouped_year(node);
    else if (node.is("YYYY") || node.is("IYYY")) year(i);
    else take(said_.*node.number, i, node.digits);
    if (!node.ending.empty() && !done()) at_ = std::min(at_ + 2, text_.size());
  }

  std::string_view text_;
  std::vector<Node> nodes_;
  size_t at_ = 0;
  int skipped_ = 0;  // characters more than the pattern has
  bool is_standard_;
  bool exact_ = is_standard_;
  uint8_t traits_ = 0;  // of the words so far
  Said said_;
  std::optional<SqlError> error_;
};

/// Years before Christ are 0 and below.
int64_t year_said(const Said& said) {
  const int century = said.before_christ != 0 ? -said.century : said.century;
  if (said.year != 0 && century != 0 && said.year_digits <= 2) {
    const int year = said.year % 100;
    if (year == 0) return century * 100 + (century >= 0 ? 0 : 1);
    return century >= 0 ? year + (century - 1) * 100 : (century + 1) * 100 - year + 1;
  }
  if (said.year != 0) {
    const int year = said.before_christ != 0 ? -said.year : said.year;
    return year < 0 ? year + 1 : year;
  }
  return century == 0 ? 0 : century > 0 ? (century - 1) * 100 + 1 : century * 100 + 1;
}

/// The Monday that the first week of an ISO year begins with.
int64_t first_monday(int64_t of) {
  return new_year(of) + 4 - MomentParts{(new_year(of) + 3) % 7 * day_microseconds}.iso_weekday();
}

SqlResult<CalendarDay> date_said(Said said, bool by_weeks) {
  CalendarDay out{.year = year_said(said)};
  if (said.julian != 0) out = CalendarDay::at(said.julian - julian_day_at_2000);
  if (said.week != 0 && by_weeks) {
    const int weekday = said.weekday == 0 ? 0 : said.weekday > 1 ? said.weekday - 2 : 6;
    out = CalendarDay::at(first_monday(out.year) + (said.week - int64_t{1}) * 7 + weekday);
  } else if (said.week != 0) {
    said.day_of_year = (said.week - 1) * 7 + 1;
  }
  if (said.week_of_month != 0) said.day = (said.week_of_month - 1) * 7 + 1;
  if (said.day != 0) out.day = said.day;
  if (said.month != 0) out.month = said.month;
  if (said.day_of_year == 0 || (out.month > 1 && out.day > 1)) return out;
  if (out.year == 0 && said.before_christ == 0) return refuse("22007", "cannot calculate day of year without year information");
  if (by_weeks) return CalendarDay::at(first_monday(out.year) + said.day_of_year - 1);
  if (said.day_of_year < 1 || said.day_of_year > 366) return CalendarDay{out.year, 13, 1};  // which is out of range
  const CalendarDay found = CalendarDay::at(new_year(out.year) + said.day_of_year - 1);
  if (out.month <= 1) out.month = found.year > out.year ? 13 : found.month;
  if (out.day <= 1) out.day = found.day;
  return out;
}

/// nullopt: a field is out of range.
std::optional<int64_t> time_said(const Said& said) {
  int64_t hour = said.hour != 0 ? said.hour : said.second_of_day / 3600;
  const int64_t minute = said.minute != 0 ? said.minute : said.second_of_day / 60 % 60;
  const int64_t second = said.second != 0 ? said.second : said.second_of_day % 60;
  if (said.twelve_hours) hour = hour % 12 + (said.afternoon != 0 ? 12 : 0);
  const int64_t fraction = int64_t{said.millisecond} * 1000 + said.microsecond;
  if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 || fraction < 0 || fraction >= 1'000'000)
    return std::nullopt;
  return ((hour * 60 + minute) * 60 + second) * 1'000'000 + rounded_microseconds(fraction, said.precision);
}

}  // namespace
}  // namespace time_pattern

std::string time_by_pattern(const ShownTime& time, std::string_view format) {
  return time_pattern::written(time, time_pattern::nodes_of(format));
}

std::string_view finest_field(std::string_view format) {
  constexpr std::array<std::string_view, 4> fields{"month", "day", "hour", ""};
  size_t finest = 0;
  for (const auto& node : time_pattern::nodes_of(format)) {
    if (node.is_text() || node.is("YYYY") || node.is("Q") || node.is("MM") || node.is("MON") || node.is("MONTH")) continue;
    const bool is_of_day = (node.traits & (time_pattern::gregorian | time_pattern::iso)) != 0;
    finest = std::max<size_t>(finest, is_of_day ? 1 : node.is("HH24") || node.is("HH12") || node.is("AM") ? 2 : 3);
  }
  return fields[finest];
}

SqlResult<std::string> interval_by_pattern(const Interval& interval, std::string_view format) {
  const auto nodes = time_pattern::nodes_of(format);
  if (has_trait(nodes, time_pattern::dated))
    return refuse("22007", "invalid format specification for an interval value",
                  "Intervals are not tied to specific calendar dates.");
  if (has_trait(nodes, time_pattern::iso) || std::ranges::any_of(nodes, [](const auto& one) { return one.is("J"); }))
    return refuse("0A000", "to_char() of an interval by J and ISO's weeks is not supported");
  return time_pattern::written(interval, nodes);
}

SqlResult<ReadMoment> read_time_by_pattern(std::string_view text, std::string_view format, Matching matching) {
  const auto nodes = time_pattern::nodes_of(format);
  const auto said = time_pattern::Reader{text, nodes, matching}.read();
  if (!said) return std::unexpected(said.error());
  const auto out_of_range = [&] { return refuse("22008", fmt::format("date/time field value out of range: \"{}\"", text)); };
  const int hour = said->hour != 0 ? said->hour : said->second_of_day / 3600;
  if (said->twelve_hours && (hour < 1 || hour > 12))
    return refuse("22007", fmt::format("hour \"{}\" is invalid for the 12-hour clock", hour),
                  "Use the 24-hour clock, or give an hour between 1 and 12.");
  if (!CalendarDay{.year = time_pattern::year_said(*said)}.number()) return out_of_range();
  const auto date = time_pattern::date_said(*said, has_trait(nodes, time_pattern::iso));
  if (!date) return std::unexpected(date.error());
  const auto time = time_pattern::time_said(*said);
  const auto day = date->number();
  if (!time || !day) return out_of_range();
  if (!is_in_calendar(*day)) return beyond_calendar(text, false);
  ReadMoment out{.wall = *day * day_microseconds + *time, .ahead = {}};
  for (const auto& node : nodes) {
    static constexpr std::array of_clock{"AM", "A.M.", "FF1", "HH24", "HH12", "MI", "MS", "US", "SSSSS", "SS"};
    if (node.is_text() || node.is("FX") || node.is("TZH") || node.is("TZM")) continue;
    (std::ranges::count(of_clock, node.spellings.front()) > 0 ? out.has_time : out.has_date) = true;
  }
  constexpr int zone_hours_max = 15;
  if (said->zone_sign == 0) return out;
  if (said->zone_hour < 0 || said->zone_hour > zone_hours_max || said->zone_minute < 0 || said->zone_minute > 59)
    return refuse("22009", fmt::format("time zone displacement out of range: \"{}\"", text));
  out.ahead = said->zone_sign * (said->zone_hour * 60 + said->zone_minute) * 60;
  return out;
}

}  // namespace ddb::pg
