// One bound for the caches of all replicas of a store (OV13).
#pragma once

#include "replica/replicas.hpp"

namespace ddb::replica {

/// A cache has two generations, and ageing drops the older one. A hand goes round the replicas and ages them while their sum is
/// too large. So all remember about the same length of time: a busy range keeps much, and one that was idle for two rounds nothing.
class CacheBudget {
 public:
  CacheBudget(Replicas& replicas, size_t bytes_max) : replicas_{replicas}, bytes_max_{bytes_max} {}

  /// After anything that may have added to the replica's caches.
  void look_at(const Replica& replica);
  /// Brings the caches within the bound, and once a minute towards a quarter of it. Not from within a callback of a machine.
  void trim(Instant now);

  /// Caches that were dropped, with a leadership or a replica, count until the hand comes by.
  size_t bytes() const { return bytes_; }

 private:
  void age_down_to(size_t bytes, size_t rounds);

  Replicas& replicas_;
  const size_t bytes_max_;
  RangeSet counted_;
  RangeTable<size_t> sizes_;  // of these; none is zero
  size_t bytes_ = 0;          // their sum
  RangeId hand_;              // was aged last
  Instant sweep_due_{};
};

}  // namespace ddb::replica
