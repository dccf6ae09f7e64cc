// What scripts read: a line for each oracle and each range. Its form and exit statuses do not change.
#pragma once

#include "cli/tool.hpp"
#include "status/look.hpp"

namespace ddb::status {

/// Names on stderr who did not answer. unavailable: somebody did not.
Result<void> print_tables(cli::Context& context, const Look& look);

}  // namespace ddb::status
