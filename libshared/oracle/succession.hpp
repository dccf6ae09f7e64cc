// Recovers an oracle that has lost most of its members for good (N4): one survivor continues alone with its state.
//
// 1. It has a cluster id of its own, and remembers those before. A store that registers is taken over for good, so of the old oracle's
//    members, should they come back, none can serve a store that has gone on: there are never two oracles for one.
// 2. What only the lost members knew is gone, but nothing that they may have given out is given again: timestamps, revisions and leases
//    go on well above what this member has heard of, and other ids above what any store holds, too (N5: given_ids.hpp).
// 3. Who was written off is known to the stores, which tell before they get a lease (N6).
#pragma once

#include <optional>

#include "env/state.hpp"
#include "oracle/record.hpp"

namespace ddb::oracle {

struct Succession {
  uint64_t cluster = 0;      // drawn at random, not zero
  uint64_t wall_millis = 0;  // now
};

/// Of who goes on alone, for its replica and its group: above any that were given out.
constexpr uint64_t succession_ids_spare = 1000;

/// To be written at once with the birth of replica `as`, the only one of its group.
/// The rest of a staged transaction goes directly into `state`, for the same flush.
void succeed(env::State& state, const Succession& next, StoreId self, ReplicaId as, env::WriteBatch& out);

/// The cluster that this state is of, where that goes on from `former`.
std::optional<uint64_t> successor_of(env::State& state, uint64_t former);

}  // namespace ddb::oracle
