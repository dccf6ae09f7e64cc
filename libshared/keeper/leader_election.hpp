// Elects the one process that runs the upkeep of a cluster's ranges (U15).
#pragma once

#include <string>

#include "keeper/cluster.hpp"

namespace ddb::keeper {

/// A key in the metadata under a lease: gone with whoever held it.
inline constexpr const char* office_key = "claim/upkeep";

class LeaderElection {
 public:
  /// So long after its holder is lost somebody else may have it.
  static constexpr Duration term = std::chrono::seconds{15};

  explicit LeaderElection(Cluster& cluster) : cluster_{cluster} {}

  /// Takes it if it is free. Returns whether it is ours; `holder()` says whose it is otherwise.
  Result<bool> take();
  /// As of now: who slept has lost it, and hears so. Errors: not_found, and what keeps the oracle from answering.
  Result<void> confirm();
  void leave();

  /// Writes what whoever comes next goes by. Who slept has lost the office, and writes nothing over what the next one knows by now.
  /// Errors: not_found: it is lost.
  Result<void> write(std::vector<env::MetaOp> ops);

  bool held() const { return static_cast<bool>(lease_); }
  /// At which it was last taken: whoever has it anew goes by what was written meanwhile.
  Revision since() const { return taken_; }
  const std::string& holder() const { return holder_; }

 private:
  Cluster& cluster_;
  LeaseId lease_;
  Revision taken_;  // at which the key became ours
  std::string holder_;
};

}  // namespace ddb::keeper
