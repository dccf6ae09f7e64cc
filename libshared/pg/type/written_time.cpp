#include "pg/type/written_time.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace time_reader {  // its names are many, and short
namespace {

using sql::is_digit;

constexpr int64_t second = 1'000'000;

struct WrittenTime {
  int64_t wall = 0;                   // microseconds since 2000-01-01, or since midnight, that a clock shows there
  int64_t day = 0;                    // since 2000-01-01: 24:00 is still of it
  std::optional<int32_t> ahead = {};  // seconds east of UTC, if the text says a zone
  std::string_view infinity = {};     // with its sign, if it is that
};

/// What a text is read as. A time of day may have a date before it, which says nothing but the offset of a zone.
enum class TimeReading : uint8_t { moment, time_of_day };

/// Of a word in lower case, from 1; nullopt: it names none.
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

/// Behind which digits begin another field: elsewhere they belong to the name of a zone.
bool stands_alone(std::string_view word) {
  static constexpr std::array<std::string_view, 20> others{"t",     "h",        "m",         "s",        "d",     "y",  "mm",
                                                           "am",    "pm",       "ad",        "bc",       "at",    "on", "now",
                                                           "today", "tomorrow", "yesterday", "allballs", "epoch", "dow"};
  return month_of(word) || is_weekday(word) || is_julian(word) || std::ranges::count(others, word) > 0;
}

// Parts of a time that are known, as bits.
enum Part : uint16_t {
  none = 0,
  years = 1,
  months = 2,
  days_of_month = 4,
  hours = 8,  // and all that is shorter
  zones = 16,
  day_numbers = 32,
  halves = 64,
  eras = 128,
  weekdays = 256,
  summers = 512,
  date = years | months | days_of_month
};

using FieldKind = WrittenField::Kind;
using Field = WrittenField;

enum class Wrong : uint8_t { no, format, range, day_range, year_range, zone_range, zone_name };

std::optional<int64_t> number_of(std::string_view digits) { return number_in<int32_t>(digits); }

/// By the rules of PostgreSQL's DecodeDateTime() and DecodeTimeOnly() (datetime.c).
class Decoder {
 public:
  Decoder(TimeReading reading, const Zone& session, std::optional<int64_t> now)
      : reading_{reading}, session_{session}, now_{now} {}

  Wrong decode(const std::vector<Field>& fields) {
    for (size_t i = 0; i < fields.size(); ++i)
      if (const Wrong wrong = field(fields, i); wrong != Wrong::no) return wrong;
    return fields.empty() || time_follows_ || day_count_follows_ ? Wrong::format : finish();
  }

  const WrittenTime& found() const { return out_; }
  /// Of the day that the text names, if it does.
  std::optional<int64_t> named_midnight() const {
    return has(date) ? std::optional{CalendarDay{year_, month_, day_}.number().value_or(0) * day_microseconds} : std::nullopt;
  }
  const std::string& unknown_zone() const { return unknown_zone_; }

 private:
  bool has(uint16_t parts) const { return (known_ & parts) == parts; }
  Wrong add(uint16_t parts) {
    if ((known_ & parts) != 0) return Wrong::format;
    known_ = static_cast<uint16_t>(known_ | parts);
    return Wrong::no;
  }

  Wrong field(const std::vector<Field>& fields, size_t i) {
    switch (fields[i].kind) {
      case FieldKind::date: return date_field(fields, i);
      case FieldKind::time: return time_follows_ = false, clock(fields[i].text);
      case FieldKind::zone: return zone_offset(fields[i].text);
      case FieldKind::number: return number_field(fields, i);
      case FieldKind::word: return word(fields, i);
    }
    return Wrong::format;
  }

  /// It has punctuation within: a date, "hhmmss-zz" behind one, or a zone's name.
  Wrong date_field(const std::vector<Field>& fields, size_t i) {
    const std::string& text = fields[i].text;
    const bool digits = is_digit(text.front());
    if (std::exchange(day_count_follows_, false)) {
      const size_t sign = text.find('-');
      const Wrong wrong = sign == text.npos ? Wrong::format : julian_day(text.substr(0, sign));
      return wrong == Wrong::no ? zone_offset(text.substr(sign)) : wrong;
    }
    const bool may_be_date =
        reading_ == TimeReading::moment ||
        (i == 0 && fields.size() > 1 && (fields.back().kind == FieldKind::date || fields[1].kind == FieldKind::time));
    const bool dated = (known_ & (months | days_of_month)) == (months | days_of_month);
    if (!time_follows_ && !dated && may_be_date && (digits || reading_ == TimeReading::moment)) return three_parts(text);
    if (!digits && !time_follows_) return zone_name(text);
    const size_t zone = text.find('-');
    if (has(hours) || zone == text.npos) return Wrong::format;
    time_follows_ = false;
    const Wrong wrong = zone_offset(std::string_view{text}.substr(zone));
    return wrong == Wrong::no ? run_together(text.substr(0, zone), reading_ == TimeReading::moment ? none : date) : wrong;
  }

