// Which nodes have replicas, according to the oracle's map of ranges.
#pragma once

#include <set>

#include "codec/archive.hpp"
#include "env/meta.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

/// `ranges`: the metadata under range_prefix. Learners count, and so do replicas that are being removed.
inline std::set<NodeId> mapped_nodes(const env::MetaRange& ranges) {
  std::set<NodeId> nodes;
  for (const auto& entry : ranges.entries) {
    const auto range = codec::decode<RangeInfo>(entry.value);
    if (!range) continue;
    for (const auto& replica : range->descriptor.replicas) nodes.insert(replica.node);
  }
  return nodes;
}

}  // namespace ddb::proto
