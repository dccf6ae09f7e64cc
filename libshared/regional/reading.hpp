// A wall clock with a bound on its error, and the constants that the oracle and the regional clocks share.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/ids.hpp"
#include "env/clock.hpp"
#include "proto/clocks.hpp"

namespace ddb::regional {

/// RC6: a clock with a larger error is not used.
constexpr Duration error_max = std::chrono::milliseconds{10};
/// RC1: how far above the oracle's time a grant reaches. It must cover one and a half round trips to the oracle, and a new leader of a
/// range commits nothing for this long (RC2).
constexpr Duration reach = std::chrono::milliseconds{500};
/// RC1: how long a grant lasts, from when it was requested.
constexpr Duration grant_life = std::chrono::milliseconds{750};
/// R1: a node accepts timestamps up to this far above the last one that it has heard from the oracle. An invented one only makes its own
/// range wait that long.
constexpr std::chrono::milliseconds timestamp_slack{5'000};

// RC1. The 16 bits of a timestamp's counter: 0 and 15 bits for the oracle; 1, a slot of 9 bits and 6 bits for a regional clock.
constexpr uint32_t oracle_counters = 1 << 15;
constexpr uint32_t slot_counters = 1 << 6;
constexpr uint32_t slots = oracle_counters / slot_counters;

/// True time is between these, both since the Unix epoch.
struct Interval {
  Duration earliest{};
  Duration latest{};
};

struct Reading {
  Duration wall{};                  // since the Unix epoch
  std::optional<Duration> error{};  // RC5; nullopt: unknown

  /// Nullopt: the error is unknown, or above error_max.
  std::optional<Interval> bounds() const {
    if (!error || *error > error_max) return std::nullopt;
    return Interval{wall - *error, wall + *error};
  }
  std::optional<uint64_t> error_us() const { return error ? std::optional{static_cast<uint64_t>(error->count())} : std::nullopt; }
};

/// Reads the wall clock; shells and the simulator supply it. An empty one stands for a clock with an unknown error.
using Source = std::function<Reading()>;

inline Reading read_wall(const Source& source) { return source ? source() : Reading{}; }

/// The first timestamp of the millisecond that contains `time`.
constexpr Timestamp timestamp_at(Duration time) {
  return Timestamp::of(static_cast<uint64_t>(time / std::chrono::milliseconds{1}), 0);
}
/// The start of the timestamp's millisecond.
constexpr Duration time_of(Timestamp ts) { return std::chrono::milliseconds{ts.millis()}; }

/// Of a number from the wire, which may be anything.
constexpr Duration from_us(uint64_t us) { return Duration{static_cast<int64_t>(std::min<uint64_t>(us, INT64_MAX / 8))}; }

inline bool is_usable(const proto::ClockReport& report) { return report.error_us && from_us(*report.error_us) <= error_max; }

/// What a regional clock saves a commit: the trip to the oracle, less the wait of RC4. Negative: it costs more than it saves. Nullopt: the
/// clock cannot be used.
inline std::optional<Duration> gain(const proto::ClockReport& report) {
  return is_usable(report) ? std::optional{from_us(report.round_trip_us) - 2 * from_us(*report.error_us)} : std::nullopt;
}

}  // namespace ddb::regional
