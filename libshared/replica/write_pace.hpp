// Whether a store writes its log so often that an entry can wait for the next batch (B5).
#pragma once

#include <algorithm>

#include "env/clock.hpp"

namespace ddb::replica {

class WritePace {
 public:
  /// `interval`: the longest average time between batches that counts as frequent.
  explicit WritePace(Duration interval) : interval_{interval}, average_{gap_max()} {}

  void wrote(Instant now) {
    average_ += (std::min(now - last_, gap_max()) - average_) / remembered;
    last_ = now;
  }
  bool is_frequent(Instant now) const { return average_ <= interval_ && now - last_ <= gap_max(); }

 private:
  static constexpr int remembered = 8;  // gaps between batches, about

  /// One pause of this length outweighs the batches of a single transaction.
  Duration gap_max() const { return 2 * remembered * interval_; }

  Duration interval_;
  Duration average_;
  Instant last_{};
};

}  // namespace ddb::replica
