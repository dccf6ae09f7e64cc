// Admission control for the log entries of upkeep, which are small and erase many rows (OV12).
#pragma once

namespace ddb::range {

/// All ranges of a store share one.
class UpkeepAdmission {
 public:
  virtual ~UpkeepAdmission() = default;
  /// Whether a leader may propose such an entry now. It asks again at its next tick.
  virtual bool may_propose() = 0;
  /// Whether a follower may apply one now. After false, the store's fetched() is called when it should ask again.
  virtual bool may_apply() = 0;
};

}  // namespace ddb::range
