// The command copies: what upkeep has yet to copy, and how long that will take.
#pragma once

#include <vector>

#include "cli/tool.hpp"

namespace ddb::status {

/// Asks only the oracle. Errors: unavailable if no upkeep runs.
Result<void> print_backlog(cli::Context& context, const std::vector<net::Address>& oracles);

}  // namespace ddb::status
