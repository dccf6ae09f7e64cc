// Destroys replicas that were removed from their range, once they are notified or have asked (C4, D3, N3).
//
// Not for an oracle's own store: whom the oracle has removed asks it by himself, and his process ends.
#pragma once

#include <vector>

#include "replica/lifecycle.hpp"
#include "replica/merges.hpp"
#include "replica/oracle_calls.hpp"

namespace ddb::replica {

class Removals {
 public:
  /// `quiet_patience`: a quiesced replica that has heard of no leader for so long asks whether it is still one.
  Removals(const StoreTurn& turn, Replicas& replicas, Outbox& outbox, OracleCalls& calls, Lifecycle& lifecycle,
           const Merges& merges, Duration quiet_patience)
      : turn_{turn},
        replicas_{replicas},
        outbox_{outbox},
        calls_{calls},
        lifecycle_{lifecycle},
        merges_{merges},
        quiet_patience_{quiet_patience} {}

  /// The message is for a later replica of the range on this store: this one is not a member any more.
  bool is_outlived(const Replica& replica, const proto::PeerMessage& message) const;
  /// D3: the sender is no member any more. What he says changes nothing, and is answered with the descriptor that says so.
  bool turns_away(const Replica& replica, StoreId from, const proto::PeerMessage& message);
  /// After it has applied something: a leader tells whom it has left out.
  void look_at(Replica& replica);
  /// The descriptor that a replica was sent, or found in the map: it ends if it is no member.
  void learn(Replica& replica, const proto::RangeDescriptor& news);
  /// Asks the map about replicas that hear of no leader.
  void tick();

 private:
  void tell(const Replica& member, StoreId store, ReplicaId gone);
  void ask_about(RangeId range, const Bytes& id);
  void compare(Replica& asked, const std::vector<proto::RangeDescriptor>& map);
  bool is_unwanted(const Replica& replica, const proto::RangeDescriptor* news) const;

  const StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  OracleCalls& calls_;
  Lifecycle& lifecycle_;
  const Merges& merges_;
  const Duration quiet_patience_;
  Instant next_questions_{};
  RangeId looked_up_to_;
};

}  // namespace ddb::replica
