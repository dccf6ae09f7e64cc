// A directory of backups. Its files never change once they have their names, and the names tell how they follow each other (J12).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::backup {

enum class Kind : uint8_t { full, incr, follow };
std::string_view name_of(Kind kind);

/// One history of a cluster (J31). Those after the first have random numbers.
enum class Timeline : uint32_t { first = 0 };
/// "first", or eight hexadecimal digits.
std::string name_of(Timeline timeline);
/// nullopt: name_of() does not give that.
std::optional<Timeline> timeline_named(std::string_view name);

/// One file.
struct Part {
  Kind kind = Kind::full;
  Timestamp from;  // zero in a full backup
  Timestamp to;
  uint64_t bytes = 0;
  Timeline timeline = Timeline::first;

  /// "20260131T120000Z-TO-FROM.incr", or in a later timeline "20260131T120000Z-TO-FROM.5d1c0a7e.incr"
  std::string name() const;
  /// nullopt: name() does not give that.
  static std::optional<Part> named(const std::string& name);
  /// It has the changes just after this moment.
  bool continues(Timestamp moment) const { return kind != Kind::full && from <= moment && moment < to; }
};
/// By `to`.
using Parts = std::vector<Part>;

/// "20260131T120000Z": the names of all files that end at this moment or later sort after it.
std::string name_prefix(Timestamp to);
/// Whether a chain that ends at `position` has the moment `until`. People name moments by their millisecond, which parse_moment()
/// gives as its last timestamp.
bool has_reached(Timestamp position, Timestamp until);

/// Puts them into the order of Parts.
void sort_parts(Parts& parts);

// The following functions take the files of one timeline.

/// The newest full backup at or before the moment; nullptr: none.
const Part* full_before(const Parts& parts, Timestamp moment);
/// The one that leads farthest from the moment; nullptr: none.
const Part* part_after(const Parts& parts, Timestamp moment);
/// The last moment that increments lead to from this one.
Timestamp reach_from(const Parts& parts, Timestamp moment);
/// Those that no full backup leads to.
Parts orphans(const Parts& parts);
/// Those that no moment needs which is up to `keep` before the last one. Newest first: whoever stops half-way has left no orphans.
Parts outdated(const Parts& parts, Duration keep);

}  // namespace ddb::backup
