// Upper bounds for the timestamps of versions that a replica has not applied itself (J39).
#pragma once

#include <memory>

#include "replica/timestamps.hpp"

namespace ddb::replica {

class VersionBounds {
 public:
  explicit VersionBounds(TimestampQueue& timestamps) : timestamps_{timestamps} {}

  /// A timestamp above all versions that exist at this call. It is the highest possible one until the oracle has answered.
  std::shared_ptr<const Timestamp> want(Instant now);
  /// Asks the oracle once for all who wait.
  void tick(Instant now);

 private:
  TimestampQueue& timestamps_;
  std::shared_ptr<Timestamp> next_;  // not asked for yet; null: nobody waits
  Instant due_{};
};

}  // namespace ddb::replica
