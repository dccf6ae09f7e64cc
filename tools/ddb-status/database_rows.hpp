// The command databases: the size, limit and load of each.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/tool.hpp"

namespace ddb::status {

/// `data`: a database of one process; empty: the cluster of `oracles`. unavailable, after all has been printed: a size is missing.
Result<void> print_databases(cli::Context& context, const std::string& data,
                             std::function<Result<std::vector<net::Address>>()> oracles);

}  // namespace ddb::status
