// Suppresses and counts repeated log lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.hpp"

namespace ddb::cli {

/// A line is written three times; after that it is counted, and the count is told after a minute, after ten more, and then every
/// hour. A line that has not come for such a period is new again. No clock: callers say what time it is.
class Repeats {
 public:
  static constexpr uint64_t written_max = 3;
  static constexpr size_t lines_max = 256;  // that are remembered; further ones are always written

  struct Count {
    std::string line;  // as it came last
    uint64_t times = 0;
    uint64_t last_millis = 0;  // Unix time
  };

  /// False: it is counted instead of written. Lines that differ only in after=, for= or free= are the same.
  bool admit(std::string_view line, Instant now, uint64_t unix_millis);
  /// Counts that are due, in the order in which their lines came last. Instant::max(): all.
  std::vector<Count> take(Instant now);
  /// nullopt: nothing is being counted.
  std::optional<Instant> next_due() const;

 private:
  struct Seen {
    Count count;
    uint64_t written = 0;
    Duration period{};
    Instant due{};
    uint64_t order = 0;
  };
  std::map<std::string, Seen> seen_;
  uint64_t admitted_ = 0;
};

}  // namespace ddb::cli
