// The command jobs: unfinished schema changes, and rules of expiry.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/tool.hpp"

namespace ddb::status {

/// `data`: a database of one process; empty: the cluster of `oracles`.
Result<void> print_jobs(cli::Context& context, const std::string& data,
                        std::function<Result<std::vector<net::Address>>()> oracles);

}  // namespace ddb::status
