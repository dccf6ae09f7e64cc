// to_char() of times and intervals, and to_timestamp() (PostgreSQL 15, section 9.8): 'yyyy-mm-dd hh24:mi:ss', 'FMDay, DDth Month'.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "pg/type/error.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg {

struct ShownTime {
  int64_t wall = 0;       // microseconds since 2000-01-01 that a clock shows
  std::string zone = {};  // its abbreviation; empty: the type has none
  int32_t ahead = 0;      // seconds east of UTC
};

std::string time_by_pattern(const ShownTime& time, std::string_view format);
/// 22007: the pattern has what only a calendar tells.
SqlResult<std::string> interval_by_pattern(const Interval& interval, std::string_view format);

struct ReadMoment {
  int64_t wall = 0;              // microseconds since 2000-01-01
  std::optional<int32_t> ahead;  // seconds east of UTC, if the text says so
  bool has_date = false;         // the pattern has such fields
  bool has_time = false;
};
/// standard: text and pattern have the same separators, and end together.
enum class Matching : uint8_t { lenient, standard };
/// 22007: it is not as the pattern says; 22008, 22009: out of range; 0A000: the year is, or the pattern is one for to_char() only.
SqlResult<ReadMoment> read_time_by_pattern(std::string_view text, std::string_view format, Matching matching = Matching::lenient);

/// The largest of "month", "day" and "hour" within which all wall times give the same text in any zone; empty: none of them.
std::string_view finest_field(std::string_view format);

}  // namespace ddb::pg
