// Paces the waking of quiesced replicas after a restart, or the loss of a store (Q2, Q3, Q6).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replica/deadlines.hpp"

namespace ddb::replica {

class WakeQueue {
 public:
  static constexpr size_t wakes_per_tick = 32;  // of leaders, and as many followers
  static constexpr size_t elections_max = 256;  // followers that were woken here, and have not quiesced again

  void add_leader(RangeId range) { leaders_.insert(range); }
  void add_follower(RangeId range, Instant now) { followers_.emplace(range, now); }
  /// The replica has woken, or is gone.
  void erase(RangeId range);
  /// The replica has quiesced, so its election is over.
  void settled(RangeId range) { elections_.erase(range); }
  /// The replicas to wake in this tick. They stay queued until erase().
  std::vector<RangeId> next(Instant now);

  bool empty() const { return leaders_.empty() && followers_.empty(); }
  bool contains(RangeId range) const { return leaders_.contains(range) || followers_.contains(range); }
  /// When a follower was queued; nullopt for any other replica.
  std::optional<Instant> leaderless_since(RangeId range) const;

 private:
  std::set<RangeId> leaders_;
  std::map<RangeId, Instant> followers_;
  Deadlines elections_;  // with the time at which each stops counting
};

}  // namespace ddb::replica
