// Access to the placement rules (Y2) and the chosen numbers of replicas (U21) in the metadata.
#pragma once

#include "keeper/cluster.hpp"
#include "policy/place_rules.hpp"
#include "policy/replica_counts.hpp"

namespace ddb::keeper {

Result<policy::PlaceRules> read_rules(Cluster& cluster);

Result<policy::ReplicaCounts> read_replica_counts(Cluster& cluster);
/// Stores the result of ReplicaCounts::choose(). Errors: those of the metadata.
Result<void> choose_replica_count(Cluster& cluster, const env::KeySpan& span, uint32_t voters);

/// E1: whether all replicas of the range tell the present. Repeated while its leader changes.
/// Errors: conflict: it is not of that epoch any more; refused, saying why.
Result<void> set_ahead(Cluster& cluster, const proto::RangeDescriptor& range, uint32_t ahead_ms);

}  // namespace ddb::keeper
