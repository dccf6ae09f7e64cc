// What a copy of a range costs, and how many copies remain (U22, U24).
#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "env/meta.hpp"

namespace ddb::policy {

/// A node takes part in so many copies at a time, whatever their sizes: one is sent while the other is made or installed.
constexpr uint32_t large_copies_max = 2;

struct Copy {
  std::vector<NodeId> nodes{};  // the sender and the receiver of each new replica; empty: nothing is copied
  uint64_t bytes = 0;           // of one replica; an estimate
  uint64_t rank = 0;            // lower is more urgent

  bool operator==(const Copy&) const = default;
};

/// The metadata has a Backlog under this key while copies remain.
inline constexpr const char* backlog_key = "upkeep/copies";

/// The copies that are due or under way, as of the last round of upkeep. Append only.
struct Backlog {
  uint64_t copies = 0;
  uint64_t running = 0;  // of these
  uint64_t bytes = 0;
  std::optional<uint64_t> seconds = 0;  // until all are made; nullopt: there was no recent progress to go by

  void add(uint64_t range_bytes) {
    ++copies;
    bytes += range_bytes;
  }
  bool operator==(const Backlog&) const = default;
  static constexpr auto fields() { return FieldList<&Backlog::copies, &Backlog::running, &Backlog::bytes, &Backlog::seconds>{}; }
};

/// Returns an empty backlog if `entries` has none that can be read.
Backlog read_backlog(const env::MetaRange& entries);

/// Estimates when a backlog will be gone, from how fast it has shrunk in the last two minutes.
class Forecast {
 public:
  /// Call it once in each round. Returns Backlog::seconds.
  std::optional<uint64_t> update(const Backlog& backlog, Timestamp now);

 private:
  std::deque<std::pair<Timestamp, double>> work_;  // that remained; the oldest first
};

}  // namespace ddb::policy
