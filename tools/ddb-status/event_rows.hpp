// ddb-status events: a row for each event, then one for each job under way.
#pragma once

#include <vector>

#include "cli/tool.hpp"
#include "env/clock.hpp"

namespace ddb::status {

/// Of the last `age`. Names on stderr who could not be asked. unavailable: somebody could not.
Result<void> print_events(cli::Context& context, const std::vector<net::Address>& oracles, Duration age);

}  // namespace ddb::status
