// Time zones: those of the system's tz database, and offsets as POSIX writes them.
#pragma once

#include <absl/time/time.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg {

/// "+01", "-05:30": of seconds east of UTC.
std::string offset_text(int32_t offset);

/// Moments are microseconds since 2000-01-01 in UTC; a wall clock's are the same for what it shows.
class Zone {
 public:
  Zone() = default;  // UTC
  /// "Europe/Berlin", "utc", "UTC+3" (west of it: POSIX), "interval 02:00:00" (east). nullopt: there is none.
  static std::optional<Zone> find(std::string_view name);

  int64_t to_wall(int64_t moment) const;
  /// Of what a clock shows twice the later; what it leaves out, as if it had not been changed yet.
  int64_t to_moment(int64_t wall) const;
  /// The first later moment at which the offset may change; nullopt: it never does.
  std::optional<int64_t> next_change(int64_t moment) const;
  /// "+01", "+05:30": what it is ahead of UTC then.
  std::string offset(int64_t moment) const;
  std::string time_with_offset(int64_t moment) const;  // as a timetz
  std::string abbreviation(int64_t moment) const;  // CET
  /// Seconds ahead of UTC when the zone had this abbreviation last, else when it will have it; if never, at the moment.
  int32_t offset_of(std::string_view abbreviation, int64_t moment) const;

  /// The part of 01/02/03 that comes first, by DateStyle. Every reader of a session's moments needs it as well.
  enum class First : uint8_t { month, day, year };
  First first() const { return first_; }
  void set_first(First first) { first_ = first; }
  bool day_first() const { return first_ == First::day; }

 private:
  explicit Zone(absl::TimeZone zone) : zone_{zone} {}
  absl::TimeZone::CivilInfo at(int64_t moment) const;
  absl::TimeZone zone_;
  First first_ = First::month;
};

}  // namespace ddb::pg
