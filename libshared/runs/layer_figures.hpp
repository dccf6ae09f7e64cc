// What the merge policy and the metrics know of a layer.
#pragma once

#include <cstdint>

namespace ddb::runs {

/// Counts are estimates, and leave out what is still in the tree.
struct LayerFigures {
  uint64_t id = 0;
  uint64_t bytes = 0;  // of compressed blocks
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  bool has_tree = false;
};

}  // namespace ddb::runs
