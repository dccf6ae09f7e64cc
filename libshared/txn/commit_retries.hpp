// A commit can be tried again for several reasons. This class counts the tries for each reason,
// and bounds all but the restarts.
#pragma once

#include <cstdint>

namespace ddb::txn {

class CommitRetries {
 public:
  /// Counts a try after the ranges have changed under the commit. Returns false if there were too many.
  bool try_reroute();
  /// K22: counts a try after the proof of a lock has failed. Returns false if there were too many.
  bool try_proof_again();

  /// K2: false if the client has to hear of the conflict.
  bool may_refresh() const;
  void note_refresh() { ++refreshes_; }
  bool is_first_refresh() const { return refreshes_ == 1; }

  /// E6: a commit renews the leases of its cached reads only once.
  bool has_renewed() const { return has_renewed_; }
  void note_renewal() { has_renewed_ = true; }

  /// An aborted attempt is followed by a new one.
  void note_restart() { ++restarts_; }
  uint32_t restarts() const { return restarts_; }

 private:
  int reroutes_ = 0;
  uint32_t failed_proofs_ = 0;
  uint32_t refreshes_ = 0;
  bool has_renewed_ = false;
  uint32_t restarts_ = 0;
};

}  // namespace ddb::txn
