// Applies a merge on a store: the right half's replica catches up to its freeze, and is then destroyed (A5, C4, I4, M2). A
// snapshot may include merges that this store has missed.
#pragma once

#include <map>
#include <set>

#include "replica/splits.hpp"

namespace ddb::replica {

class Merges {
 public:
  Merges(StoreTurn& turn, Replicas& replicas, Lifecycle& lifecycle, env::State& state, const Clearings& clearings,
         const Splits& splits, Splits::LogCommit log_commit)
      : turn_{turn},
        replicas_{replicas},
        lifecycle_{lifecycle},
        state_{state},
        clearings_{clearings},
        splits_{splits},
        log_commit_{std::move(log_commit)} {}

  /// After each step of a replica: what it has taken in is no more; what it waits for is brought up. Returns false if the store
  /// has lost that. The replica then awaits a snapshot (H4); if no other voter could send one, the store has failed.
  bool look_at(Replica& replica);
  /// Whether the right half's replica here has applied its log up to where it is frozen.
  bool has_reached(const proto::Absorb& right) const;
  /// That range will be here, or have its rows, before long.
  bool is_coming(RangeId range) const;
  /// N4: that replica is about to go on alone. What its log has of a merge may have been undone without it. Zero: none is.
  void set_survivor(RangeId range) { survivor_ = range; }
  bool has_survivor() const { return static_cast<bool>(survivor_); }

  /// The range of `other`, a replica here, has become part of `into`, or of another range before that, and nobody here needs it
  /// any more (I4, C4).
  bool was_merged(const Replica& other, const proto::RangeDescriptor& into) const;
  /// C2: keys of that range belong to another one here, or will soon; or rows of others are still to go there.
  bool overlaps(const proto::RangeDescriptor& range) const;
  /// Before each switch to a snapshot of `into`: whoever was merged into it is no more (I4). Their rows come with the snapshot.
  void destroy_merged(const proto::RangeDescriptor& into);

 private:
  bool bring_up(Replica& left, const proto::Absorb& right);

  StoreTurn& turn_;
  Replicas& replicas_;
  Lifecycle& lifecycle_;
  env::State& state_;
  const Clearings& clearings_;
  const Splits& splits_;
  const Splits::LogCommit log_commit_;
  std::map<RangeId, RangeId> awaited_;  // right neighbours, by whom: M2
  std::set<RangeId> switching_;         // all that switch to a snapshot, and some that have: `replicas_` lacks their new keys
  RangeId survivor_;
};

}  // namespace ddb::replica
