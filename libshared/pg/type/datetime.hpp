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
/// The number of January 1, of a year within a billion.
int64_t new_year(int64_t year);
/// Whether a day, by its number, is one from 4714-11-24 BC to 294276-12-31, as those of PostgreSQL's timestamps are.
bool is_in_calendar(int64_t day);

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
