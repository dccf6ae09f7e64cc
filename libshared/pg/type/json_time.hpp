// The dates and times that datetime() makes of strings in a JSON path.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "pg/type/json_path.hpp"
#include "pg/type/time_pattern.hpp"

namespace ddb::pg {

struct JsonTime {
  ReadMoment moment;

  /// Errors: those of read_time_by_pattern().
  static SqlResult<JsonTime> of(std::string_view text, std::string_view pattern);
  /// Reads one of the forms of ISO 8601. 22031.
  static SqlResult<JsonTime> of(std::string_view text);

  uint32_t type() const;
  /// In ISO 8601, with the offset that it was written with.
  std::string text() const;
  /// nullopt: only one of them has a date. 0A000: only one has a zone, and `offsets` is empty.
  SqlResult<std::optional<std::strong_ordering>> compare(const JsonTime& other, const JsonPath::Offsets& offsets) const;
};

}  // namespace ddb::pg
