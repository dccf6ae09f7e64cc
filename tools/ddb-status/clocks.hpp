// ddb-status clocks.
#pragma once

#include "cli/tool.hpp"
#include "status/look.hpp"

namespace ddb::status {

/// A row for each clock that the oracle's leader knows of, and for each member of the oracle. unavailable: no leader answers.
Result<void> print_clocks(cli::Context& context, const Look& look);

}  // namespace ddb::status
