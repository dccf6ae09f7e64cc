// PostgreSQL's functions of dates and times, which are text here: see datetime.hpp and interval.hpp.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "pg/function/call.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/field.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "pg/type/written_time.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr int64_t day_length = 86'400'000'000;

/// A moment taken apart.
struct Parts {
  explicit Parts(int64_t moment) : days{day_of(moment)}, time{moment - days * day_length}, date{CalendarDay::at(days)} {}
  int64_t hour() const { return time / 3'600'000'000; }
  int64_t minute() const { return time / 60'000'000 % 60; }
  int64_t microseconds() const { return time % 60'000'000; }    // of the minute
  int64_t weekday() const { return ((days + 6) % 7 + 7) % 7; }  // from Sunday
  int64_t day_of_year() const { return days - new_year(date.year) + 1; }
  int64_t monday() const { return days - (weekday() + 6) % 7; }
  /// Of its week, which belongs to the year that its Thursday is in.
  Parts thursday() const { return Parts{(monday() + 3) * day_length}; }
  int64_t week() const { return (thursday().day_of_year() + 6) / 7; }
  /// There is no year 0: -1 is 1 BC.
  int64_t year() const { return date.year > 0 ? date.year : date.year - 1; }
  /// The first year of its stretch of so many, of which one begins with the year `first`.
  int64_t first_year(int64_t years, int64_t first) const { return date.year - ((date.year - first) % years + years) % years; }

  int64_t days;
  int64_t time;
  CalendarDay date;
};

bool is_infinite(std::string_view moment) { return moment.ends_with("infinity"); }

std::optional<double> part(std::string_view field, int64_t moment) {
  const Parts parts{moment};
  const auto seconds = static_cast<double>(parts.microseconds()) / 1e6;
  if (field == "year") return parts.year();
  if (field == "month") return parts.date.month;
  if (field == "day") return parts.date.day;
  if (field == "hour") return static_cast<double>(parts.hour());
  if (field == "minute") return static_cast<double>(parts.minute());
  if (field == "second") return seconds;
  if (field == "milliseconds") return static_cast<double>(parts.microseconds()) / 1e3;
  if (field == "microseconds") return static_cast<double>(parts.microseconds());
  if (field == "epoch") return static_cast<double>(moment) / 1e6 + 946'684'800;
  if (field == "dow") return parts.weekday();
  if (field == "isodow") return (parts.weekday() + 6) % 7 + 1;
  if (field == "doy") return static_cast<double>(parts.day_of_year());
  if (field == "week") return static_cast<double>(parts.week());
  if (field == "isoyear") return parts.thursday().year();
  if (field == "quarter") return (parts.date.month + 2) / 3;
  if (field == "decade") return parts.first_year(10, 0) / 10;
  if (field == "century") return (parts.year() + (parts.year() > 0 ? 99 : -99)) / 100;
  if (field == "millennium") return (parts.year() + (parts.year() > 0 ? 999 : -999)) / 1000;
  return std::nullopt;
}

std::optional<int64_t> whole_part(std::string_view field, const Interval& interval) {
  if (field == "year") return interval.months / 12;
  if (field == "month") return interval.months % 12;
  if (field == "day") return interval.days;
  if (field == "hour") return interval.microseconds / 3'600'000'000;
  if (field == "minute") return interval.microseconds / 60'000'000 % 60;
  if (field == "microseconds") return interval.microseconds % 60'000'000;
  if (field == "quarter") return interval.months % 12 / 3 + 1;
  if (field == "decade") return interval.months / 120;
  if (field == "century") return interval.months / 1200;
  if (field == "millennium") return interval.months / 12'000;
  return std::nullopt;
}

std::optional<double> part(std::string_view field, const Interval& interval) {
  if (const auto whole = whole_part(field, interval)) return static_cast<double>(*whole);
  const auto seconds = static_cast<double>(interval.microseconds % 60'000'000) / 1e6;
  if (field == "second") return seconds;
  if (field == "milliseconds") return static_cast<double>(interval.microseconds % 60'000'000) / 1e3;
  if (field == "epoch") {  // a year is 365.25 days there
    const auto years = interval.months / 12;
    const auto days = static_cast<double>(years) * 365.25 + static_cast<double>(interval.months % 12 * 30 + interval.days);
    return days * 86'400 + static_cast<double>(interval.microseconds) / 1e6;
  }
  return std::nullopt;
}

/// date_part('year', x) and EXTRACT(year FROM x).
template <bool exact>
void date_part(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const std::string field = field_named(call.text(0));
  const std::string text = call.text(1);
  if (is_infinite(text)) {  // only what grows with time has a value
    if (std::string_view{" epoch julian year isoyear decade century millennium "}.contains(" " + field + " "))
      call.give_value(text.starts_with('-') ? -HUGE_VAL : HUGE_VAL);
    return;
  }
  const bool absolute = field == "epoch" || field.starts_with("timezone");
  const auto moment = absolute ? timestamp_number(text) : wall_time(call, text);
  const auto interval = moment ? std::nullopt : interval_of(text);
  const int64_t ahead =
      moment && field.starts_with("timezone") ? (call.environment().settings->zone().to_wall(*moment) - *moment) / 1'000'000 : 0;
  if (moment && field == "timezone") return call.give(ahead);
  if (moment && field == "timezone_hour") return call.give(ahead / 3600);
  if (moment && field == "timezone_minute") return call.give(ahead / 60 % 60);
  if (moment && field == "julian") {  // with as many digits as numeric gives
    const Parts parts{*moment};
    constexpr int64_t first = 2'451'545;
    const Decimal day{parts.days + first};
    if (!exact) return call.give_value(static_cast<double>(parts.days + first) + static_cast<double>(parts.time) / day_length);
    return call.give((date_number(text) ? day : day.plus(Decimal{parts.time}.divided_by(Decimal{day_length}))).text());
  }
  if (!moment && !interval) return call.fail("neither a time nor an interval: \"" + text + "\"");
  const auto found = moment ? part(field, *moment) : part(field, *interval);
  if (!found) return call.fail("unit \"" + field + "\" not recognized for this type");
  if (*found == std::trunc(*found)) return call.give(static_cast<int64_t>(*found));
  call.give_value(*found);
}

std::optional<int64_t> truncated(std::string_view field, int64_t moment) {
  const Parts parts{moment};
  const auto start_of = [](int64_t year, int64_t month = 1) {
    return CalendarDay{year, month}.number().value_or(0) * day_length;
  };
  if (field == "year") return start_of(parts.date.year);
  if (field == "decade") return start_of(parts.first_year(10, 0));
  if (field == "century") return start_of(parts.first_year(100, 1));
  if (field == "millennium") return start_of(parts.first_year(1000, 1));
  if (field == "quarter") return start_of(parts.date.year, (parts.date.month - 1) / 3 * 3 + 1);
  if (field == "month") return start_of(parts.date.year, parts.date.month);
  if (field == "week") return parts.monday() * day_length;
  if (field == "day") return parts.days * day_length;
  for (const auto& [name, length] : {std::pair{"hour", 3'600'000'000},
                                     {"minute", 60'000'000},
                                     {"second", 1'000'000},
                                     {"milliseconds", 1000},
                                     {"microseconds", 1}}) {
    if (field == name) return moment - parts.time % length;
  }
  return std::nullopt;
}

/// Of months a year has 12, and so on; weeks are none of its units.
std::optional<Interval> truncated(std::string_view field, const Interval& interval) {
  for (const auto& [name, months] :
       {std::pair{"millennium", 12'000}, {"century", 1200}, {"decade", 120}, {"year", 12}, {"quarter", 3}, {"month", 1}})
    if (field == name) return Interval{interval.months / months * months, 0, 0};
  if (field == "day") return Interval{interval.months, interval.days, 0};
  for (const auto& [name, length] : {std::pair{"hour", 3'600'000'000},
                                     {"minute", 60'000'000},
                                     {"second", 1'000'000},
                                     {"milliseconds", 1000},
                                     {"microseconds", 1}})
    if (field == name) return Interval{interval.months, interval.days, interval.microseconds / length * length};
  return std::nullopt;
}

void give_moment(const Call& call, std::optional<int64_t> moment, bool zone) {
  const auto text = moment ? timestamp_text(*moment, zone) : std::nullopt;
  if (!text) return call.fail("timestamp out of range");
  call.give(*text);
}

void date_trunc(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const std::string text = call.text(1);
  if (is_infinite(text)) return call.give(text);
  if (const auto time = time_number(text)) {
    const auto cut = truncated(field_named(call.text(0)), *time);
    return cut ? call.give(time_text(*cut)) : call.fail("unit \"" + call.text(0) + "\" not recognized for type time");
  }
  const auto there = call.count() > 2 ? Zone::find(call.text(2)) : std::nullopt;
  if (call.count() > 2 && !there) return call.fail("time zone \"" + call.text(2) + "\" not recognized");
  const Zone& zone = there ? *there : call.environment().settings->zone();
  const auto moment = timestamp_number(text);
  if (const auto interval = moment ? std::nullopt : interval_of(text)) {
    const auto cut = truncated(field_named(call.text(0)), *interval);
    return cut ? call.give(interval_text(*cut)) : call.fail("unit \"" + call.text(0) + "\" not recognized for type interval");
  }
  if (!moment) return call.fail("invalid input syntax for type timestamp: \"" + text + "\"");
  const bool zoned = has_zone(text);
  const auto found = truncated(field_named(call.text(0)), zoned ? zone.to_wall(*moment) : *moment);
  if (!found) return call.fail("unit \"" + call.text(0) + "\" not recognized for type timestamp");
  give_moment(call, zoned ? zone.to_moment(*found) : *found, zoned);
}

/// date_bin(length, moment, origin): the beginning of the stretch that it is in.
void date_bin(const Call& call) {
  const auto length = interval_of(call.text(0));
  const auto moment = timestamp_number(call.text(1)), origin = timestamp_number(call.text(2));
  if (!length || !moment || !origin)
    return call.fail("invalid input syntax for type timestamp: \"" + call.text(moment ? 2 : 1) + "\"");
  const int64_t step = length->days * day_length + length->microseconds;
  if (length->months != 0)
    return call.fail("timestamps cannot be binned into intervals containing months or years: not supported");
  if (step <= 0) return call.fail("stride must be greater than zero: out of range");
  int64_t apart = 0;
  if (__builtin_sub_overflow(*moment, *origin, &apart)) return call.fail("interval out of range");
  const int64_t behind = (apart % step + step) % step;
  give_moment(call, *moment - behind, has_zone(call.text(1)));
}

void is_finite(const Call& call) { call.give(int64_t{!is_infinite(call.text(0))}); }

/// (a, b) OVERLAPS (c, d): each a beginning, and an end or a length; in any order.
void overlaps(const Call& call) {
  std::array<int64_t, 4> at{};
  for (int i = 0; i < 4; ++i) {
    std::string text = call.text(i);
    const bool told = text.ends_with(" span");  // 01:00:00 may be a time of day, too
    if (told) text.resize(text.size() - std::string_view{" span"}.size());
    const auto time = told ? std::nullopt : time_number(text);
    const auto moment = time || told ? time : wall_time(call, text);
    const auto length = moment || i % 2 == 0 ? std::nullopt : interval_of(text);
    auto end = length ? moved(at[static_cast<size_t>(i) - 1], *length) : moment;
    if (length && end && time_number(call.text(i - 1)))
      end = (*end % day_length + day_length) % day_length;  // the clock goes round
    if (!end) return call.fail("invalid input syntax for type timestamp: \"" + text + "\"");
    at[static_cast<size_t>(i)] = *end;
  }
  if (at[0] > at[1]) std::swap(at[0], at[1]);
  if (at[2] > at[3]) std::swap(at[2], at[3]);
  call.give(int64_t{at[0] == at[2] || (at[0] > at[2] ? at[0] < at[3] : at[2] < at[1])});
}

/// to_char(x, pattern) of what is no number. A date is of the session's midnight.
void to_char(const Call& call) {
  if (call.null(0) || call.null(1) || call.text(1).empty()) return;
  const std::string text = call.text(0);
  const std::string format = call.text(1);
  const auto written = timestamp_number(text);
  const auto interval = written ? std::nullopt : interval_of(text);
  if (interval) {
    const auto out = interval_by_pattern(*interval, format);
    return out ? call.give(*out) : call.fail(out.error().error.message);
  }
  if (!written) return call.fail("to_char() of what is neither a number nor a time is not supported");
  const bool date = date_number(text).has_value();
  if (!date && !has_zone(text)) return call.give(time_by_pattern({.wall = *written}, format));
  const Zone& zone = call.environment().settings->zone();
  const int64_t moment = date ? zone.to_moment(*written) : *written;
  const int64_t wall = zone.to_wall(moment);
  call.give(time_by_pattern(
      {.wall = wall, .zone = zone.abbreviation(moment), .ahead = static_cast<int32_t>((wall - moment) / 1'000'000)}, format));
}

/// Of seconds since 1970.
void moment_of_seconds(const Call& call) {
  if (call.null(0)) return;
  if (call.text(0) == "NaN") return call.fail("timestamp cannot be NaN");
  if (std::isinf(call.real(0))) return call.give(call.real(0) < 0 ? "-infinity" : "infinity");
  const double seconds = call.real(0) - 946'684'800;
  const bool fits = std::abs(seconds) < 9.223372e12;
  give_moment(call, fits ? std::optional{static_cast<int64_t>(std::round(seconds * 1e6))} : std::nullopt, true);
}

/// One side of + or -. Text may be a date, another moment, or an interval, which a time of day is too.
struct Operand {
  Operand(const Call& call, int i)
      : text{call.text(i)},
        number{call.type(i) == SQLITE_INTEGER ? std::optional{call.integer(i)} : std::nullopt},
        moment{number ? std::nullopt : timestamp_number(text)},
        interval{number || moment ? std::nullopt : interval_of(text)},
        date{moment && date_number(text)} {}
  std::string text;
  std::optional<int64_t> number;
  std::optional<int64_t> moment;
  std::optional<Interval> interval;
  bool date;
};

void moment_sum(const Call& call, bool minus) {
  if (call.null(0) || call.null(1)) return;
  Operand a{call, 0};
  Operand b{call, 1};
  if (!minus && (b.moment || is_infinite(b.text))) std::swap(a, b);
  if (is_infinite(a.text) && (b.number || b.interval)) return call.give(a.text);
  if (a.number && b.number)
    return call.give(
        static_cast<int64_t>(static_cast<uint64_t>(*a.number) +
                             static_cast<uint64_t>(minus ? -*b.number : *b.number)));  // days between dates, and more
  if (b.interval && minus) b.interval = times(*b.interval, -1);
  if (a.date && b.number) {
    constexpr int64_t days_max = INT32_MAX;
    const int64_t days = std::clamp(*b.number, -days_max, days_max) * (minus ? -1 : 1);
    const auto text = date_text(*a.moment / day_length + days);
    return text ? call.give(*text) : call.fail("date out of range");
  }
  if (a.moment && b.interval && !has_zone(a.text)) return give_moment(call, moved(*a.moment, *b.interval), false);
  if (a.moment && b.interval) {  // days and months are the session's: one may have 23 hours
    const Zone& zone = call.environment().settings->zone();
    const auto day = moved(zone.to_wall(*a.moment), {b.interval->months, b.interval->days, 0});
    return give_moment(call,
                       day ? moved(b.interval->months == 0 && b.interval->days == 0 ? *a.moment : zone.to_moment(*day),
                                   {0, 0, b.interval->microseconds})
                           : day,
                       true);
  }
  if (a.date && b.date && minus) return call.give(*a.moment / day_length - *b.moment / day_length);
  const auto give_interval = [&](const std::optional<Interval>& interval) {
    if (!interval) return call.fail("interval out of range");
    call.give(interval_text(*interval));
  };
  if (a.moment && b.moment && minus) {
    const Zone& zone = call.environment().settings->zone();
    const auto absolute = [&](const Operand& one, const Operand& other) {  // what has no zone is told by the session's clocks
      return has_zone(other.text) && !has_zone(one.text) ? zone.to_moment(*one.moment) : *one.moment;
    };
    int64_t length = 0;
    if (__builtin_sub_overflow(absolute(a, b), absolute(b, a), &length)) return give_interval(std::nullopt);
    return give_interval(Interval{0, length / day_length, length % day_length});
  }
  if (a.interval && b.interval) return give_interval(plus(*a.interval, *b.interval));
  call.fail(fmt::format("cannot {} \"{}\" and \"{}\"", minus ? "subtract" : "add", call.text(0), call.text(1)));
}
void moment_plus(const Call& call) { moment_sum(call, false); }
void moment_minus(const Call& call) { moment_sum(call, true); }

/// 3 * interval '1 day', either way round.
void interval_times(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const int text = call.type(0) == SQLITE_TEXT && interval_of(call.text(0)) ? 0 : 1;
  const auto interval = interval_of(call.text(text));
  const auto product = interval ? times(*interval, call.real(1 - text)) : std::nullopt;
  if (!product || call.text(1 - text) == "NaN") return call.fail("interval out of range");
  call.give(interval_text(*product));
}

void interval_quotient(const Call& call) {
  const auto interval = interval_of(call.text(0));
  const bool counts = call.text(1) != "NaN";
  if (counts && call.real(1) == 0) return call.fail("division by zero");
  const auto quotient = interval && counts ? divided(*interval, call.real(1)) : std::nullopt;
  quotient ? call.give(interval_text(*quotient)) : call.fail("interval out of range");
}

/// age(a, b): years, months and days as a calendar counts them, from the earlier one on.
void age(const Call& call) {
  const auto a = wall_time(call, call.text(0));
  const int64_t today = call.environment().settings->zone().to_wall(call.beginning() - 946'684'800'000'000);
  const auto b = call.count() > 1 ? wall_time(call, call.text(1)) : Parts{today}.days * day_length;
  if (!a || !b) return call.fail("invalid input syntax for type timestamp: \"" + call.text(a ? 1 : 0) + "\"");
  const int64_t end = call.count() > 1 ? *a : *b;
  const int64_t start = call.count() > 1 ? *b : *a;
  const bool back = end < start;
  const Parts late{std::max(end, start)};
  const Parts early{std::min(end, start)};
  Interval out{(late.date.year - early.date.year) * 12 + late.date.month - early.date.month, late.date.day - early.date.day,
               late.time - early.time};
  if (out.microseconds < 0) out.microseconds += day_length, --out.days;
  if (out.days < 0) {
    out.days += early.date.days_in_month();  // that month is the one that is not whole
    --out.months;
  }
  const auto signed_out = back ? times(out, -1) : out;
  if (signed_out) call.give(interval_text(*signed_out));
}

/// 24 hours become a day, 30 days a month.
void justify(const Call& call, bool hours, bool days) {
  auto interval = interval_of(call.text(0));
  if (!interval) return call.fail("invalid input syntax for type interval: \"" + call.text(0) + "\"");
  if (hours) interval->days += interval->microseconds / day_length, interval->microseconds %= day_length;
  if (days) interval->months += interval->days / 30, interval->days %= 30;
  if (hours && days) {  // all of one sign
    if (interval->months > 0 && (interval->days < 0 || (interval->days == 0 && interval->microseconds < 0)))
      interval->days += 30, --interval->months;
    if (interval->months < 0 && (interval->days > 0 || (interval->days == 0 && interval->microseconds > 0)))
      interval->days -= 30, ++interval->months;
  }
  if (hours) {
    if (interval->days > 0 && interval->microseconds < 0) interval->microseconds += day_length, --interval->days;
    if (interval->days < 0 && interval->microseconds > 0) interval->microseconds -= day_length, ++interval->days;
  }
  call.give(interval_text(*interval));
}
void justify_hours(const Call& call) { justify(call, true, false); }
void justify_days(const Call& call) { justify(call, false, true); }
void justify_interval(const Call& call) { justify(call, true, true); }

/// What a clock shows that goes on at midnight: time '23:59' + interval '2 minutes'.
void time_of_day(const Call& call) {
  const auto interval = interval_of(call.text(0));
  if (!interval) return call.fail("invalid input syntax for type time: \"" + call.text(0) + "\"");
  call.give(time_text((interval->microseconds % day_length + day_length) % day_length));
}

/// Of the first three arguments. The year -1 is 1 BC.
std::optional<int64_t> day_in_arguments(const Call& call) {
  const int64_t year = call.integer(0);
  const auto number = CalendarDay{year < 0 ? year + 1 : year, call.integer(1), call.integer(2)}.number();
  return year != 0 && number && is_in_calendar(*number) ? number : std::nullopt;
}

void make_date(const Call& call) {
  const auto day = day_in_arguments(call);
  const auto text = day ? date_text(*day) : std::nullopt;
  text ? call.give(*text) : call.fail("date field value out of range");
}
void make_time(const Call& call) {
  const double seconds = call.real(2);
  if (call.integer(0) < 0 || call.integer(0) > (call.integer(1) == 0 && seconds == 0 ? 24 : 23) || call.integer(1) < 0 ||
      call.integer(1) > 59 || !(seconds >= 0 && seconds <= 60))
    return call.fail("time field value out of range");
  call.give(time_text((call.integer(0) * 60 + call.integer(1)) * 60'000'000 + static_cast<int64_t>(std::round(seconds * 1e6))));
}
/// +02:00 is east of Greenwich here, and not west as in the name of a zone.
std::optional<Zone> zone_as_in_literals(const std::string& name) {
  if (!name.starts_with('+') && !name.starts_with('-')) return Zone::find(name);
  const auto moment = take_value("2000-01-01 00:00:00" + name, oid::timestamptz, Format::text);
  const auto since = moment ? timestamp_number(std::get<std::string>(*moment)) : std::nullopt;
  return since ? Zone::find(fmt::format("interval {} seconds", -*since / 1'000'000)) : std::nullopt;
}
template <bool zone>
void make_timestamp(const Call& call) {
  const auto day = day_in_arguments(call);
  const double seconds = call.real(5);
  if (!day || call.integer(3) < 0 || call.integer(3) > 23 || call.integer(4) < 0 || call.integer(4) > 59 ||
      !(seconds >= 0 && seconds < 60))
    return call.fail("date/time field value out of range");
  const int64_t wall =
      *day * day_length + (call.integer(3) * 60 + call.integer(4)) * 60'000'000 + static_cast<int64_t>(std::round(seconds * 1e6));
  const auto there = call.count() > 6 ? zone_as_in_literals(call.text(6)) : std::nullopt;
  if (call.count() > 6 && !there) return call.fail("time zone \"" + call.text(6) + "\" not recognized");
  give_moment(call, zone ? (there ? *there : call.environment().settings->zone()).to_moment(wall) : wall, zone);
}

void to_interval(const Call& call) {
  if (call.null(0)) return;
  const auto interval = interval_of(call.text(0));
  if (!interval) return call.fail("invalid input syntax for type interval: \"" + call.text(0) + "\"");
  call.give(interval_text(*interval));
}

/// Whether a column's values have a zone, by what tables declare for the name; nullopt: that does not tell.
std::optional<bool> column_has_zone(const Call& call, int i) {
  std::optional<bool> found;
  if (call.null(i)) return found;
  const auto schema = call.environment().schema();
  for (const auto& [id, table] : schema->tables) {
    const sql::Column* column = table.find_column(call.text(i));
    const uint32_t type = column == nullptr ? oid::unknown : declared_type(column->type).oid;
    if (type != oid::timestamp && type != oid::timestamptz) continue;
    if (found && *found != (type == oid::timestamptz)) return std::nullopt;
    found = type == oid::timestamptz;
  }
  return found;
}

/// x AT TIME ZONE z: of a moment what clocks there show, of what they show the moment. A third argument names a column that x is, or is 1 for a moment.
void at_time_zone(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  if (is_infinite(call.text(0))) return call.give(call.text(0));
  const auto moment = timestamp_number(call.text(0));
  if (!moment) return call.fail("invalid input syntax for type timestamp: \"" + call.text(0) + "\"");
  const auto zone = Zone::find(call.text(1));
  if (!zone) return call.fail("time zone \"" + call.text(1) + "\" not recognized");
  const std::string text = call.text(0);
  if (date_number(text))
    return give_moment(call, zone->to_wall(call.environment().settings->zone().to_moment(*moment)), false);  // a date
  const bool absolute =
      has_zone(text) || (call.count() > 2 && call.type(2) == SQLITE_INTEGER) || column_has_zone(call, 2).value_or(false);
  give_moment(call, absolute ? zone->to_wall(*moment) : zone->to_moment(*moment), !absolute);
}

// Casts: of values, which are in the form of datetime.hpp, and of texts as they are written.

int64_t beginning(const Call& call) { return call.beginning() - 946'684'800'000'000; }

int64_t clock_at(int64_t wall) {
  constexpr int64_t day = 86'400'000'000;
  return (wall % day + day) % day;
}

void give_written(const Call& call, uint32_t type) {
  const auto out = stored_time(call.text(0), type, call.environment().settings->zone(), beginning(call));
  out ? call.give(*out) : call.fail(out.error().error.message);
}

/// A timestamptz is what the session's clocks show; a text without a zone is told by them.
template <uint32_t type>
void cast_moment(const Call& call) {
  if (call.null(0)) return;
  const std::string text = call.text(0);
  const auto moment = timestamp_number(text);
  if (!moment || text.contains(" 24:") || text.contains("T24:"))
    return give_written(call, type);  // 24:00 is of that day, and the next one's beginning
  const Zone& zone = call.environment().settings->zone();
  const bool absolute = has_zone(text);
  if (type == oid::timestamptz) return give_moment(call, absolute ? *moment : zone.to_moment(*moment), true);
  const int64_t wall = absolute ? zone.to_wall(*moment) : *moment;
  const auto out = type == oid::time   ? time_text(clock_at(wall))
                   : type == oid::date ? date_text(day_of(wall))
                                       : timestamp_text(wall, false);
  out ? call.give(*out) : call.fail("timestamp out of range");
}

void cast_timetz(const Call& call) {
  if (call.null(0)) return;
  const std::string text = call.text(0);
  const auto moment = has_zone(text) ? timestamp_number(text) : std::nullopt;
  if (!moment) return give_written(call, oid::timetz);
  const Zone& zone = call.environment().settings->zone();
  call.give(time_text(clock_at(zone.to_wall(*moment))) + zone.offset(*moment));
}

/// pg_moment(x, other): x as the type that both have, of which dates are moments with a zone.
void moment_among(const Call& call) {
  const auto written = [&](int i) { return call.null(i) ? std::string{} : call.text(i); };
  const std::string first = written(0), second = written(1);
  const bool zoned = has_zone(first) || has_zone(second) || (!first.contains(':') && !second.contains(':'));
  zoned ? cast_moment<oid::timestamptz>(call) : cast_moment<oid::timestamp>(call);
}

/// A zone in a text says nothing to a type that has none, where it does in a value.
void cut_zone(const Call& call) {
  const std::string text = call.text(0);
  const auto out = stored_time(text, oid::timestamp, call.environment().settings->zone(), beginning(call));
  call.give(out.value_or(text));
}

void rank_element(const Call& call) { call.give(with_rank(call.text(0))); }

void cut_places(const Call& call) { call.give(in_places(call.text(0), static_cast<int>(call.integer(1)))); }

/// timezone(zone, x)
void in_zone(sqlite3_context* context, int, sqlite3_value** values) {
  std::array turned{values[1], values[0]};
  at_time_zone(Call{context, 2, turned.data()});
}

constexpr std::array of_time{
    Function{"timezone", 2, in_zone},
    Function{"pg_interval_divide", strict<interval_quotient>},
    Function{"pg_date", entry<cast_moment<oid::date>>}.steadily(),
    Function{"pg_time", 1, entry<cast_moment<oid::time>>}.steadily(),
    Function{"pg_timetz", 1, entry<cast_timetz>}.steadily(),
    Function{"pg_timestamp", 1, entry<cast_moment<oid::timestamp>>}.steadily(),
    Function{"pg_timestamptz", 1, entry<cast_moment<oid::timestamptz>>}.steadily(),
    Function{"pg_moment", 2, entry<moment_among>},
    Function{"pg_without_zone", 1, strict<cut_zone>}.steadily(),
    Function{"pg_ranked", 1, strict<rank_element>},
    Function{"pg_places", 2, strict<cut_places>},
    Function{"age", strict<age>},
    Function{"justify_hours", strict<justify_hours>},
    Function{"justify_days", strict<justify_days>},
    Function{"justify_interval", strict<justify_interval>},
    Function{"pg_time_of_day", 1, strict<time_of_day>},
    Function{"make_date", strict<make_date>},
    Function{"make_timestamp", strict<make_timestamp<false>>},
    Function{"make_timestamptz", strict<make_timestamp<true>>},
    Function{"pg_timezone", -1, entry<at_time_zone>},
    Function{"date_part", 2, entry<date_part<false>>},
    Function{"pg_extract", entry<date_part<true>>},
    Function{"date_trunc", 2, entry<date_trunc>},
    Function{"date_trunc", 3, strict<date_trunc>},
    Function{"date_bin", strict<date_bin>},
    Function{"pg_overlaps", strict<overlaps>},
    Function{"isfinite", strict<is_finite>},
    Function{"make_time", strict<make_time>},
    Function{"to_char", entry<to_char>},
    Function{"to_timestamp", 1, entry<moment_of_seconds>},
    Function{"pg_plus", entry<moment_plus>},
    Function{"pg_minus", entry<moment_minus>},
    Function{"pg_times", entry<interval_times>},
    Function{"pg_interval", 1, entry<to_interval>}.steadily(),
};

}  // namespace

std::optional<int64_t> wall_time(const Call& call, std::string_view text) {
  const auto moment = timestamp_number(text);
  return moment && has_zone(text) ? call.environment().settings->zone().to_wall(*moment) : moment;
}

std::span<const Function> time_functions() { return of_time; }

}  // namespace ddb::pg
