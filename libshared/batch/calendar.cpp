#include "batch/calendar.hpp"

#include <algorithm>
#include <chrono>

namespace ddb::batch {

namespace {

using CivilDate = std::chrono::year_month_day;

constexpr std::chrono::sys_days first_civil_day = std::chrono::year{1} / 1 / 1;  // a Monday
constexpr std::string_view moment_layout = "0000-00-00 00:00:00.000000";
constexpr size_t date_length = 10;
constexpr size_t seconds_length = 19;
constexpr std::string_view utc_suffix = "+00";

int64_t civil_days(int64_t moment) { return static_cast<uint64_t>(moment - moment_min) / day_microseconds; }
CivilDate civil_date(int64_t moment) { return first_civil_day + std::chrono::days{civil_days(moment)}; }
int64_t midnight_of(CivilDate date) {
  return moment_min + (std::chrono::sys_days{date} - first_civil_day).count() * day_microseconds;
}

}  // namespace

[[gnu::flatten]] int64_t calendar_part(int64_t moment, CalendarPart part) {
  // A week belongs to the year of its Thursday.
  if (part >= CalendarPart::week) moment += (3 - civil_days(moment) % 7) * day_microseconds;
  const CivilDate date = civil_date(moment);
  const auto days_before = [&] { return (moment - midnight_of(date.year() / 1 / 1)) / day_microseconds; };
  switch (part) {
    case CalendarPart::quarter: return (unsigned{date.month()} + 2) / 3;
    case CalendarPart::month: return unsigned{date.month()};
    case CalendarPart::day: return unsigned{date.day()};
    case CalendarPart::day_of_year: return days_before() + 1;
    case CalendarPart::week: return days_before() / 7 + 1;
    default: return int{date.year()};
  }
}

[[gnu::flatten]] int64_t truncate_months(int64_t moment, int64_t months) {
  const CivilDate date = civil_date(moment);
  if (months == 1) return start_of_day(moment) - (unsigned{date.day()} - 1) * day_microseconds;
  const unsigned month{date.month()};
  return midnight_of(date.year() / std::chrono::month{month - (month - 1) % static_cast<unsigned>(months)} / 1);
}

int64_t add_months(int64_t moment, int64_t months) {
  const CivilDate date = civil_date(moment) + std::chrono::months{months};
  return midnight_of(date.ok() ? date : CivilDate{date.year() / date.month() / std::chrono::last}) + time_of_day(moment);
}

std::string_view print_moment(const Cell& moment, TextBuffer& buffer) {
  const auto put = [&](size_t at, size_t digits, uint32_t number) {
    for (; digits > 0; number /= 10) buffer[at + --digits] = static_cast<char>('0' + number % 10);
  };
  std::ranges::copy(moment_layout, buffer.begin());
  const CivilDate date = civil_date(moment.number);
  put(0, 4, int{date.year()});
  put(5, 2, unsigned{date.month()});
  put(8, 2, unsigned{date.day()});
  if (moment.type == Type::date) return {buffer.data(), date_length};

  const int64_t seconds = time_of_day(moment.number) / 1'000'000, fraction = time_of_day(moment.number) % 1'000'000;
  put(11, 2, seconds / 3600);
  put(14, 2, seconds / 60 % 60);
  put(17, 2, seconds % 60);
  size_t length = seconds_length;
  if (fraction != 0) {
    put(20, 6, fraction);
    length = std::string_view{buffer.data(), moment_layout.size()}.find_last_not_of('0') + 1;
  }
  if (moment.type == Type::timestamptz) length += utc_suffix.copy(buffer.data() + length, utc_suffix.size());
  return {buffer.data(), length};
}

[[gnu::flatten]] std::optional<Cell> parse_moment(std::string_view text) {
  if (text.size() < date_length || text[4] != '-' || text[7] != '-') return std::nullopt;
  bool is_valid = true;
  const auto digit = [&](size_t at) {
    const auto value = static_cast<uint8_t>(text[at] - '0');
    is_valid &= value <= 9;
    return int{value};
  };
  const auto pair = [&](size_t at) { return 10 * digit(at) + digit(at + 1); };
  const int year = 100 * pair(0) + pair(2), month = pair(5), day = pair(8);
  const CivilDate date = std::chrono::year{year} / month / day;
  if (!is_valid || year == 0 || !date.ok()) return std::nullopt;
  if (text.size() == date_length) return Cell{Type::date, 0, midnight_of(date)};

  const bool has_zone = text.ends_with(utc_suffix);
  const size_t length = text.size() - (has_zone ? utc_suffix.size() : 0);
  if (length < seconds_length || length > moment_layout.size() || text[10] != ' ' || text[13] != ':' || text[16] != ':')
    return std::nullopt;
  const int64_t hour = pair(11), minute = pair(14), second = pair(17);
  int64_t fraction = 0;
  if (length > seconds_length) {
    if (text[seconds_length] != '.' || digit(length - 1) == 0) return std::nullopt;
    for (size_t at = seconds_length + 1; at < length; ++at) fraction = 10 * fraction + digit(at);
    fraction *= powers_of_ten[moment_layout.size() - length];
  }
  if (!is_valid || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const int64_t time = ((hour * 60 + minute) * 60 + second) * 1'000'000 + fraction;
  return Cell{has_zone ? Type::timestamptz : Type::timestamp, 0, midnight_of(date) + time};
}

}  // namespace ddb::batch