  /// hhmmss[.fff] or hhmm, or yyyymmdd and yymmdd where a date is missing; `assumed`: what counts as known.
  Wrong run_together(std::string text, uint16_t assumed) {
    const auto seen = static_cast<uint16_t>(known_ | assumed);
    const size_t point = text.find('.');
    if (point != text.npos) {
      fraction(std::string_view{text}.substr(point + 1));
      text.resize(point);
    } else if ((seen & date) != date && text.size() >= 6) {
      const size_t size = text.size();
      const auto whole = number_of(std::string_view{text}.substr(0, size - 4));
      if (!whole) return Wrong::range;
      day_ = *number_of(std::string_view{text}.substr(size - 2));
      month_ = *number_of(std::string_view{text}.substr(size - 4, 2));
      year_ = *whole;
      two_digits_ = two_digits_ || size == 6;
      return add(date);
    }
    if ((seen & hours) != 0 || (text.size() != 6 && text.size() != 4)) return Wrong::format;
    const auto pair = [&](size_t at) { return *number_of(std::string_view{text}.substr(at, 2)); };
    hour_ = pair(0);
    minute_ = pair(2);
    second_ = text.size() == 6 ? pair(4) : 0;
    return add(hours);
  }

  /// "2024-01-05", "1/5/2024", "08-jan-1999"
  Wrong three_parts(std::string_view text) {
    std::vector<std::string_view> parts;
    for (size_t at = 0; at < text.size();) {
      while (at < text.size() && !is_digit(text[at]) && !is_ascii_letter(text[at])) ++at;
      if (at == text.size()) return Wrong::format;
      const size_t first = at;
      const bool digits = is_digit(text[at]);
      while (at < text.size() && (digits ? is_digit(text[at]) : is_ascii_letter(text[at]))) ++at;
      parts.push_back(text.substr(first, at - first));
      at += at < text.size() ? 1 : 0;
    }
    for (std::string_view& part : parts) {
      if (is_digit(part.front())) continue;
      const auto month = month_of(part);
      if (!month) return Wrong::format;
      month_ = *month;
      month_in_letters_ = true;
      if (const Wrong wrong = add(months); wrong != Wrong::no) return wrong;
      part = {};
    }
    for (const std::string_view part : parts)
      if (const Wrong wrong = part.empty() ? Wrong::no : one_number(part, none); wrong != Wrong::no) return wrong;
    return has(date) ? Wrong::no : Wrong::format;
  }

  /// A number that stands alone, or is a third of a date: what it is depends on its size and on what is known.
  Wrong one_number(std::string_view text, uint16_t assumed) {
    const size_t point = text.find('.');
    if (point != text.npos && point > 2) return run_together(std::string{text}, date);
    if (point != text.npos) fraction(text.substr(point + 1));
    const auto value = number_of(text.substr(0, point));
    if (!value) return text.empty() || !is_digit(text.front()) ? Wrong::format : Wrong::range;
    const size_t size = text.size();
    const auto set = [&](int64_t& where, Part part) {
      where = *value;
      if (part == years) two_digits_ = size <= 2;
      return add(part);
    };
    const auto seen = static_cast<uint16_t>((known_ | assumed) & date);
    if (size == 3 && seen == years && *value >= 1 && *value <= 366) {
      day_of_year_ = *value;
      return add(day_numbers | months | days_of_month);
    }
    const Styles::First first = session_.styles().first;
    const bool is_year = size >= 3 || first == Styles::First::year;
    switch (seen) {
      case none:
        return is_year ? set(year_, years) : first == Styles::First::day ? set(day_, days_of_month) : set(month_, months);
      case years: return set(month_, months);
      case months: return month_in_letters_ && is_year ? set(year_, years) : set(day_, days_of_month);
      case years | months:
        if (!month_in_letters_ || size < 3 || !two_digits_) return set(day_, days_of_month);
        day_ = std::exchange(year_, *value);  // the first number was no year
        two_digits_ = false;
        return add(days_of_month);
      case days_of_month: return set(month_, months);
      case months | days_of_month: return set(year_, years);
      case date: return run_together(std::string{text}, assumed);
      default: return Wrong::format;
    }
  }

