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

/// One file.
struct Part {
  Kind kind = Kind::full;
  Timestamp from;  // zero in a full backup
  Timestamp to;
  uint64_t bytes = 0;

  /// "20260131T120000Z-TO-FROM.incr"
  std::string name() const;
  /// nullopt: name() does not give that.
  static std::optional<Part> named(const std::string& name);
  /// It has the changes just after this moment.
  bool continues(Timestamp moment) const { return kind != Kind::full && from <= moment && moment < to; }
};
/// By `to`.
using Parts = std::vector<Part>;

/// Puts them into the order of Parts.
void sort_parts(Parts& parts);

/// The newest full backup at or before the moment; nullptr: none.
const Part* full_before(const Parts& parts, Timestamp moment);
/// The one that leads farthest from the moment; nullptr: none.
const Part* part_after(const Parts& parts, Timestamp moment);
/// Those that no full backup leads to.
Parts orphans(const Parts& parts);
/// Those that no moment needs which is up to `keep` before the last one. Newest first: whoever stops half-way has left no orphans.
Parts outdated(const Parts& parts, Duration keep);

}  // namespace ddb::backup
