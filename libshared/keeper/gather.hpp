// Collects the input of upkeep from the nodes and the metadata.
#pragma once

#include "keeper/cluster.hpp"
#include "policy/upkeep.hpp"

namespace ddb::keeper {

struct Gathered {
  policy::Figures figures;
  policy::Thresholds limits;
  std::vector<std::string> complaints;  // about settings, a line each
  Timestamp now;
};

/// Of the ranges that may need upkeep, or of all. Nodes that do not answer are silent, and no error.
enum class Extent : uint8_t { noteworthy, all };
Result<Gathered> gather(Cluster& cluster, Extent extent);
Result<policy::Memory> recall(Cluster& cluster);

/// Where the range is to be cut: in order, each with a row on both sides. refused: there is none.
Result<std::vector<Bytes>> find_cuts(Cluster& cluster, const policy::Decision& decision, const policy::Figures& figures);

}  // namespace ddb::keeper
