// PostgreSQL's functions of dates and times, which are text here: see datetime.hpp and interval.hpp.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "pg/function/call.hpp"
#include "pg/function/kernels.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/field.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/number_pattern.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "pg/type/written_time.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg {

static bool read_argument(const Call& call, int i, ZonedTime& out) {
  const auto time = ZonedTime::of(call.bytes(i));
  return call.take(time ? SqlResult<ZonedTime>{*time} : invalid_input("time with time zone", call.bytes(i)), out);
}

namespace {

/// What a clock in the session's time zone shows at a moment, or the text alone, if it has no zone. nullopt: it is no moment.
std::optional<int64_t> wall_time(const Call& call, std::string_view text) {
  const auto moment = timestamp_number(text);
  return moment && has_zone(text) ? call.zone().to_wall(*moment) : moment;
}

SqlResult<std::string> moment_text(std::optional<int64_t> moment, bool zone) {
  return or_refusal(moment ? timestamp_text(*moment, zone) : std::nullopt, SqlState::datetime_field_overflow,
                    "timestamp out of range");
}

std::unexpected<SqlError> unknown_zone(const std::string& name) {
  return refuse(SqlState::invalid_parameter_value, "time zone \"" + name + "\" not recognized");
}

/// The argument of a function. Translations mark the abbreviations that are also names of zones (../query/rewrite/calls.cpp).
std::optional<Zone> zone_named(std::string_view name) {
  const auto zone = take_prefix(name, "abbreviation ") ? std::nullopt : Zone::find(name);
  return zone ? zone : Zone::abbreviated(name);
}

/// Days and months are the zone's: one may have 23 hours. The months come first, and may end in an hour that the clocks skip.
std::optional<int64_t> moved_in_zone(int64_t moment, const Interval& by, const Zone& zone) {
  for (const Interval& step : {Interval{by.months, 0, 0}, Interval{0, by.days, 0}}) {
    if (step == Interval{}) continue;
    const auto wall = moved(zone.to_wall(moment), step);
    if (!wall) return wall;
    moment = zone.to_moment(*wall);
  }
  return moved(moment, {0, 0, by.microseconds});
}

bool is_infinite(std::string_view moment) { return moment.ends_with("infinity"); }

/// What moments and intervals have alike. `time`: in microseconds.
std::optional<double> clock_part(std::string_view field, int64_t time) {
  if (field == "hour") return time / 3'600'000'000;
  if (field == "minute") return time / 60'000'000 % 60;
  if (field == "second") return static_cast<double>(time % 60'000'000) / 1e6;
  if (field == "milliseconds") return static_cast<double>(time % 60'000'000) / 1e3;
  if (field == "microseconds") return time % 60'000'000;
  return std::nullopt;
}

std::optional<double> part(std::string_view field, int64_t moment) {
  const MomentParts parts{moment};
  if (field == "year") return parts.year();
  if (field == "month") return parts.date.month;
  if (field == "day") return parts.date.day;
  if (field == "epoch") return static_cast<double>(moment) / 1e6 + 946'684'800;
  if (field == "dow") return parts.weekday();
  if (field == "isodow") return parts.iso_weekday();
  if (field == "doy") return parts.day_of_year();
  if (field == "week") return parts.week();
  if (field == "isoyear") return parts.thursday().year();
  if (field == "quarter") return (parts.date.month + 2) / 3;
  if (field == "decade") return parts.first_year(10, 0) / 10;
  if (field == "century") return (parts.year() + (parts.year() > 0 ? 99 : -99)) / 100;
  if (field == "millennium") return (parts.year() + (parts.year() > 0 ? 999 : -999)) / 1000;
  return clock_part(field, parts.time);
}

std::optional<double> part(std::string_view field, const Interval& interval) {
  const int64_t years = interval.months / 12, months = interval.months % 12;
  if (field == "month") return months;
  if (field == "day") return interval.days;
  if (field == "quarter") return months / 3 + 1;
  if (const int64_t unit = unit_length(field).months; unit != 0) return interval.months / unit;
  if (field != "epoch") return clock_part(field, interval.microseconds);
  const double days =
      static_cast<double>(years) * 365.25 + static_cast<double>(months * 30 + interval.days);  // a year has 365.25 here
  return days * 86'400 + static_cast<double>(interval.microseconds) / 1e6;
}

std::optional<int64_t> offset_part(std::string_view field, int64_t ahead) {
  if (field == "timezone") return ahead;
  if (field == "timezone_hour") return ahead / 3600;
  return field == "timezone_minute" ? std::optional{ahead / 60 % 60} : std::nullopt;
}

bool is_field_of_moments(std::string_view field) { return field == "julian" || part(field, int64_t{0}) || offset_part(field, 0); }

std::unexpected<SqlError> no_such_unit(std::string_view field) {
  if (is_field_of_moments(field)) return refuse("0A000", fmt::format("unit \"{}\" not supported for this type", field));
  return refuse(SqlState::invalid_parameter_value, fmt::format("unit \"{}\" not recognized for this type", field));
}

/// date_part('year', x) and EXTRACT(year FROM x).
template <bool exact>
void date_part(const Call& call, std::string_view word, const std::string& text) {
  const std::string field = field_named(word);
  if (is_infinite(text)) {  // only what grows with time has a value
    if (!is_field_of_moments(field)) return call.fail(no_such_unit(field));
    if (std::string_view{" epoch julian year isoyear decade century millennium "}.contains(" " + field + " "))
      call.give_value(text.starts_with('-') ? -HUGE_VAL : HUGE_VAL);
    return;
  }
  const bool absolute = field == "epoch" || field.starts_with("timezone");
  const auto moment = absolute ? timestamp_number(text) : wall_time(call, text);
  const auto interval = moment ? std::nullopt : interval_of(text);
  const int64_t ahead = moment && field.starts_with("timezone") ? (call.zone().to_wall(*moment) - *moment) / 1'000'000 : 0;
  if (const auto of_zone = moment && absolute ? offset_part(field, ahead) : std::nullopt) return call.give(*of_zone);
  if (moment && field == "julian") {  // with as many digits as numeric gives
    const MomentParts parts{*moment};
    const Decimal day{parts.days + julian_day_at_2000};
    if (!exact)
      return call.give_value(static_cast<double>(parts.days + julian_day_at_2000) +
                             static_cast<double>(parts.time) / day_microseconds);
    return call.give((date_number(text) ? day : day.plus(Decimal{parts.time}.divided_by(Decimal{day_microseconds}))).text());
  }
  if (!moment && !interval)
    return call.fail(SqlState::invalid_datetime_format, "neither a time nor an interval: \"" + text + "\"");
  const auto found = moment ? part(field, *moment) : part(field, *interval);
  if (!found) return call.fail(no_such_unit(field));
  *found == std::trunc(*found) ? call.give(static_cast<int64_t>(*found)) : call.give(*found);
}

std::optional<int64_t> truncated(std::string_view field, int64_t moment) {
  const MomentParts parts{moment};
  const auto start_of = [](int64_t year, int64_t month = 1) {
    return CalendarDay{year, month}.number().value_or(0) * day_microseconds;
  };
  if (field == "year") return start_of(parts.date.year);
  if (field == "decade") return start_of(parts.first_year(10, 0));
  if (field == "century") return start_of(parts.first_year(100, 1));
  if (field == "millennium") return start_of(parts.first_year(1000, 1));
  if (field == "quarter") return start_of(parts.date.year, (parts.date.month - 1) / 3 * 3 + 1);
  if (field == "month") return start_of(parts.date.year, parts.date.month);
  if (field == "week") return parts.monday() * day_microseconds;
  if (field == "day") return parts.days * day_microseconds;
  const int64_t unit = unit_length(field).microseconds;
  return unit == 0 ? std::nullopt : std::optional{moment - parts.time % unit};
}

/// Of months a year has 12, and so on; weeks are none of its units.
std::optional<Interval> truncated(std::string_view field, const Interval& interval) {
  const Interval unit = field == "quarter" ? Interval{.months = 3} : unit_length(field);
  return unit == Interval{} || field == "week" ? std::nullopt : std::optional{in_whole_units(interval, unit)};
}

/// Reports group many rows by a stored timestamp, whose text only has to be cut. nullopt: it is another unit or form.
std::optional<std::string> truncated_as_text(std::string_view unit, std::string_view text) {
  constexpr std::string_view earliest = "0000-01-01 00:00:00";
  const size_t kept = unit == "month" ? 7 : unit == "day" ? 10 : unit == "year" ? 4 : 0;
  const auto is_alike = [](char a, char b) { return sql::is_digit(b) ? sql::is_digit(a) : a == b; };
  if (kept == 0 || !std::ranges::equal(text.substr(0, earliest.size()), earliest, is_alike)) return std::nullopt;
  const std::string_view fraction = text.substr(earliest.size());
  if (fraction.size() > 7 || !std::ranges::equal(fraction, std::string_view{".000000"}.substr(0, fraction.size()), is_alike))
    return std::nullopt;
  const auto is_in = [&](size_t at, int least, int most) {
    const int number = 10 * (text[at] - '0') + text[at + 1] - '0';
    return number >= least && number <= most;
  };
  const bool is_valid =
      is_in(0, 10, 99) && is_in(5, 1, 12) && is_in(8, 1, 28) && is_in(11, 0, 23) && is_in(14, 0, 59) && is_in(17, 0, 59);
  if (!is_valid) return std::nullopt;  // or only the calendar can tell
  std::string out{earliest};
  text.copy(out.data(), kept);
  return out;
}

SqlResult<std::string> date_trunc(const Call& call, const std::string& word, const std::string& text) {
  if (auto cut = call.count() == 2 ? truncated_as_text(word, text) : std::nullopt) return *std::move(cut);
  const std::string field = field_named(word);
  const auto no_unit = [&](const char* type) {
    if (field == "week") return no_such_unit(field);
    return refuse(SqlState::invalid_parameter_value, "unit \"" + word + "\" not recognized for type " + type);
  };
  if (is_infinite(text)) return text;
  if (const auto time = time_number(text)) {
    const auto cut = truncated(field, *time);
    return cut ? SqlResult<std::string>{time_text(*cut)} : no_unit("time");
  }
  const auto zone = call.count() > 2 ? zone_named(call.bytes(2)) : call.zone();
  if (!zone) return unknown_zone(call.text(2));
  const auto moment = timestamp_number(text);
  if (const auto interval = moment ? std::nullopt : interval_of(text)) {
    const auto cut = truncated(field, *interval);
    return cut ? SqlResult<std::string>{interval_text(*cut)} : no_unit("interval");
  }
  if (!moment) return invalid_input("timestamp", text);
  const bool zoned = has_zone(text);
  const int64_t wall = zoned ? zone->to_wall(*moment) : *moment;
  const auto found = truncated(field, wall);
  if (!found) return no_unit("timestamp");
  // Within a day the offset stays, so the hour that repeats in autumn is two hours.
  const bool keeps_offset = !zoned || unit_length(field).microseconds != 0;
  return moment_text(keeps_offset ? *moment - (wall - *found) : zone->to_moment(*found), zoned);
}

/// The beginning of the stretch that a moment is in.
SqlResult<std::string> date_bin(const Interval& length, std::string_view text, std::string_view first) {
  if (is_infinite(text)) return std::string{text};
  if (is_infinite(first)) return refuse(SqlState::datetime_field_overflow, "origin out of range");
  const auto moment = timestamp_number(text), origin = timestamp_number(first);
  if (!moment || !origin) return invalid_input("timestamp", moment ? first : text);
  const int64_t step = length.days * day_microseconds + length.microseconds;
  if (length.months != 0)
    return refuse(SqlState::feature_not_supported,
                  "timestamps cannot be binned into intervals containing months or years: not supported");
  if (step <= 0) return refuse(SqlState::datetime_field_overflow, "stride must be greater than zero: out of range");
  int64_t apart = 0;
  if (__builtin_sub_overflow(*moment, *origin, &apart)) return refuse(SqlState::datetime_field_overflow, "interval out of range");
  return moment_text(*moment - (apart % step + step) % step, has_zone(text));
}

bool is_finite(std::string_view moment) { return !is_infinite(moment); }

/// An end of a period of OVERLAPS. `start`: the other one, if this may be a length. nullopt: it is none.
std::optional<int64_t> end_of_period(const Call& call, int i, std::optional<int64_t> start) {
  std::string_view text = call.bytes(i);
  if (is_infinite(text)) return text.starts_with('-') ? INT64_MIN : INT64_MAX;
  if (text.ends_with(" span")) text.remove_suffix(std::string_view{" span"}.size());  // 01:00:00 may be a time of day, too
  else if (const auto time = time_number(text)) return time;
  else if (const auto zoned = ZonedTime::of(text))
    return zoned->in_utc() * 1'000'000 - zoned->ahead;  // zones order equal instants
  else if (const auto moment = timestamp_number(text))
    return has_zone(text) || !has_zone(call.bytes(i ^ 2)) ? *moment : call.zone().to_moment(*moment);
  const auto length = start ? interval_of(text) : std::nullopt;
  if (!length) return std::nullopt;
  const std::string_view first = call.bytes(i - 1);
  if (is_infinite(first)) return start;
  if (time_number(first)) return clock_at(*start + clock_at(length->microseconds));  // the clock goes round
  return has_zone(first) ? moved_in_zone(*start, *length, call.zone()) : moved(*start, *length);
}

/// (a, b) OVERLAPS (c, d): each a beginning, and an end or a length; in any order. One NULL in a period is an unknown end.
void overlaps(const Call& call) {
  std::array<std::optional<int64_t>, 4> at{};
  for (int i = 0; i < 4; ++i) {
    if (call.null(i) || (i % 2 == 1 && call.null(i - 1) && call.bytes(i).ends_with(" span"))) continue;
    at[i] = end_of_period(call, i, i % 2 == 1 ? at[i - 1] : std::nullopt);
    if (!at[i]) return call.fail(invalid_input("timestamp", call.bytes(i)));
  }
  for (const size_t i : {0, 2})
    if (!at[i] || (at[i + 1] && at[i] > at[i + 1])) std::swap(at[i], at[i + 1]);
  if (!at[0] || !at[2]) return;
  if (at[0] != at[2] && (at[0] > at[2] ? at[0] < at[3] : at[2] < at[1])) call.give(true);
  else if (at[1] && at[3]) call.give(at[0] == at[2]);
}

/// A date is of the session's midnight. Only SQLite's dialect calls it with a number: the binder has pg_number_text() for that.
void to_char(const Call& call, std::string_view text, std::string_view format) {
  if (call.type(0) == SQLITE_INTEGER) return call.give(number_by_pattern(*Decimal::of(text), format));
  if (call.type(0) == SQLITE_FLOAT) return call.give(number_by_pattern(call.real(0), format, 15));
  if (format.empty() || is_infinite(text)) return;
  const auto written = timestamp_number(text);
  if (const auto interval = written ? std::nullopt : interval_of(text)) return call.give(interval_by_pattern(*interval, format));
  if (!written)
    return call.fail(SqlState::feature_not_supported, "to_char() of what is neither a number nor a time is not supported");
  const bool date = date_number(text).has_value();
  if (!date && !has_zone(text)) return call.give(time_by_pattern({.wall = *written}, format));
  const Zone& zone = call.zone();
  const int64_t moment = date ? zone.to_moment(*written) : *written;
  const int64_t wall = zone.to_wall(moment);
  call.give(time_by_pattern(
      {.wall = wall, .zone = zone.abbreviation(moment), .ahead = static_cast<int32_t>((wall - moment) / 1'000'000)}, format));
}

/// Of seconds since 1970.
SqlResult<std::string> moment_of_seconds(double since_1970) {
  if (std::isnan(since_1970)) return refuse(SqlState::datetime_field_overflow, "timestamp cannot be NaN");
  if (std::isinf(since_1970)) return since_1970 < 0 ? "-infinity" : "infinity";
  const double seconds = since_1970 - 946'684'800;
  return moment_text(std::abs(seconds) < 9.223372e12 ? std::optional<int64_t>{std::llround(seconds * 1e6)} : std::nullopt, true);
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

template <bool minus>
void moment_sum(const Call& call) {
  Operand a{call, 0}, b{call, 1};
  if (!minus && (b.moment || is_infinite(b.text))) std::swap(a, b);
  if (is_infinite(a.text) && (b.number || b.interval)) return call.give(a.text);
  if (is_infinite(a.text) || is_infinite(b.text))
    return call.fail(SqlState::datetime_field_overflow, "cannot subtract infinite dates or timestamps");
  if (a.number && b.number)  // days between dates, and more
    return call.give(static_cast<uint64_t>(*a.number) + static_cast<uint64_t>(minus ? -*b.number : *b.number));
  if (b.interval && minus) b.interval = times(*b.interval, -1);
  if (a.date && b.number) {
    const int64_t days = std::clamp<int64_t>(*b.number, -INT32_MAX, INT32_MAX) * (minus ? -1 : 1);
    return call.give(
        or_refusal(date_text(*a.moment / day_microseconds + days), SqlState::datetime_field_overflow, "date out of range"));
  }
  if (a.moment && b.interval && !has_zone(a.text)) return call.give(moment_text(moved(*a.moment, *b.interval), false));
  if (a.moment && b.interval) return call.give(moment_text(moved_in_zone(*a.moment, *b.interval, call.zone()), true));
  if (a.date && b.date && minus) return call.give(*a.moment / day_microseconds - *b.moment / day_microseconds);
  if (a.moment && b.moment && minus) {
    const auto absolute = [&](const Operand& one, const Operand& other) {  // what has no zone is told by the session's clocks
      return has_zone(other.text) && !has_zone(one.text) ? call.zone().to_moment(*one.moment) : *one.moment;
    };
    int64_t length = 0;
    if (__builtin_sub_overflow(absolute(a, b), absolute(b, a), &length))
      return call.fail(SqlState::datetime_field_overflow, "interval out of range");
    return call.give(Interval{0, length / day_microseconds, length % day_microseconds});
  }
  if (a.interval && b.interval)
    return call.give(or_refusal(plus(*a.interval, *b.interval), SqlState::datetime_field_overflow, "interval out of range"));
  call.fail(SqlState::invalid_parameter_value,
            fmt::format("cannot {} \"{}\" and \"{}\"", minus ? "subtract" : "add", call.text(0), call.text(1)));
}

/// 3 * interval '1 day', either way round.
SqlResult<Interval> interval_times(const Call& call) {
  const int text = call.type(0) == SQLITE_TEXT && interval_of(call.text(0)) ? 0 : 1;
  const auto interval = interval_of(call.text(text));
  return or_refusal(interval ? times(*interval, call.real_or_nan(1 - text)) : std::nullopt, SqlState::datetime_field_overflow,
                    "interval out of range");
}

SqlResult<Interval> interval_quotient(const Interval& interval, double divisor) {
  return divisor == 0 ? refuse(SqlState::division_by_zero, "division by zero")
                      : or_refusal(divided(interval, divisor), SqlState::datetime_field_overflow, "interval out of range");
}

/// age(a, b): years, months and days as a calendar counts them, from the earlier one on.
void age(const Call& call) {
  if (is_infinite(call.bytes(0)) || is_infinite(call.bytes(1)))
    return call.fail(refuse("0A000", "age() of an infinite timestamp is not supported"));
  const auto a = wall_time(call, call.text(0));
  const auto b =
      call.count() > 1 ? wall_time(call, call.text(1)) : day_of(call.zone().to_wall(call.beginning())) * day_microseconds;
  if (!a || !b) return call.fail(invalid_input("timestamp", call.text(a ? 1 : 0)));
  const MomentParts late{std::max(*a, *b)}, early{std::min(*a, *b)};
  Interval out{(late.date.year - early.date.year) * 12 + late.date.month - early.date.month, late.date.day - early.date.day,
               late.time - early.time};
  if (out.microseconds < 0) out.microseconds += day_microseconds, --out.days;
  if (out.days < 0) out.days += early.date.days_in_month(), --out.months;  // that month is the one that is not whole
  call.give((call.count() > 1 ? *a < *b : *b < *a) ? times(out, -1) : out);
}

/// 24 hours become a day, 30 days a month.
template <bool hours, bool days>
Interval justify(Interval out) {
  if (hours) out.days += out.microseconds / day_microseconds, out.microseconds %= day_microseconds;
  if (days) out.months += out.days / 30, out.days %= 30;
  if (const int64_t rest = out.days != 0 ? out.days : out.microseconds; hours && days) {  // all of one sign
    if (out.months > 0 && rest < 0) out.days += 30, --out.months;
    else if (out.months < 0 && rest > 0) out.days -= 30, ++out.months;
  }
  if (!hours && out.months > 0 && out.days < 0) out.days += 30, --out.months;
  if (!hours && out.months < 0 && out.days > 0) out.days -= 30, ++out.months;
  if (hours && out.days > 0 && out.microseconds < 0) out.microseconds += day_microseconds, --out.days;
  if (hours && out.days < 0 && out.microseconds > 0) out.microseconds -= day_microseconds, ++out.days;
  return out;
}

/// What a clock shows that goes on at midnight: time '23:59' + interval '2 minutes'.
SqlResult<std::string> time_of_day(std::string_view text) {
  const auto interval = interval_of(text);
  return interval ? SqlResult<std::string>{time_text(clock_at(interval->microseconds))} : invalid_input("time", text);
}

/// The year -1 is 1 BC.
std::optional<int64_t> day_made_of(int64_t year, int64_t month, int64_t day) {
  const auto number = CalendarDay{year < 0 ? year + 1 : year, month, day}.number();
  return year != 0 && number && is_in_calendar(*number) ? number : std::nullopt;
}
int64_t time_made_of(uint64_t hour, uint64_t minute, double seconds) {
  return static_cast<int64_t>(hour * 60 + minute) * 60'000'000 + std::llround(seconds * 1e6);
}

SqlResult<std::string> make_date(int64_t year, int64_t month, int64_t day) {
  const auto number = day_made_of(year, month, day);
  return or_refusal(number ? date_text(*number) : std::nullopt, SqlState::datetime_field_overflow,
                    "date field value out of range");
}
SqlResult<std::string> make_time(uint64_t hour, uint64_t minute, double seconds) {
  if (hour > (minute == 0 && seconds == 0 ? 24 : 23) || minute > 59 || !(seconds >= 0 && seconds <= 60))
    return refuse(SqlState::datetime_field_overflow, "time field value out of range");
  return time_text(time_made_of(hour, minute, seconds));
}
/// +02:00 is east of Greenwich here, and not west as in the name of a zone.
std::optional<Zone> zone_as_in_literals(const std::string& name) {
  if (!name.empty() && sql::is_digit(name.front())) return std::nullopt;
  if (!name.starts_with('+') && !name.starts_with('-')) return zone_named(name);
  const auto moment = take_value("2000-01-01 00:00:00" + name, oid::timestamptz, Format::text);
  const auto since = moment ? timestamp_number(std::get<std::string>(*moment)) : std::nullopt;
  return since ? std::optional{Zone::fixed(static_cast<int32_t>(-*since / 1'000'000))} : std::nullopt;
}
template <bool zoned>
SqlResult<std::string> make_timestamp(const Call& call, int64_t year, int64_t month, int64_t day, uint64_t hour, uint64_t minute,
                                      double seconds) {
  const auto number = day_made_of(year, month, day);
  if (!number || !make_time(hour, minute, seconds))
    return refuse(SqlState::datetime_field_overflow, "date/time field value out of range");
  const int64_t wall = *number * day_microseconds + time_made_of(hour, minute, seconds);
  const auto zone = call.count() > 6 ? zone_as_in_literals(call.text(6)) : call.zone();
  return zone ? moment_text(zoned ? zone->to_moment(wall) : wall, zoned) : unknown_zone(call.text(6));
}

auto to_interval(const Call& call, std::string_view text) { return take_interval(text, -1, call.zone().styles()); }

/// For kernels: 0 gives the months, 1 the days, 2 the microseconds, and 3 the length in microseconds, by which intervals compare.
SqlResult<int64_t> stored_interval_part(const Call& call, const Interval& interval, int64_t which) {
  const long double length = length_of(interval);
  if (call.type(0) != SQLITE_TEXT || std::abs(length) >= 0x1p63L)
    return refuse(SqlState::datetime_field_overflow, "interval out of range");
  if (which == 3) return static_cast<int64_t>(length);
  return which == 0 ? interval.months : which == 1 ? interval.days : interval.microseconds;
}
Interval interval_from_stored(int64_t months, int64_t days, int64_t microseconds) { return {months, days, microseconds}; }

/// Whether a column's values have a zone, by what tables declare for the name; nullopt: that does not tell.
std::optional<bool> column_has_zone(const Call& call, int i) {
  std::optional<bool> found;
  if (call.null(i)) return found;
  const auto schema = call.schema();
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
SqlResult<std::string> at_time_zone(const Call& call, const std::string& text, const std::string& name) {
  if (is_infinite(text)) return text;
  const auto moment = timestamp_number(text);
  if (!moment) return invalid_input("timestamp", text);
  const auto zone = zone_named(name);
  if (!zone) return unknown_zone(name);
  if (date_number(text)) return moment_text(zone->to_wall(call.zone().to_moment(*moment)), false);
  const bool absolute =
      has_zone(text) || (call.count() > 2 && call.type(2) == SQLITE_INTEGER) || column_has_zone(call, 2).value_or(false);
  return moment_text(absolute ? zone->to_wall(*moment) : zone->to_moment(*moment), !absolute);
}
auto in_zone(const Call& call, const std::string& name, const std::string& text) { return at_time_zone(call, text, name); }

// Times with a zone.

SqlResult<double> zoned_time_part(std::string_view word, const ZonedTime& zoned) {
  const std::string field = field_named(word);
  if (field == "epoch") return static_cast<double>(zoned.time) / 1e6 - zoned.ahead;
  if (const auto of_zone = offset_part(field, zoned.ahead)) return static_cast<double>(*of_zone);
  if (const auto of_clock = clock_part(field, zoned.time)) return *of_clock;
  return no_such_unit(field);
}
ZonedTime moved_zoned_time(const ZonedTime& zoned, const Interval& by, bool back) {
  return {clock_at(zoned.time + (back ? -1 : 1) * clock_at(by.microseconds)), zoned.ahead};
}
SqlResult<std::string> zoned_time_on(std::string_view date, const ZonedTime& zoned) {
  if (is_infinite(date)) return std::string{date};
  const auto day = date_number(date);
  return day ? moment_text(*day * day_microseconds + zoned.in_utc(), true) : invalid_input("date", date);
}
/// By the offset that the zone has now.
SqlResult<ZonedTime> zoned_time_in(const Call& call, const std::string& name, const ZonedTime& zoned) {
  const auto zone = zone_named(name);
  if (!zone) return unknown_zone(name);
  const int64_t present = call.beginning(), ahead = zone->to_wall(present) - present;
  if (std::abs(ahead) >= 16 * 3'600'000'000) return refuse("22009", "time zone displacement out of range");
  return ZonedTime{clock_at(zoned.in_utc() + ahead), static_cast<int32_t>(ahead / 1'000'000)};
}

// Casts: of values, which are in the form of datetime.hpp, and of texts as they are written.

/// A timestamptz is what the session's clocks show; a text without a zone is told by them.
template <uint32_t type>
SqlResult<std::string> cast_moment(const Call& call, std::string_view text) {
  const auto moment = timestamp_number(text);
  const Zone& zone = call.zone();
  const bool absolute = moment && has_zone(text);
  if (type == oid::timetz && absolute) return zone.time_with_offset(*moment);
  // 24:00 is of that day, and the next one's beginning.
  if (type == oid::timetz || !moment || text.contains(" 24:") || text.contains("T24:"))
    return stored_time(text, type, zone, call.beginning());
  if (type == oid::timestamptz) return moment_text(absolute ? *moment : zone.to_moment(*moment), true);
  const int64_t wall = absolute ? zone.to_wall(*moment) : *moment;
  if (type == oid::time) return time_text(clock_at(wall));
  return or_refusal(type == oid::date ? date_text(day_of(wall)) : timestamp_text(wall, false), SqlState::datetime_field_overflow,
                    "timestamp out of range");
}

template <uint32_t type>
void cast_to_time(const Call& call, std::string_view text) {
  if (!is_infinite(text)) call.give(cast_moment<type>(call, text));
}

/// pg_moment(x, other): x as the type that both have, of which dates are moments with a zone.
SqlResult<std::string> moment_among(const Call& call, std::string_view text) {
  const std::string_view other = call.bytes(1);
  const bool zoned = has_zone(text) || has_zone(other) || (!text.contains(':') && !other.contains(':'));
  return zoned ? cast_moment<oid::timestamptz>(call, text) : cast_moment<oid::timestamp>(call, text);
}

/// A zone in a text says nothing to a type that has none, where it does in a value.
std::string cut_zone(const Call& call, const std::string& text) {
  return stored_time(text, oid::timestamp, call.zone(), call.beginning()).value_or(text);
}

}  // namespace

constinit const FunctionList zoned_time_functions{
    Function{"pg_timetz_part", strict<zoned_time_part>},
    Function{"pg_timetz_moved", 3, strict<moved_zoned_time>},
    Function{"pg_timetz_on", strict<zoned_time_on>},
    Function{"pg_timetz_in", strict<zoned_time_in>}.needing(Needs::moment),
};

constinit const FunctionList time_functions{
    Function{"timezone", 2, strict<in_zone>},
    Function{"pg_interval_divide", strict<interval_quotient>},
    Function{"pg_date", entry<cast_moment<oid::date>>}.steadily().in_batches(
        kernels::with<kernels::cast_moment, kernels::Form::date>),
    Function{"pg_time", 1, entry<cast_to_time<oid::time>>}.steadily(),
    Function{"pg_timetz", 1, entry<cast_to_time<oid::timetz>>}.steadily(),
    Function{"pg_timestamp", 1, entry<cast_moment<oid::timestamp>>}.steadily().in_batches(
        kernels::with<kernels::cast_moment, kernels::Form::timestamp>),
    Function{"pg_timestamptz", 1, entry<cast_moment<oid::timestamptz>>}.steadily().in_batches(
        kernels::with<kernels::cast_moment, kernels::Form::timestamptz>),
    Function{"pg_moment", 2, entry<moment_among>},
    Function{"pg_without_zone", 1, strict<cut_zone>}.steadily(),
    Function{"pg_ranked", 1, strict<with_rank>},
    Function{"pg_places", 2, strict<in_places>},
    Function{"age", strict<age>},
    Function{"justify_hours", strict<justify<true, false>>},
    Function{"justify_days", strict<justify<false, true>>},
    Function{"justify_interval", strict<justify<true, true>>},
    Function{"pg_time_of_day", 1, strict<time_of_day>},
    Function{"make_date", strict<make_date>},
    Function{"make_timestamp", strict<make_timestamp<false>>},
    Function{"make_timestamptz", strict<make_timestamp<true>>},
    Function{"pg_timezone", -1, entry<at_time_zone>}.in_batches(kernels::at_time_zone),
    Function{"date_part", 2, entry<date_part<false>>}.in_batches(kernels::real_date_part),
    Function{"pg_extract", entry<date_part<true>>}.in_batches(kernels::date_part),
    Function{"date_trunc", 2, entry<date_trunc>}.in_batches(kernels::date_trunc),
    Function{"date_trunc", 3, strict<date_trunc>},
    Function{"date_bin", strict<date_bin>},
    Function{"pg_overlaps", entry<overlaps>},
    Function{"isfinite", strict<is_finite>},
    Function{"make_time", strict<make_time>},
    Function{"to_char", entry<to_char>}.in_batches(kernels::to_char),
    Function{"to_timestamp", 1, entry<moment_of_seconds>},
    Function{"pg_plus", strict<moment_sum<false>>}.in_batches(kernels::with<kernels::moment_sum, false>),
    Function{"pg_minus", strict<moment_sum<true>>}.in_batches(kernels::with<kernels::moment_sum, true>),
    Function{"pg_interval_part", 2, strict<stored_interval_part>},
    Function{"pg_interval_of", 3, strict<interval_from_stored>},
    Function{"pg_times", strict<interval_times>},
    Function{"pg_interval", 1, entry<to_interval>}.steadily(),
};

}  // namespace ddb::pg
