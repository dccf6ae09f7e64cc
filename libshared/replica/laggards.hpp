// Which slow members a leader does without, and which ones its clients wait for (SK10, SK11, SK15).
#pragma once

#include <optional>
#include <vector>

#include "base/ids.hpp"

namespace ddb::replica {

class Replica;
class ReplicaContext;

/// Judges a leader's fellow members by what their stores have last reported. Make one for each decision.
class Laggards {
 public:
  Laggards(const Replica& leader, const ReplicaContext& context) : leader_{leader}, context_{context} {}

  /// SK10: the store of that follower is slow, and those that are not make a quorum.
  bool is_left_behind(ReplicaId member) const;
  /// SK11, A7: the followers that get no entries and no snapshot, as long as the others are a quorum.
  std::vector<ReplicaId> spared() const;
  /// OV11: the node of another voter whose flushes lag, and which is not left behind; zero: there is none.
  NodeId congested_voter() const;
  /// SK15: a node with slow syncs that each commit needs; zero: the leader's own. Nullopt: there is none.
  std::optional<NodeId> awaited_disk() const;

 private:
  const Replica& leader_;
  const ReplicaContext& context_;
};

}  // namespace ddb::replica
