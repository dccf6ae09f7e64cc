// Lengths of time as PostgreSQL has them: months, days and microseconds, which do not come to each other.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

struct Interval {
  int64_t months = 0;
  int64_t days = 0;
  int64_t microseconds = 0;
  bool operator==(const Interval&) const = default;
};

// The modifier of interval day to second(3) is PostgreSQL's: a bit for each field in its upper half, and the precision in its lower one.

/// `fields`: those bits, as the grammar has them. `places`: negative if none are given. Negative: there is nothing to modify.
int32_t interval_modifier(int64_t fields, int64_t places);
/// The same of "day to second", or of "" for all; nullopt: these are no fields.
std::optional<int32_t> interval_modifier(std::string_view fields, int64_t places);
/// "day to second"; empty: all.
std::string_view interval_fields(int32_t modifier);
/// Digits of the seconds; above 6: none were given.
int32_t interval_places(int32_t modifier);
/// Without what is below a unit, which has only months, or only microseconds, or is a day.
Interval in_whole_units(const Interval& interval, const Interval& unit);
/// Without what is below the last field.
Interval within_fields(Interval interval, int32_t modifier);

/// Of "1 year 2 mons 3 days 04:05:06.7", "90 minutes", "-1.5 hours", "1-2" (years and months), "P1Y2M3DT4H5M6.7S". A number without a unit
/// counts the modifier's last field. `spreads_sign`: a leading minus that is the only sign is that of all fields, as in the SQL standard.
std::optional<Interval> interval_of(std::string_view text, int32_t modifier = -1, bool spreads_sign = false);
/// "1 year 2 mons 3 days 04:05:06.7"; "00:00:00" of nothing.
std::string interval_text(const Interval& interval);
/// "P1Y2M3DT4H5M6.7S"; "PT0S" of nothing.
std::string iso_interval_text(const Interval& interval);
/// "1-2", "3 4:05:06.7", or "+1-2 +3 +4:05:06.7" where the SQL standard has no form.
std::string standard_interval_text(const Interval& interval);
/// "@ 1 year 2 mons 3 days 4 hours 5 mins 6.7 secs ago"
std::string verbose_interval_text(const Interval& interval);

/// In microseconds, for comparisons: a month has 30 days there.
long double length_of(const Interval& interval);

// nullopt: it is too long.
std::optional<Interval> plus(const Interval& a, const Interval& b);
std::optional<Interval> times(const Interval& interval, double factor);
std::optional<Interval> divided(const Interval& interval, double divisor);

/// Microseconds since 2000-01-01, as datetime.hpp has them; the 31st of a shorter month is its last day. nullopt: out of range.
std::optional<int64_t> moved(int64_t moment, const Interval& by);

/// Of EXTRACT and date_trunc(): "day" for DAYS or d, "milliseconds" for ms. Another word is only put in lower case.
std::string field_named(std::string_view word);
/// Of such a field; nothing if it is no unit.
Interval unit_length(std::string_view field);

}  // namespace ddb::pg
