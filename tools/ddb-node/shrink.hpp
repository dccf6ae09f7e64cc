// The command shrink: gives the unused space of stores back to their file systems, one store after the other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "keeper/shrink.hpp"

namespace ddb::node {

struct ShrinkOptions {
  std::string data;                // a database of one process; empty: the cluster
  std::vector<std::string> nodes;  // ids; none: all
  uint32_t gain_percent = keeper::shrink_gain_percent;
  bool dry_run = false;
  bool quiet = false;
};

/// Goes on after a node has failed, and then returns the first failure's code.
Result<void> shrink(cli::Context& context, const ShrinkOptions& options);

}  // namespace ddb::node
