// What the oracle's leader knows about the wall clocks of the servers (CK1 to CK7 in oracle/README.md). Append fields only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/meta.hpp"

namespace ddb::proto {

/// Not stored: the leader answers a read of this one key with its ClusterTime.
inline constexpr const char* cluster_time_key = "cluster/time";
constexpr uint32_t level_of_clock_quorum = 9;

/// Two clocks agree if they differ by no more than this.
constexpr int64_t clock_tolerance_ms = 60'000;
constexpr bool clocks_agree(int64_t a_ms, int64_t b_ms) {
  return a_ms <= b_ms + clock_tolerance_ms && b_ms <= a_ms + clock_tolerance_ms;
}

struct ServerClock {
  std::string name{};    // "oracle 2" or "node 3"
  int64_t ahead_ms = 0;  // of ClusterTime::trusted_ms; negative: behind

  bool is_false() const { return !clocks_agree(ahead_ms, 0); }
  bool operator==(const ServerClock&) const = default;
  static constexpr auto fields() { return FieldList<&ServerClock::name, &ServerClock::ahead_ms>{}; }
};

/// Times are Unix milliseconds. Followers and earlier releases leave all fields at their defaults.
struct ClusterTime {
  int64_t timestamps_ms = 0;          // the cluster's time
  int64_t trusted_ms = 0;             // the time by the last majority of clocks; if there was none, the cluster's
  bool has_majority = false;          // most voting clocks agree with `trusted_ms` now
  bool is_gathering = false;          // a new leader has yet to hear some clocks; this lasts at most 6 seconds
  std::vector<ServerClock> clocks{};  // those that were heard lately

  /// CK4: while this is true, no row expires, and no hold, old version or backup is given up.
  bool is_disputed() const { return std::ranges::any_of(clocks, &ServerClock::is_false); }
  bool operator==(const ClusterTime&) const = default;
  static constexpr auto fields() {
    return FieldList<&ClusterTime::timestamps_ms, &ClusterTime::trusted_ms, &ClusterTime::has_majority,
                     &ClusterTime::is_gathering, &ClusterTime::clocks>{};
  }
};

/// Decodes the answer to a read of `cluster_time_key`. Errors: those of the read; bad_data.
Result<ClusterTime> read_cluster_time(const Result<env::MetaRange>& read);

/// CK4: call this before deleting by age. `pause` sleeps briefly while the leader gathers clocks, and returns false to give up.
/// Errors: of env::Meta; try_again: clocks disagree, or have not been compared.
Result<ClusterTime> await_undisputed_time(env::Meta& meta, const std::function<bool()>& pause);

/// "the clock of node 3 is 1h00m behind", for each false one. Empty: the time is not disputed.
std::string describe_false_clocks(const ClusterTime& time);

/// The oracle's leader asks another member for its wall clock, and the member answers.
struct ClockProbe {
  uint64_t wall_millis = 0;  // zero: the question

  bool operator==(const ClockProbe&) const = default;
  static constexpr auto fields() { return FieldList<&ClockProbe::wall_millis>{}; }
};

/// CK3: the operator advances the cluster's time. refused: no server's clock agrees with `wall_millis`.
struct LeapRequest {
  uint64_t wall_millis = 0;

  bool operator==(const LeapRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LeapRequest::wall_millis>{}; }
};

}  // namespace ddb::proto
