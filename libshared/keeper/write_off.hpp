// Removes nodes from a cluster for good.
#pragma once

#include <vector>

#include "keeper/gather.hpp"

namespace ddb::keeper {

/// The changes of the metadata that take the node off the list, and keep its store from ever registering again (N4).
std::vector<env::MetaOp> write_off_ops(const proto::NodeInfo& node);

/// Writes the node off, unless it has registered again or is written off already: then it returns false.
Result<bool> write_off_unchanged(env::Meta& meta, const proto::NodeInfo& node);

/// U20: writes off the nodes that were replaced and that no range needs any more, and returns them. Asks the cluster nothing
/// unless `gathered` shows such a node. Errors: those of the metadata.
Result<std::vector<proto::NodeInfo>> write_off_replaced(Cluster& cluster, const Gathered& gathered, const policy::Memory& memory);

}  // namespace ddb::keeper
