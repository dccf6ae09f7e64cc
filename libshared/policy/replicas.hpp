// How a range gets its replicas to where they are wanted, one step at a time (N1, N2).
//
// Deterministic, and without memory: the next step follows from the range as it is. So whoever drives may die at any moment,
// and another one goes on from there.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "proto/range.hpp"

namespace ddb::policy {

/// A range as its leader has it, and how far each replica is.
struct RangeState {
  proto::RangeDescriptor range;
  ReplicaId leader;
  LogIndex commit;
  struct Applied {
    ReplicaId replica;
    LogIndex index;
  };
  std::vector<Applied> applied{};  // of those that answer
  std::vector<ReplicaId> unfit{};  // on full or sick stores: they would not lead for long (A7, SK14)
  uint64_t bytes = 0;              // an estimate
};

struct Place {
  StoreId store;
  NodeId node;

  auto operator<=>(const Place&) const = default;
};

/// Of other stores nothing is said: who votes there goes on.
struct ReplicaGoal {
  std::vector<Place> present{};  // are to have a replica that votes
  std::vector<StoreId> absent{}; // are to have none
  std::vector<Place> readers{};  // are to have one that does not vote (U10)

  bool operator==(const ReplicaGoal&) const = default;
};

struct Reached {};
struct Wait {
  std::string what_for;
};
using Step = std::variant<Reached, Wait, proto::ChangeReplicasRequest, proto::LeadRequest>;

/// Learners that nobody wants are what another driver has left: they go.
Step next_step(const RangeState& state, const ReplicaGoal& goal);

}  // namespace ddb::policy
