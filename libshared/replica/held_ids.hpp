// Keeps and reports what an oracle needs after losing most of its members (N5, N6); see proto/held_ids.hpp.
#pragma once

#include <set>

#include "env/state.hpp"
#include "proto/held_ids.hpp"
#include "replica/replicas.hpp"

namespace ddb::replica {

/// In table `range`: the stores that were written off (N4), as far as this one has heard.
inline constexpr BytesView written_off_row = "w";

std::set<StoreId> read_written_off(env::State& state);
env::WriteBatch note_written_off(const std::set<StoreId>& stores);

/// Looks at two keys of each table and index, and at all that is in the log and not applied yet. nullopt: rows are being put in place, and
/// nobody can say yet which.
std::optional<proto::HeldIds> held_ids(const Replicas& replicas, env::State& state, StoreId self);

}  // namespace ddb::replica
