// Time zones: those of the system's tz database, rules as POSIX writes them, and abbreviations.
#pragma once

#include <absl/time/time.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

/// "+01", "-05:30": of seconds east of UTC.
std::string offset_text(int32_t offset);

/// How a session reads and shows values: DateStyle, IntervalStyle, bytea_output and extra_float_digits.
struct Styles {
  enum class First : uint8_t { month, day, year };
  enum class Dates : uint8_t { iso, sql, postgres, german };
  enum class Intervals : uint8_t { postgres, verbose, standard, iso };

  First first = First::month;  // of 01/02/03
  Dates dates = Dates::iso;
  Intervals intervals = Intervals::postgres;
  bool escapes_bytes = false;
  int8_t float_digits = 1;  // at most 1, which means the shortest exact form

  bool operator==(const Styles&) const = default;
};

struct ZoneRule;

/// Moments are microseconds since 2000-01-01 in UTC; a wall clock's are the same for what it shows.
class Zone {
 public:
  Zone() = default;  // UTC
  /// "Europe/Berlin", "utc", "UTC+3" (west of it: POSIX), "CST6CDT", "interval 02:00:00" (east). nullopt: there is none.
  static std::optional<Zone> find(std::string_view name);
  /// "PST", "msk". CET has no summer time here, while the zone of that name has.
  static std::optional<Zone> abbreviated(std::string_view name);
  /// So many seconds east of UTC.
  static Zone fixed(int32_t offset);

  /// As SHOW TimeZone spells it.
  std::string name() const;
  int64_t to_wall(int64_t moment) const;
  /// Of what a clock shows twice the later; what it leaves out, as if it had not been changed yet.
  int64_t to_moment(int64_t wall) const;
  /// The first later moment at which the offset may change; nullopt: it never does.
  std::optional<int64_t> next_change(int64_t moment) const;
  /// "+01", "+05:30": what it is ahead of UTC then.
  std::string offset(int64_t moment) const;
  std::string time_with_offset(int64_t moment) const;  // as a timetz
  std::string abbreviation(int64_t moment) const;  // CET

  /// Whoever reads or shows a session's moments needs its styles as well.
  const Styles& styles() const { return styles_; }
  void set_styles(const Styles& styles) { styles_ = styles; }

 private:
  Zone(absl::TimeZone zone, std::shared_ptr<const ZoneRule> rule) : zone_{zone}, rule_{std::move(rule)} {}
  int32_t seconds_ahead(int64_t moment) const;

  absl::TimeZone zone_;
  std::shared_ptr<const ZoneRule> rule_;  // nullptr: zone_ alone decides
  Styles styles_;
};

}  // namespace ddb::pg
