// Finds retired nodes: those that are drained and have no replica left.
#pragma once

#include <set>

#include "base/ids.hpp"
#include "env/meta.hpp"

namespace ddb::policy {

/// Nodes that are to be emptied: a metadata key each, with the node's id.
inline constexpr const char* drained_prefix = "drained/";

/// Of what the metadata store holds under drained_prefix.
std::set<NodeId> drained_nodes(const env::MetaRange& marks);
/// Those of them that none of the ranges, as under proto::range_prefix, has a replica on.
std::set<NodeId> retired_nodes(const env::MetaRange& marks, const env::MetaRange& ranges);

}  // namespace ddb::policy
