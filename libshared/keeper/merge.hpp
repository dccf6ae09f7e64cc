// Merges a range with its right neighbour, by policy::Merger.
#pragma once

#include "keeper/cluster.hpp"

namespace ddb::keeper {

/// From its beginning, or from where somebody was lost. Errors: as policy::Merger has them.
/// `border`: the key at which the caller saw the two meet; conflict if they meet elsewhere by now (U15). Empty: any.
Result<proto::RangeDescriptor> merge_with_next(Cluster& cluster, RangeId left, BytesView border = {});

}  // namespace ddb::keeper
