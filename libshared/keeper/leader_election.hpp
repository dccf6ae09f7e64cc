// Elects the one process that runs the upkeep of a cluster's ranges (U15).
#pragma once

#include <string>

#include "keeper/cluster.hpp"

namespace ddb::keeper {

/// The leader holds this metadata key under a lease, so the key disappears when the leader dies.
inline constexpr const char* office_key = "claim/upkeep";

class LeaderElection {
 public:
  /// The duration of the lease: another process can take over this long after the leader is lost.
  static constexpr Duration term = std::chrono::seconds{15};

  explicit LeaderElection(Cluster& cluster) : cluster_{cluster} {}

  /// Becomes the leader if there is none. Returns whether this process leads; otherwise holder() names the leader.
  Result<bool> take();
  /// Checks that this process still leads, which it may not after a pause. Errors: not_found if it does not; those of the oracle.
  Result<void> confirm();
  void leave();

  /// Writes state for later leaders, but only while this process leads: a paused leader must not overwrite its successor's state.
  /// Errors: not_found if leadership is lost.
  Result<void> write(std::vector<env::MetaOp> ops);

  bool held() const { return static_cast<bool>(lease_); }
  /// The revision at which this process last became leader. When it changes, the saved state must be read again.
  Revision since() const { return taken_; }
  const std::string& holder() const { return holder_; }

 private:
  Cluster& cluster_;
  LeaseId lease_;
  Revision taken_;  // at which the key became ours
  std::string holder_;
};

}  // namespace ddb::keeper
