// ddb-split move, replicas, readers, lead, drain, undrain, forget: where ranges have their replicas, and who leads them.
#pragma once

#include "session.hpp"

namespace ddb::split {

struct ReplicasOptions {
  uint64_t range = 0;
  uint64_t node = 0;  // from where, or which
  uint64_t to = 0;
  uint64_t count = 0;
  bool by_default = false;  // instead of a count: as many as config/replicas says
  std::vector<std::string> nodes;  // ids of those that have readers
  std::chrono::microseconds wait = std::chrono::minutes{10};  // with one range
  bool partly = false;  // drain what can be, if not all of it
};

/// A row per range that was changed, as it is then. All may be broken off at any moment, and run again.
/// Errors: not_found: there is no such range or node; refused, saying why; try_again: not in time, or somebody else is at work.
Result<void> move(Session& session, const ReplicasOptions& options);
Result<void> set_count(Session& session, const ReplicasOptions& options);
/// U10: on these nodes, and no others, the range has replicas that do not vote, and are there to be read. refused: one votes already.
Result<void> set_readers(Session& session, const ReplicasOptions& options);
Result<void> lead(Session& session, const ReplicasOptions& options);
Result<void> drain(Session& session, const ReplicasOptions& options);
Result<void> undrain(Session& session, const ReplicasOptions& options);
/// Of a node that has been drained and stopped: it is never let in again. refused: it is up, or ranges count on it.
Result<void> forget(Session& session, const ReplicasOptions& options);

}  // namespace ddb::split