  Wrong number_field(const std::vector<Field>& fields, size_t i) {
    const std::string& text = fields[i].text;
    const size_t point = text.find('.');
    if (std::exchange(time_follows_, false)) return run_together(text, date);
    if (std::exchange(day_count_follows_, false)) return julian_day(text);
    if (reading_ == TimeReading::time_of_day) {
      if (point != text.npos && i == 0 && fields.back().kind == FieldKind::date) return three_parts(text);
      if (point != text.npos) return point > 2 ? run_together(text, date) : Wrong::format;
      return text.size() > 4 ? run_together(text, date) : one_number(text, date);
    }
    if (point != text.npos && (known_ & date) == 0) return three_parts(text);
    if (point != text.npos && point > 2) return run_together(text, none);
    if (text.size() >= 6 && ((known_ & date) == 0 || !has(hours))) return run_together(text, none);
    return one_number(text, none);
  }

  /// "4:05", "04:05:06.789"; "05:06.7" is of minutes.
  Wrong clock(std::string_view text) {
    std::array<int64_t, 3> parts{};
    size_t count = 0;
    const size_t point = std::min(text.find('.'), text.size());
    for (const std::string_view digits : split_at(text.substr(0, point), ":")) {
      const auto value = digits.empty() ? 0 : number_of(digits);
      if (count == parts.size()) return Wrong::format;
      if (!value) return Wrong::range;
      parts.at(count++) = *value;
    }
    if (point < text.size()) {
      if (text.find_first_not_of("0123456789", point + 1) != text.npos) return Wrong::format;
      fraction(text.substr(point + 1));
      if (count == 2) parts = {0, parts[0], parts[1]};
    }
    hour_ = parts[0], minute_ = parts[1], second_ = parts[2];
    return add(hours);
  }

  /// "+1", "-0530", "+05:30:15"
  Wrong zone_offset(std::string_view text) {
    constexpr int64_t hours_max = 15;
    std::array<int64_t, 3> parts{};
    size_t count = 0;
    for (const std::string_view digits : split_at(text.substr(1), ":")) {
      const auto value = digits.empty() && count > 0 ? 0 : number_of(digits);
      if (!value || count == parts.size()) return Wrong::format;
      parts.at(count++) = *value;
    }
    if (count == 1 && text.size() > 3) parts = {parts[0] / 100, parts[0] % 100, 0};
    if (parts[0] > hours_max || parts[1] > 59 || parts[2] > 59) return Wrong::zone_range;
    const int64_t offset = (parts[0] * 60 + parts[1]) * 60 + parts[2];
    out_.ahead = static_cast<int32_t>(text.front() == '-' ? -offset : offset);
    return add(zones);
  }

  Wrong zone_name(const std::string& name) {
    zone_ = Zone::find(name);
    if (zone_) return add(zones);
    unknown_zone_ = name;
    return Wrong::zone_name;
  }

  Wrong word(const std::vector<Field>& fields, size_t i) {
    const std::string& text = fields[i].text;
    const auto complete = [&](WrittenTime time) {
      out_ = time;
      out_.day = day_of(time.wall);
      special_ = true;
      return add(date | hours | zones);
    };
    if (text == "at" || text == "on") return Wrong::no;
    if (text == "now") {
      if (!now_) return Wrong::format;
      const int64_t wall = session_.to_wall(*now_);
      return complete({.wall = wall, .ahead = static_cast<int32_t>((wall - *now_) / second)});
    }
    if (text == "yesterday" || text == "today" || text == "tomorrow")
      return reading_ == TimeReading::moment ? named_day(text == "today" ? 0 : text == "tomorrow" ? 1 : -1) : Wrong::format;
    if (text == "allballs") return out_.ahead = 0, add(hours | zones);
    if (reading_ == TimeReading::moment && text == "epoch")
      return complete({.wall = new_year(1970) * day_microseconds, .ahead = 0});
    if (reading_ == TimeReading::moment && (text == "infinity" || text == "+infinity" || text == "-infinity"))
      return complete({.infinity = text.starts_with('-') ? "-infinity" : "infinity"});
    if (auto zone = Zone::abbreviated(text)) return zone_ = std::move(zone), add(zones);
    if (text == "dst") return add(summers);
    if (const auto month = reading_ == TimeReading::moment ? month_of(text) : std::nullopt) return month_name(*month);
    if (text == "am" || text == "pm") return half_ = text.front(), add(halves);
    if (text == "ad" || text == "bc") return before_christ_ = text == "bc", add(eras);
    if (is_weekday(text)) return add(weekdays);
    if (is_julian(text)) return day_count_follows_ = true, Wrong::no;
    if (text == "t") {
      const bool time = i + 1 < fields.size() && fields[i + 1].kind != FieldKind::word && fields[i + 1].kind != FieldKind::zone;
      if (!time || (reading_ == TimeReading::moment && !has(date))) return Wrong::format;
      time_follows_ = true;
      return Wrong::no;
    }
    return zone_name(text) == Wrong::no ? Wrong::no : Wrong::format;
  }

