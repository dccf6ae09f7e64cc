// Detects a stalled disk (A8). If a sync takes an election timeout or longer, the store transfers its leaderships, and neither
// sends heartbeats nor campaigns for as long again.
#pragma once

#include <optional>
#include <utility>

#include "env/clock.hpp"

namespace ddb::replica {

class DiskWatch {
 public:
  explicit DiskWatch(Duration election_timeout) : patience_{election_timeout} {}

  /// Of so many bytes: a slow disk that answers writes them in time.
  void began_write(Instant now, size_t bytes = 0) {
    writing_since_ = now;
    allowed_ = patience_ + std::chrono::milliseconds{bytes / bytes_per_ms};
  }
  void wrote() { writing_since_.reset(); }

  /// To be called now and then. True: a stall is noticed, which is said once of each.
  bool has_stalled(Instant now) {
    const bool stalls = writing_since_ && now - *writing_since_ >= allowed_;
    if (stalls) calm_until_ = now + patience_;
    const bool stalled = std::exchange(stalls_, stalls);
    return stalls && !stalled;
  }
  /// The shell has found that reads do not end.
  void reads_stall(Instant now) { calm_until_ = now + patience_; }
  bool is_calm(Instant now) const { return now < calm_until_; }
  Instant calm_until() const { return calm_until_; }
  /// When the write under way will have taken too long; max: there is none.
  Instant due() const { return writing_since_ ? *writing_since_ + allowed_ : Instant::max(); }

 private:
  static constexpr size_t bytes_per_ms = 16 << 10;

  const Duration patience_;
  Duration allowed_{};
  std::optional<Instant> writing_since_;
  Instant calm_until_{};
  bool stalls_ = false;
};

}  // namespace ddb::replica
