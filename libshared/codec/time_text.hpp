// Reads dates and durations as people and common programs write them.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace ddb::codec {

/// Returns the time since 1970, rounded down. A time without a zone is in UTC.
///
///   2027-01-31 13:00:00.123456+01      psql, ISO 8601; the seconds, or the whole time of day, may be left out
///   Sun Jan 31 01:00:00 PM CET 2027    date
///   Sun, 31 Jan 2027 13:00:00 +0100    date -R
///   @1801396800                        date +@%s
///
/// nullopt also for a day that does not exist, and for what is ambiguous: 01/02/2027, the zones CST and IST, or UTC+1.
std::optional<std::chrono::milliseconds> parse_date_time(std::string_view text);

/// "10s", "1h30m", "1.5 hours" or "2 weeks"; at most 100 years. Each number needs its unit.
std::optional<std::chrono::milliseconds> parse_time_span(std::string_view text);

/// A span after a minus sign, or before the word "ago".
std::optional<std::chrono::milliseconds> parse_age(std::string_view text);

}  // namespace ddb::codec