  /// "yesterday", "today" and "tomorrow" of the session.
  Wrong named_day(int64_t days_ahead) {
    if (!now_) return Wrong::format;
    const int64_t wall = session_.to_wall(*now_);
    return day_at(day_of(wall) + days_ahead);
  }

  /// "2460000", or "2460000.25" at six in the morning.
  Wrong julian_day(const std::string& text) {
    const size_t point = text.find('.');
    const auto number = number_of(text.substr(0, point));
    const Wrong wrong = number ? day_at(*number - julian_day_at_2000) : Wrong::format;
    if (wrong != Wrong::no || point == text.npos) return wrong;
    microsecond_ = static_cast<int64_t>(std::strtod(text.c_str() + point, nullptr) * day_microseconds);
    return add(hours);
  }

  /// So many days after 2000-01-01.
  Wrong day_at(int64_t number) {
    if (!is_in_calendar(number)) return Wrong::year_range;
    set_day(CalendarDay::at(number));
    return add(date);
  }

  Wrong month_name(int number) {
    if (has(months) && !month_in_letters_ && !has(days_of_month) && month_ >= 1 && month_ <= 31) {
      day_ = month_;  // "5 January" of month, day and year
      known_ = static_cast<uint16_t>((known_ & ~months) | days_of_month);
    }
    month_in_letters_ = true;
    month_ = number;
    return add(months);
  }

  Wrong finish() {
    if (special_) return Wrong::no;
    if (const Wrong wrong = check_date(); wrong != Wrong::no) return wrong;
    if (half_ != '\0' && hour_ > 12) return Wrong::range;
    if (half_ == 'a' && hour_ == 12) hour_ = 0;
    if (half_ == 'p' && hour_ != 12) hour_ += 12;
    const int64_t time = ((hour_ * 60 + minute_) * 60 + second_) * second + microsecond_;
    if (hour_ > 24 || minute_ > 59 || second_ > 60 || time > day_microseconds) return Wrong::range;
    if (!has(reading_ == TimeReading::moment ? date : hours)) return Wrong::format;
    const int64_t midnight = named_midnight().value_or(0);
    out_.wall = reading_ == TimeReading::moment ? midnight + time : time;
    out_.day = reading_ == TimeReading::moment ? midnight / day_microseconds : 0;
    if (has(summers) && (!has(zones) || (zone_ && zone_->next_change(new_year(1) * day_microseconds)))) return Wrong::format;
    const int32_t summer = has(summers) ? 3600 : 0;
    if (out_.ahead) *out_.ahead += summer;
    if (!zone_) return Wrong::no;
    const auto ahead = [&](int64_t wall) { return static_cast<int32_t>((wall - zone_->to_moment(wall)) / second); };
    const bool steady = has(date) || ahead(midnight) == ahead(midnight + 183 * day_microseconds);
    if (!steady) return Wrong::format;  // summer or winter?
    out_.ahead = ahead(midnight + time) + summer;
    return Wrong::no;
  }

  Wrong check_date() {
    if (has(years) && !settled_) {
      if (two_digits_ && !before_christ_) year_ += year_ < 70 ? 2000 : year_ < 100 ? 1900 : 0;
      if (year_ <= 0) return Wrong::range;
      if (before_christ_) year_ = 1 - year_;
    }
    if (!CalendarDay{.year = year_}.number()) return Wrong::year_range;
    if (has(day_numbers)) set_day(CalendarDay::at(new_year(year_) + day_of_year_ - 1));
    if ((has(months) && (month_ < 1 || month_ > 12)) || (has(days_of_month) && (day_ < 1 || day_ > 31))) return Wrong::day_range;
    if (!has(date)) return Wrong::no;
    const auto number = CalendarDay{year_, month_, day_}.number();
    // A zone may bring the day before the first into the calendar.
    return !number ? Wrong::range : is_in_calendar(*number) || is_in_calendar(*number + 1) ? Wrong::no : Wrong::year_range;
  }

  /// Of what stands behind a point, rounded to microseconds.
  void fraction(std::string_view digits) {
    const std::string text = "0." + std::string{digits} + "0";
    microsecond_ = std::llrint(std::strtod(text.c_str(), nullptr) * 1e6);
  }

