// What a store does when it finds that it has returned to an earlier state, as from a snapshot of its running machine (N8).
#pragma once

#include <map>
#include <set>

#include "replica/outbox.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

/// One replica that has lost entries puts all replicas of the store in doubt (L7), because they share its disk.
class OldImage {
 public:
  OldImage(StoreTurn& turn, Replicas& replicas, Outbox& outbox) : turn_{turn}, replicas_{replicas}, outbox_{outbox} {}

  /// Call it after each step of a replica.
  void look_at(const Replica& replica);
  /// Call it when the store has lost something that it had acknowledged in this range.
  void notice(RangeId range);
  /// Call it for each new replica: the store may have had it before, and voted there.
  void started(Replica& replica) const;
  /// Call it when `leader` has got a refusal from `member`. Logs a member that is fenced off (L6), once for each start of its store.
  void refused(const Replica& leader, ReplicaId member);
  void tick();

  /// True while replicas are in doubt, and for long enough afterwards that monitoring sees it.
  bool is_recent() const { return !in_doubt_.empty() || turn_.now < shown_until_; }

 private:
  void wake_group(const Replica& replica);

  StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  RangeSet in_doubt_;         // initialised replicas; tick() removes those that are no longer in doubt
  std::set<RangeId> proven_;  // each range counts once: one that waits for a snapshot would prove the same loss again and again
  RangeId woken_up_to_;
  Instant next_look_{};
  Instant shown_until_{};
  std::map<StoreId, Incarnation> logged_;  // other stores that have lost entries
};

}  // namespace ddb::replica
