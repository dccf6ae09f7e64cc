// Finds nodes that were replaced, as when a machine returns with an empty data directory (U20).
#pragma once

#include <map>

#include "policy/cluster_snapshot.hpp"

namespace ddb::policy {

/// For a node that is silent, the node that answers at its address.
using Replacements = std::map<NodeId, NodeId>;

Replacements find_replacements(const Figures& figures);

}  // namespace ddb::policy
