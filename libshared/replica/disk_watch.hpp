// Measures how long a store's disk takes. StoreHealth judges the figures.
#pragma once

#include <optional>

#include "env/clock.hpp"
#include "replica/moving_median.hpp"

namespace ddb::replica {

/// All times leave out what a modest disk needs for the bytes written, so that a large batch does not look like a slow disk.
class DiskWatch {
 public:
  void began_write(Instant now, size_t bytes = 0);
  void wrote(Instant now);
  /// The shell has found that reads do not end. It repeats this while that lasts.
  void reads_stall(Instant now);
  /// To be called at regular intervals. Sampling by time gives a slow sync the weight that it has for those who wait.
  void sample(Instant now);

  /// The median of the latest samples. An idle disk gives none, and keeps its figure.
  Duration sync_time() const { return median_.get(); }
  Duration last_sync_time() const { return last_; }
  /// The age of the unfinished write, or of stalled reads; zero: nothing waits.
  Duration wait(Instant now) const;
  /// Since the last write ended; zero while one is under way.
  Duration idle_time(Instant now) const { return expected_at_ ? Duration{} : now - wrote_at_; }
  uint64_t bytes_per_s() const;

 private:
  Duration write_wait(Instant now) const;

  std::optional<Instant> expected_at_;  // of the write under way, if its sync took no time
  Instant wrote_at_{};
  Instant sampled_at_{};
  Instant reads_stall_since_{};
  Instant reads_stall_until_{};
  Duration last_{};
  MovingMedian median_;
  uint64_t recent_bytes_ = 0;  // decays with time
};

}  // namespace ddb::replica
