// Access to the placement rules in the metadata (Y2).
#pragma once

#include "keeper/cluster.hpp"
#include "policy/place_rules.hpp"

namespace ddb::keeper {

Result<policy::PlaceRules> read_rules(Cluster& cluster);

/// E1: whether all replicas of the range tell the present. Repeated while its leader changes.
/// Errors: conflict: it is not of that epoch any more; refused, saying why.
Result<void> set_ahead(Cluster& cluster, const proto::RangeDescriptor& range, uint32_t ahead_ms);

}  // namespace ddb::keeper
