// Days and microseconds since 2000-01-01, PostgreSQL's binary dates and timestamps, and their text, which is what SQLite stores.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

// Years are 1 to 9999: nullopt for others, and for what is no date.

/// "2024-02-29"
std::optional<std::string> date_text(int32_t days);
/// "2024-02-29 12:34:56.789", and "+00" behind it where a zone belongs.
std::optional<std::string> timestamp_text(int64_t microseconds, bool zone);

/// What a clock shows at a moment that has a text: the first hours of 10000, too.
std::string wall_text(int64_t wall);

/// Microseconds since midnight, a day at most, to "12:34:56.789".
std::string time_text(int64_t microseconds);

/// Whether 'now', 'today' or their like stand in the text, which make other moments of it each time.
bool is_named_moment(std::string_view text);

/// Of "12:34[:56[.789]]".
std::optional<int64_t> time_number(std::string_view text);
std::optional<int64_t> date_number(std::string_view text);
/// Of "2024-02-29[ |T]12:34[:56[.789]][ ][Z|+hh[:mm[:ss]]|-hh...]" or a date alone.
std::optional<int64_t> timestamp_number(std::string_view text);

}  // namespace ddb::pg
