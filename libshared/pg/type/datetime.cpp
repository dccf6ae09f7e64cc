#include "pg/type/datetime.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>

#include "pg/type/scan.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg {

namespace {

using namespace std::chrono;

constexpr sys_days epoch = year{2000} / 1 / 1;
constexpr int64_t last_day_of_9999 = (sys_days{year{9999} / 12 / 31} - epoch).count();
constexpr int64_t cycle_years = 400, cycle_days = 146'097;  // after which the calendar repeats; chrono's years have 16 bits
constexpr std::string_view before_christ = " BC";
/// West of Greenwich the last day of 9999 ends later than there: its last moments are stored as 9999-12-31 29:59:59+00, which sorts.
constexpr int64_t last_day_max = day_microseconds * 5 / 3;

/// Takes exactly so many digits.
std::optional<int64_t> take_number(std::string_view& in, size_t count) {
  int64_t value = 0;
  for (size_t i = 0; i < count; ++i) {
    if (i == in.size() || !sql::is_digit(in[i])) return std::nullopt;
    value = value * 10 + (in[i] - '0');
  }
  return in.remove_prefix(count), value;
}
/// Two digits behind a sign.
std::optional<int64_t> take_behind(std::string_view& in, std::string_view sign) {
  return take_prefix(in, sign) ? take_number(in, 2) : std::nullopt;
}

std::optional<int64_t> take_days(std::string_view& in) {
  const bool early = in.ends_with(before_christ);
  if (early) in.remove_suffix(before_christ.size());
  const auto y = take_number(in, std::clamp<size_t>(in.find('-'), 4, 6)), m = take_behind(in, "-"), d = take_behind(in, "-");
  if (!y || !m || !d) return std::nullopt;
  const auto number = CalendarDay{early ? 1 - *y : *y, *m, *d}.number();
  return *y != 0 && number && is_in_calendar(*number) ? number : std::nullopt;
}

/// hh:mm[:ss[.ffffff]] in microseconds.
std::optional<int64_t> take_time(std::string_view& in) {
  const auto h = take_number(in, 2), m = take_behind(in, ":");
  if (!h || *h >= last_day_max / 3'600'000'000 || !m || *m > 59) return std::nullopt;
  int64_t total = (*h * 60 + *m) * 60'000'000;
  if (!in.starts_with(':')) return total;
  const auto s = take_behind(in, ":");
  if (!s || *s > 60) return std::nullopt;
  total += *s * 1'000'000;
  const std::string_view digits = take_prefix(in, ".") ? take_while(in, sql::is_digit) : "";
  if (digits.size() > 6)
    return total + std::llrint(std::strtod(fmt::format("0.{}", digits).c_str(), nullptr) * 1e6);  // as PostgreSQL rounds them
  for (int64_t worth = 1'000'000; const char digit : digits) total += (worth /= 10) * (digit - '0');
  return total;
}

/// As "{:0width}", at a quarter of its cost.
void put_digits(std::string& out, int64_t number, size_t width) {
  if (width == 2 && number >= 0 && number < 100) {
    out += static_cast<char>('0' + number / 10);
    out += static_cast<char>('0' + number % 10);
    return;
  }
  const fmt::format_int digits{number};
  for (size_t size = digits.size(); size < width; ++size) out += '0';
  out.append(digits.data(), digits.size());
}

/// What a zone adds to UTC, in microseconds.
std::optional<int64_t> take_zone(std::string_view& in) {
  take_prefix(in, " ");
  const bool east = in.starts_with('+');
  if (take_prefix(in, "Z") || !take_one_of(in, "+-")) return 0;
  auto h = take_number(in, 2);
  if (!h) h = take_number(in, 1);
  constexpr int64_t hours_max = 15;
  if (!h || *h > hours_max) return std::nullopt;
  const bool colon = take_prefix(in, ":");
  const auto m = colon || !in.empty() ? take_number(in, 2) : 0;
  const auto s = colon && !in.empty() ? take_behind(in, ":") : 0;  // before there were zones, towns had times of their own
  if (!m || !s) return std::nullopt;
  const int64_t offset = ((*h * 60 + *m) * 60 + *s) * 1'000'000;
  return east ? offset : -offset;
}

/// `time`: what follows the day, before its era.
std::string day_text(int64_t number, std::string_view time) {
  const CalendarDay date = CalendarDay::at(number);
  const bool early = date.year <= 0;
  std::string out;
  out.reserve(sizeof "2024-02-29" + time.size());
  put_digits(out, early ? 1 - date.year : date.year, 4);
  put_digits(out += '-', date.month, 2);
  put_digits(out += '-', date.day, 2);
  out += time;
  if (early) out += before_christ;
  return out;
}

std::string stored_day(int64_t number, std::string_view time) {
  constexpr int64_t first_day = (sys_days{year{1} / 1 / 1} - epoch).count();
  return number >= first_day && number <= last_day_of_9999 ? day_text(number, time) : with_rank(day_text(number, time));
}

}  // namespace

CalendarDay CalendarDay::at(int64_t number) {
  const year_month_day date{epoch + days{number % cycle_days}};
  return {static_cast<int>(date.year()) + number / cycle_days * cycle_years, static_cast<unsigned>(date.month()),
          static_cast<unsigned>(date.day())};
}

int64_t CalendarDay::days_in_month() const {
  const std::chrono::year alike{static_cast<int>(year % cycle_years)};
  return static_cast<unsigned>((alike / static_cast<int>(month) / last).day());
}

std::optional<int64_t> CalendarDay::number() const {
  if (std::abs(year) > 1'000'000'000 || month < 1 || month > 12 || day < 1 || day > days_in_month()) return std::nullopt;
  const std::chrono::year alike{static_cast<int>(year % cycle_years)};
  return (sys_days{alike / static_cast<int>(month) / static_cast<int>(day)} - epoch).count() + year / cycle_years * cycle_days;
}

int64_t day_of(int64_t since) { return since / day_microseconds - (since % day_microseconds < 0 ? 1 : 0); }

int64_t new_year(int64_t of) { return CalendarDay{.year = of}.number().value_or(0); }

bool is_in_calendar(int64_t number) { return number >= -2'451'545 && number < 106'751'983; }

int64_t rounded_microseconds(int64_t since, int places) {
  int64_t unit = 1;
  for (int i = places; i < 6; ++i) unit *= 10;
  return (since + (since < 0 ? -unit : unit) / 2) / unit * unit;
}

std::optional<std::string> date_text(int64_t number) {
  return is_in_calendar(number) ? std::optional{stored_day(number, "")} : std::nullopt;
}

std::optional<std::string> timestamp_text(int64_t since, bool zone) {
  int64_t number = day_of(since);
  if (!is_in_calendar(number)) return std::nullopt;
  if (zone && number == last_day_of_9999 + 1 && since - last_day_of_9999 * day_microseconds < last_day_max) --number;
  return stored_day(number, " " + time_text(since - number * day_microseconds) + (zone ? "+00" : ""));
}

std::string wall_text(int64_t wall, std::string_view offset) {
  const int64_t number = day_of(wall);
  return day_text(number, (" " + time_text(wall - number * day_microseconds)) += offset);
}

std::string time_text(int64_t microseconds) {
  const int64_t second = microseconds / 1'000'000;
  std::string out;
  put_digits(out, second / 3600, 2);
  put_digits(out += ':', second / 60 % 60, 2);
  put_digits(out += ':', second % 60, 2);
  if (const int64_t fraction = microseconds % 1'000'000; fraction != 0) {
    put_digits(out += '.', fraction, 6);
    out.resize(out.find_last_not_of('0') + 1);
  }
  return out;
}

std::optional<int64_t> time_number(std::string_view text) {
  if (text.find(':') == 1) return time_number("0" + std::string{text});
  const auto time = take_time(text);
  return time && text.empty() && *time <= day_microseconds ? time : std::nullopt;
}

std::optional<ZonedTime> ZonedTime::of(std::string_view text) {
  const auto clock = take_time(text), zone = take_zone(text);
  if (!clock || !zone || !text.empty()) return std::nullopt;
  return ZonedTime{*clock, static_cast<int32_t>(*zone / 1'000'000)};
}

std::string ZonedTime::text() const { return time_text(time) + offset_text(ahead); }

bool has_zone(std::string_view moment) {
  const size_t time = moment.find_first_of(" T", 10);
  return time != moment.npos && std::ranges::any_of(moment.substr(time), [](char c) { return c == '+' || c == '-' || c == 'Z'; });
}

bool is_named_moment(std::string_view text) {
  static constexpr std::array<std::string_view, 4> names{"now", "today", "tomorrow", "yesterday"};
  const std::string lower = sql::to_lower(text);
  return std::ranges::any_of(names, [&](std::string_view name) { return lower.contains(name); });
}

std::optional<int64_t> date_number(std::string_view text) {
  std::string_view in = without_rank(text);
  const auto date = take_days(in);
  return in.empty() ? date : std::nullopt;
}

std::optional<int64_t> timestamp_number(std::string_view text) {
  std::string_view in = without_rank(text);
  const auto date = take_days(in);
  if (!date) return std::nullopt;
  if (in.empty()) return *date * day_microseconds;
  if (!take_one_of(in, " T")) return std::nullopt;
  const auto time = take_time(in);
  const int64_t time_max = *date == last_day_of_9999 && text.ends_with("+00") ? last_day_max - 1 : day_microseconds;
  const auto zone = time && *time <= time_max ? take_zone(in) : std::nullopt;
  if (!zone || !in.empty()) return std::nullopt;
  return *date * day_microseconds + *time - *zone;
}

}  // namespace ddb::pg
