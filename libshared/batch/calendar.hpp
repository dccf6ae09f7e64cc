// Moments: microseconds since 2000-01-01 in the Gregorian calendar, and the texts as which they are stored.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "batch/cell.hpp"

namespace ddb::batch {

constexpr int64_t day_microseconds = 86'400'000'000;
/// The years 1 to 9999, whose texts sort as their numbers do. The functions below take only such moments.
constexpr int64_t moment_min = -730'119 * day_microseconds;
constexpr int64_t moment_max = 2'921'940 * day_microseconds - 1;
constexpr int64_t added_months_max = 120'000;

constexpr bool is_in_calendar(int64_t moment) { return moment >= moment_min && moment <= moment_max; }
constexpr int64_t time_of_day(int64_t moment) { return static_cast<uint64_t>(moment - moment_min) % day_microseconds; }
constexpr int64_t start_of_day(int64_t moment) { return moment - time_of_day(moment); }

/// `week` and `week_year` are those of ISO 8601. On the wire.
enum class CalendarPart : uint8_t { year, quarter, month, day, day_of_year, week, week_year };

int64_t calendar_part(int64_t moment, CalendarPart part);
/// The start of the moment's period of so many months, which divide 12.
int64_t truncate_months(int64_t moment, int64_t months);
/// January 31 plus a month is the last day of February. The result may be outside the calendar.
int64_t add_months(int64_t moment, int64_t months);

std::string_view print_moment(const Cell& moment, TextBuffer& buffer);
/// Accepts only what print_moment() returns.
std::optional<Cell> parse_moment(std::string_view text);

}  // namespace ddb::batch
