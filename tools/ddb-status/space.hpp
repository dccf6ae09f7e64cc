// The command space: what fills the disks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/tool.hpp"

namespace ddb::status {

struct SpaceOptions {
  std::string data;  // a database of one process; empty: the cluster of `oracles`
  std::string by;    // one of space_lists; empty: all for people, else the tables
};

inline const std::vector<std::string> space_lists{"table", "database", "node", "hold"};

/// unavailable, after all has been printed: some ranges were not measured.
Result<void> print_space(cli::Context& context, const SpaceOptions& options,
                         std::function<Result<std::vector<net::Address>>()> oracles);

}  // namespace ddb::status