  void set_day(const CalendarDay& to) { year_ = to.year, month_ = to.month, day_ = to.day, settled_ = true; }

  TimeReading reading_;
  const Zone& session_;
  std::optional<int64_t> now_;
  uint16_t known_ = 0;
  int64_t year_ = 0;
  int64_t month_ = 0;
  int64_t day_ = 0;
  int64_t day_of_year_ = 0;
  int64_t hour_ = 0;
  int64_t minute_ = 0;
  int64_t second_ = 0;
  int64_t microsecond_ = 0;
  bool month_in_letters_ = false;
  bool two_digits_ = false;  // the year has
  bool settled_ = false;     // the year is a CalendarDay's already
  bool time_follows_ = false;
  bool day_count_follows_ = false;  // since 4714 BC
  bool before_christ_ = false;
  bool special_ = false;  // out_ is complete
  char half_ = '\0';      // 'a' and 'p' of the day
  std::optional<Zone> zone_;
  std::string unknown_zone_;
  WrittenTime out_;
};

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

std::unexpected<SqlError> beyond_calendar(std::string_view text, bool date) {
  return refuse("22008", fmt::format("{} out of range: \"{}\"", date ? "date" : "timestamp", text),
                "years are 4713 BC to 294276");
}

SqlResult<std::string> stored_time(std::string_view text, uint32_t type, const Zone& session, std::optional<int64_t> now) {
  using time_reader::TimeReading;
  using time_reader::Wrong;
  constexpr size_t length_max = 150;  // of PostgreSQL, without the space between
  const auto fields = text.size() > 4 * length_max ? std::nullopt : written_fields(text);
  const bool clock = type == oid::time || type == oid::timetz;
  const std::string_view words = type_of(type).words;
  time_reader::Decoder decoder{clock ? TimeReading::time_of_day : TimeReading::moment, session, now};
  switch (const Wrong wrong = fields ? decoder.decode(*fields) : Wrong::format) {
    case Wrong::no: break;
    case Wrong::format: return invalid_input(words.substr(0, words.find(" without")), text);
    case Wrong::range:
    case Wrong::day_range:
      return refuse("22008", fmt::format("date/time field value out of range: \"{}\"", text),
                    wrong == Wrong::range ? "" : "Perhaps you need a different \"datestyle\" setting.");
    case Wrong::year_range: return beyond_calendar(text, type == oid::date);
    case Wrong::zone_range: return refuse("22009", fmt::format("time zone displacement out of range: \"{}\"", text));
    case Wrong::zone_name: return refuse("22023", fmt::format("time zone \"{}\" not recognized", decoder.unknown_zone()));
  }
  const auto& [wall, day, ahead, infinity] = decoder.found();
  if (!infinity.empty()) return std::string{infinity};
  if (clock) {
    const std::string time = time_text(wall - day * day_microseconds);
    if (type == oid::timetz && ahead.value_or(0) / (16 * 3600) != 0)
      return refuse("22009", fmt::format("time zone displacement out of range: \"{}\"", text));
    if (type == oid::time || ahead) return type == oid::time ? time : time + offset_text(*ahead);
    if (const auto dated = decoder.named_midnight()) return time + session.offset(session.to_moment(*dated + wall));
    const bool is_known = now || session.offset(0) == session.offset(183 * day_microseconds);  // winter and summer
    return time + (is_known ? session.offset(now.value_or(0)) : "");
  }
  const int64_t moment = type != oid::timestamptz ? wall : ahead ? wall - *ahead * time_reader::second : session.to_moment(wall);
  auto out = type == oid::date ? date_text(day) : timestamp_text(moment, type == oid::timestamptz);
  if (!out) return beyond_calendar(text, type == oid::date);
  return *std::move(out);
}

std::string in_places(std::string stored, int32_t places) {
  if (const auto length = places > UINT16_MAX ? interval_of(stored) : std::nullopt) {
    stored = interval_text(within_fields(*length, places));
    places = interval_places(places);
  }
  if (!stored.contains('.') || places >= 6) return stored;
  if (const auto moment = timestamp_number(stored))
    return timestamp_text(rounded_microseconds(*moment, places), stored.find('+', 10) != stored.npos).value_or(stored);
  const size_t zone = stored.find_first_of("+-", 1);
  if (const auto time = time_number(std::string_view{stored}.substr(0, zone)))
    return time_text(rounded_microseconds(*time, places)) + (zone == stored.npos ? "" : stored.substr(zone));
  const auto interval = interval_of(stored);
  return interval ? interval_text({interval->months, interval->days, rounded_microseconds(interval->microseconds, places)})
                  : stored;
}

}  // namespace ddb::pg
