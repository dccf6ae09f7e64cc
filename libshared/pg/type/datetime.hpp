// Days and microseconds since 2000-01-01, PostgreSQL's binary dates and timestamps, and their text, which is what SQLite stores.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sql/row/year_rank.hpp"

namespace ddb::pg {

using sql::rank_marks;
using sql::with_rank;
using sql::without_rank;

constexpr int64_t day_microseconds = 86'400'000'000;
constexpr int64_t unix_microseconds_at_2000 = 946'684'800'000'000;
constexpr int64_t julian_day_at_2000 = 2'451'545;

/// In the Gregorian calendar, also before it was made. The year 0 is 1 BC.
struct CalendarDay {
  int64_t year = 0;
  int64_t month = 1;
  int64_t day = 1;

  /// Of so many days since 2000-01-01.
  static CalendarDay at(int64_t number);
  /// The other way; nullopt: there is no such day, or its year is beyond a billion.
  std::optional<int64_t> number() const;
  /// Of a month from 1 to 12.
  int64_t days_in_month() const;
};
/// The number of the day that a moment is in.
int64_t day_of(int64_t microseconds);
/// And its microseconds since midnight.
constexpr int64_t clock_at(int64_t moment) { return (moment % day_microseconds + day_microseconds) % day_microseconds; }
/// The number of January 1, of a year within a billion.
int64_t new_year(int64_t year);
/// Whether a day, by its number, is one from 4714-11-24 BC to 294276-12-31, as those of PostgreSQL's timestamps are.
bool is_in_calendar(int64_t day);

/// A moment taken apart.
struct MomentParts {
  explicit MomentParts(int64_t moment) : days{day_of(moment)}, time{clock_at(moment)}, date{CalendarDay::at(days)} {}
  int64_t weekday() const { return ((days + 6) % 7 + 7) % 7; }     // from 0 for Sunday
  int64_t iso_weekday() const { return (weekday() + 6) % 7 + 1; }  // from 1 for Monday
  int64_t day_of_year() const { return days - new_year(date.year) + 1; }
  int64_t monday() const { return days - iso_weekday() + 1; }
  /// Of its week, which belongs to the year that its Thursday is in.
  MomentParts thursday() const { return MomentParts{(monday() + 3) * day_microseconds}; }
  int64_t week() const { return (thursday().day_of_year() + 6) / 7; }
  /// There is no year 0: -1 is 1 BC.
  int64_t year() const { return date.year > 0 ? date.year : date.year - 1; }
  /// The first year of its stretch of so many, of which one begins with the year `first`.
  int64_t first_year(int64_t years, int64_t first) const { return date.year - ((date.year - first) % years + years) % years; }

  int64_t days;
  int64_t time;
  CalendarDay date;
};

/// A value of timetz.
struct ZonedTime {
  int64_t time = 0;   // microseconds since midnight
  int32_t ahead = 0;  // seconds east of UTC

  /// Of "12:34:56+01"; without a zone it is of UTC. nullopt: it is none.
  static std::optional<ZonedTime> of(std::string_view text);
  std::string text() const;
  int64_t in_utc() const { return time - int64_t{ahead} * 1'000'000; }  // maybe of another day
};

/// To so many digits of a second, from 0 to 6; halves go away from zero.
int64_t rounded_microseconds(int64_t microseconds, int places);

// nullopt for other days, and for what is no date. Texts are made with their rank, and read with or without it.

/// "2024-02-29"
std::optional<std::string> date_text(int64_t days);
/// "2024-02-29 12:34:56.789", and "+00" behind it where a zone belongs.
std::optional<std::string> timestamp_text(int64_t microseconds, bool zone);

/// As a client sees a timestamptz: what clocks show, with their `offset`. That may be a day beyond the calendar.
std::string wall_text(int64_t wall, std::string_view offset);

/// Microseconds since midnight, a day at most, to "12:34:56.789".
std::string time_text(int64_t microseconds);

/// Whether "+01" or its like follows the day of a timestamp.
bool has_zone(std::string_view moment);

/// Whether 'now', 'today' or their like stand in the text, which make other moments of it each time.
bool is_named_moment(std::string_view text);

/// Of "12:34[:56[.789]]".
std::optional<int64_t> time_number(std::string_view text);
std::optional<int64_t> date_number(std::string_view text);
/// Of "2024-02-29[ |T]12:34[:56[.789]][ ][Z|+hh[:mm[:ss]]|-hh...]" or a date alone.
std::optional<int64_t> timestamp_number(std::string_view text);

}  // namespace ddb::pg
