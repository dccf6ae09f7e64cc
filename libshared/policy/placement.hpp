// Which stores are to have a range's replicas.
#pragma once

#include <optional>

#include "policy/locality.hpp"
#include "policy/place_rules.hpp"
#include "policy/replicas.hpp"

namespace ddb::policy {

constexpr size_t replicas_max = 7;

/// A store, as whoever asks knows it.
struct StoreState {
  Place place;
  bool answers = false;
  bool draining = false;  // it is to be emptied, and gets nothing new
  uint64_t replicas = 0;  // it has
  bool full = false;      // its disk is
  Locality locality{};
  bool barred = false;  // a rule keeps the range away from there (Y2)
  bool sheds = false;   // its disk is past the first mark: what it leads it hands over (A7)
  bool slow = false;    // its disk or processor is much slower than those of its peers (SK14)
  bool unfit = false;   // it has an ailment or a cut link, so it hands over what it leads
};

/// It may be given replicas.
constexpr bool takes_replicas(const StoreState& store) {
  return store.answers && !store.draining && !store.full && !store.barred && !store.slow;
}

/// It may be given leaderships of ranges that it has.
constexpr bool takes_leaders(const StoreState& store) { return store.answers && !store.draining && !store.sheds && !store.unfit; }

/// Why it may not be given replicas.
Error refusal(const StoreState& store);

/// So many voters: the range keeps those it has as far as they are wanted; learners that are there come first, so that a change
/// that was broken off is gone on with. Replicas stand as far apart as they can (Y1). refused: there are no stores for so many.
Result<ReplicaGoal> spread(const RangeState& state, size_t replicas, const std::vector<StoreState>& stores);

/// U21: up to `count` stores that can take another voter of the range, within the regions of its rule.
std::vector<Place> spare_places(const RangeState& state, size_t count, const std::vector<StoreState>& stores,
                                const std::optional<PlaceRule>& rule);

/// What `store` has of the range goes to another one. refused: there is none.
Result<ReplicaGoal> evacuate(const RangeState& state, StoreId store, const std::vector<StoreState>& stores);

/// Y1: whether the replica at `from` would be no closer to the others at `to`.
bool keeps_apart(const RangeState& state, StoreId from, StoreId to, const std::vector<StoreState>& stores);

/// Y5: whether the replica at `from` would be in one process with another voter at `to`.
bool joins_sibling(const RangeState& state, StoreId from, StoreId to, const std::vector<StoreState>& stores);

struct Change {
  Place from;
  Place to;

  bool operator==(const Change&) const = default;
};
/// Y1: the replica that is closest to others, and where it would be less so; nullopt: they stand as far apart as they can. It never comes
/// back for the same reason. Of a range with a rule each stays in its region.
std::optional<Change> find_apart(const RangeState& state, const std::vector<StoreState>& stores,
                                 const std::optional<PlaceRule>& rule = {});

/// Y2, Y4: what the range lacks of what the rule wants, and has beyond it. A store that does not answer keeps what it has: it may be back, or
/// is repaired. refused: the rule cannot be kept, and why; the range stays as it is.
Result<ReplicaGoal> arrange(const RangeState& state, const PlaceRule& rule, const std::vector<StoreState>& stores);
/// It would change something.
bool changes(const RangeState& state, const ReplicaGoal& goal);

/// The voter that is to lead, in the first of the rule's regions where one can; nullptr: it is led there, or nobody can.
const proto::ReplicaInfo* find_heir(const RangeState& state, const PlaceRule& rule, const std::vector<StoreState>& stores);

/// For who takes a single replica off a store: by a rule it stays in its region, or comes to one of the rule's.
std::vector<StoreState> bar_others(std::vector<StoreState> stores, const std::optional<PlaceRule>& rule, StoreId from);

/// U14: whether all that `store` has of these ranges finds another place. refused: some has none, and which.
Result<void> check_drain(const std::vector<RangeState>& ranges, const Place& store, const std::vector<StoreState>& stores,
                         const Places& places = {});

}  // namespace ddb::policy
