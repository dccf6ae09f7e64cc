// Dates and times as people and programs write them (PostgreSQL 15, appendix B.1): "January 8, 1999 4:05 PM CET", "19990108T040506".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg {

/// A part of a text, in lower case. Kinds are told by their letters alone: a zone may be a number with its sign.
struct WrittenField {
  enum class Kind : uint8_t { number, word, date, time, zone };
  Kind kind;
  std::string text;
};
/// As PostgreSQL's ParseDateTime() cuts a date, a time or an interval, without the space and the punctuation between.
/// nullopt: there is a letter that belongs to no time.
std::optional<std::vector<WrittenField>> written_fields(std::string_view text);

/// 22008, of a date or a timestamp that datetime.hpp has no text for.
std::unexpected<SqlError> beyond_calendar(std::string_view text, bool date);

/// The form in which SQLite stores a date, a time, or a timestamp, which is the one of datetime.hpp. A zone counts where the type has one;
/// a timetz without any keeps none where the session's depends on the day and `now` is missing. `session`: of 1/5/2024 it tells the month.
/// `now`, in microseconds since 2000-01-01 UTC: of "now" and "today"; without it they are no times.
/// 22007: it is none; 22008: a field is out of range; 22009: a zone is; 22023: no such zone.
SqlResult<std::string> stored_time(std::string_view text, uint32_t type, const Zone& session, std::optional<int64_t> now);

/// What time(3) makes of a time, a timestamp or an interval that is stored so: halves go away from zero. `places`: 0 to 6, or the
/// modifier of an interval, whose fields count too.
std::string in_places(std::string stored, int32_t places);

}  // namespace ddb::pg
