#include "pg/type/datetime.hpp"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using namespace std::chrono;

constexpr sys_days epoch = year{2000} / 1 / 1;
constexpr int64_t day_min = (sys_days{year{1} / 1 / 1} - epoch).count();
constexpr int64_t day_max = (sys_days{year{9999} / 12 / 31} - epoch).count();
constexpr int64_t microseconds_a_day = 86'400'000'000;
/// West of Greenwich the last day of 9999 ends later than there: its last moments are stored as 9999-12-31 29:59:59+00, which sorts.
constexpr int64_t last_day_max = microseconds_a_day * 5 / 3;

/// Takes digits and signs from the left.
class Cutter {
 public:
  explicit Cutter(std::string_view text) : rest_{text} {}
  bool accept(char c) {
    const bool found = rest_.starts_with(c);
    if (found) rest_.remove_prefix(1);
    return found;
  }
  /// Exactly so many digits.
  std::optional<int64_t> digits(size_t count) {
    if (rest_.size() < count) return std::nullopt;
    int64_t value = 0;
    for (const char c : rest_.substr(0, count)) {
      if (c < '0' || c > '9') return std::nullopt;
      value = value * 10 + (c - '0');
    }
    rest_.remove_prefix(count);
    return value;
  }
  bool at_digit() const { return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; }
  bool done() const { return rest_.empty(); }

 private:
  std::string_view rest_;
};

std::optional<int64_t> take_days(Cutter& in) {
  const auto y = in.digits(4);
  if (!y || !in.accept('-')) return std::nullopt;
  const auto m = in.digits(2);
  if (!m || !in.accept('-')) return std::nullopt;
  const auto d = in.digits(2);
  if (!d) return std::nullopt;
  const year_month_day date{year{static_cast<int>(*y)}, month{static_cast<unsigned>(*m)}, day{static_cast<unsigned>(*d)}};
  if (!date.ok() || *y == 0) return std::nullopt;
  return (sys_days{date} - epoch).count();
}

/// hh:mm[:ss[.ffffff]] in microseconds.
std::optional<int64_t> take_time(Cutter& in) {
  const auto h = in.digits(2);
  if (!h || *h >= last_day_max / 3'600'000'000 || !in.accept(':')) return std::nullopt;
  const auto m = in.digits(2);
  if (!m || *m > 59) return std::nullopt;
  int64_t total = (*h * 60 + *m) * 60'000'000;
  if (!in.accept(':')) return total;
  const auto s = in.digits(2);
  if (!s || *s > 60) return std::nullopt;
  total += *s * 1'000'000;
  if (!in.accept('.')) return total;
  std::string digits = "0.";
  while (in.at_digit()) digits += static_cast<char>('0' + *in.digits(1));
  return total + std::llrint(std::strtod(digits.c_str(), nullptr) * 1e6);  // as PostgreSQL rounds them
}

/// What a zone adds to UTC, in microseconds.
std::optional<int64_t> take_zone(Cutter& in) {
  (void)in.accept(' ');
  if (in.accept('Z')) return 0;
  const bool east = in.accept('+');
  if (!east && !in.accept('-')) return 0;
  auto h = in.digits(2);
  if (!h) h = in.digits(1);
  constexpr int64_t hours_max = 15;
  if (!h || *h > hours_max) return std::nullopt;
  const bool colon = in.accept(':');
  const auto m = colon || in.at_digit() ? in.digits(2) : 0;
  const auto s = colon && in.accept(':') ? in.digits(2) : 0;  // before there were zones, towns had times of their own
  if (!m || !s) return std::nullopt;
  const int64_t offset = ((*h * 60 + *m) * 60 + *s) * 1'000'000;
  return east ? offset : -offset;
}

}  // namespace

std::optional<std::string> date_text(int32_t days_since) {
  if (days_since < day_min || days_since > day_max) return std::nullopt;
  const year_month_day date{sys_days{days{(epoch.time_since_epoch().count()) + int64_t{days_since}}}};
  return fmt::format(FMT_COMPILE("{:04}-{:02}-{:02}"), static_cast<int>(date.year()), static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
}

std::optional<std::string> timestamp_text(int64_t since, bool zone) {
  const int64_t day = since / microseconds_a_day - (since % microseconds_a_day < 0 ? 1 : 0);
  const int64_t rest = since - day * microseconds_a_day;
  if (zone && day == day_max + 1 && rest < last_day_max - microseconds_a_day) return timestamp_text(since - rest - 1, false)->substr(0, 11) + time_text(rest + microseconds_a_day) + "+00";
  const auto date = date_text(static_cast<int32_t>(day));  // 64 bits of microseconds are few enough days
  if (!date) return std::nullopt;
  return *date + " " + time_text(rest) + (zone ? "+00" : "");
}

std::string wall_text(int64_t wall) {
  const auto text = timestamp_text(wall, false);
  return text ? *text : "10000-01-01 " + time_text((wall - (day_max + 1) * microseconds_a_day) % microseconds_a_day);
}

std::string time_text(int64_t microseconds) {
  const int64_t second = microseconds / 1'000'000;
  std::string out = fmt::format(FMT_COMPILE("{:02}:{:02}:{:02}"), second / 3600, second / 60 % 60, second % 60);
  if (const int64_t fraction = microseconds % 1'000'000; fraction != 0) {
    out += fmt::format(FMT_COMPILE(".{:06}"), fraction);
    out.resize(out.find_last_not_of('0') + 1);
  }
  return out;
}

std::optional<int64_t> time_number(std::string_view text) {
  if (text.find(':') == 1) return time_number("0" + std::string{text});
  Cutter in{text};
  const auto time = take_time(in);
  return time && in.done() && *time <= microseconds_a_day ? time : std::nullopt;
}

bool is_named_moment(std::string_view text) {
  static constexpr std::array<std::string_view, 4> names{"now", "today", "tomorrow", "yesterday"};
  const std::string lower = sql::to_lower(text);
  return std::ranges::any_of(names, [&](std::string_view name) { return lower.contains(name); });
}

std::optional<int64_t> date_number(std::string_view text) {
  Cutter in{text};
  const auto date = take_days(in);
  return in.done() ? date : std::nullopt;
}

std::optional<int64_t> timestamp_number(std::string_view text) {
  Cutter in{text};
  const auto date = take_days(in);
  if (!date) return std::nullopt;
  if (in.done()) return *date * microseconds_a_day;
  if (!in.accept(' ') && !in.accept('T')) return std::nullopt;
  const auto time = take_time(in);
  const int64_t time_max = *date == day_max && text.ends_with("+00") ? last_day_max - 1 : microseconds_a_day;
  const auto zone = time && *time <= time_max ? take_zone(in) : std::nullopt;
  if (!zone || !in.done()) return std::nullopt;
  return *date * microseconds_a_day + *time - *zone;
}

}  // namespace ddb::pg
