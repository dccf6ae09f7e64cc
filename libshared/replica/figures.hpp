// Reports the load of a store's ranges (U2), and attributes its CPU time to them.
#pragma once

#include <set>
#include <vector>

#include "replica/replicas.hpp"
#include "replica/shedding.hpp"

namespace ddb::replica {

class Figures {
 public:
  Figures(Replicas& replicas, Shedding& shedding) : replicas_{replicas}, shedding_{shedding} {}

  const proto::LoadLimits& limits() const { return limits_; }

  /// After anything has happened to the replica.
  void look_at(const Replica& replica) {
    if (replica.measured().effort() > 0) busy_.insert(replica.range());
  }
  /// The store has computed for so long since the last call: each of those that had something to do gets its share.
  void worked(Duration time, Instant now);

  /// All but what the replicas do not know: whose they are, and the disk.
  proto::FiguresReply tell(const proto::FiguresRequest& of, Instant now);

 private:
  std::set<RangeId> worth_telling(const proto::FiguresRequest& of, Instant now);
  void add_in_turn(std::set<RangeId>& ranges, size_t count);
  void add_cold_pairs(std::set<RangeId>& ranges, Instant now);

  Replicas& replicas_;
  Shedding& shedding_;
  proto::LoadLimits limits_;
  RangeSet busy_;
  RangeId told_up_to_;    // the cursor of add_in_turn()
  RangeId looked_up_to_;  // the cursor of add_cold_pairs()
};

}  // namespace ddb::replica
