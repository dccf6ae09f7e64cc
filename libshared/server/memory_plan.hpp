// How a store divides its share of the process's memory, and when writes slow down (OV10).
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "env/clock.hpp"

namespace ddb::server {

/// From this size on, a request or an append counts as large.
inline constexpr size_t large_write_bytes = 64 << 10;

/// What a replica takes without its log and caches, about.
inline constexpr size_t idle_replica_bytes = 10 << 10;

/// Sizes of the overlay, in bytes, at which writes begin to slow down and at which they stop.
struct Brake {
  size_t slows_at = 0;
  size_t stops_at = 0;
  Duration horizon{};  // writes are paced so that the room below `stops_at` would last this long

  /// The pause that follows a write of `bytes`; nullopt: the write has to wait for a flush.
  std::optional<Duration> pause(size_t bytes, size_t overlay_bytes) const {
    if (overlay_bytes < slows_at) return Duration{};
    if (overlay_bytes >= stops_at) return std::nullopt;
    const size_t room = stops_at - overlay_bytes;
    return horizon * static_cast<Duration::rep>(std::min(bytes, room)) / static_cast<Duration::rep>(room);
  }
};

/// The overlay takes at most a fifth of the memory. The logs of its changes take about as much again, until they are flushed.
struct MemoryPlan {
  explicit MemoryPlan(size_t memory_bytes)
      : flush_bytes{std::clamp<size_t>(memory_bytes / 40, 1 << 20, 64 << 20)},
        overlay_bytes_max{std::clamp(memory_bytes / 5, 8 * flush_bytes, 32 * flush_bytes)},
        row_lock_bytes{memory_bytes / 16},
        range_cache_bytes{memory_bytes / 16},
        column_cache_bytes{memory_bytes / 4} {}

  /// Large writes stop early, so that small ones have room until a slow flush ends.
  Brake large_writes() const { return {3 * flush_bytes, 4 * flush_bytes, std::chrono::milliseconds{200}}; }
  Brake small_writes() const { return {overlay_bytes_max / 4 * 3, overlay_bytes_max, std::chrono::seconds{20}}; }
  /// OV11: large writes wait while followers lag by this much.
  size_t follower_lag_bytes() const { return flush_bytes; }
  /// The largest append that a follower takes. Leaders pace writes by their own overlay, but a follower's disk may be slower.
  size_t append_bytes_max(size_t overlay_bytes) const {
    if (overlay_bytes >= overlay_bytes_max) return 0;
    return overlay_bytes >= small_writes().slows_at ? large_write_bytes : SIZE_MAX;
  }

  size_t flush_bytes;  // of overlay: flush at once
  size_t overlay_bytes_max;
  size_t row_lock_bytes;      // K20
  size_t range_cache_bytes;   // OV13
  size_t column_cache_bytes;  // CC6
};

}  // namespace ddb::server
