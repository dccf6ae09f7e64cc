// The cluster's format level, and the levels of its members (UP1). Once raised, it is stored in cluster/level. Until then it is
// the level of the release that wrote the oracle's state before, so every member can go back to that release (UP3).
#pragma once

#include <string>
#include <vector>

#include "oracle/record.hpp"
#include "proto/level.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

/// What the program knew that has last written the oracle's record.
uint32_t inherited_level(env::State& state);

/// What is known of a store's program. nullopt: nothing since the store was started with this incarnation.
std::optional<uint32_t> known_level(env::State& state, StoreId store, Incarnation incarnation);
/// To be proposed where that differs from what was heard now; without operations: it does not.
proto::MetaTxnRequest note_level(env::State& state, StoreId store, const proto::KnownLevel& heard);

/// Everybody who is registered and was not written off, silent or not. `self`: the member that is asked, whose program knows `knows`.
std::vector<proto::LevelReply::Member> level_members(env::State& state, const std::vector<Member>& oracles, ReplicaId self,
                                                     uint32_t knows);

}  // namespace ddb::oracle
