// ddb-migrate plan: what the pending migrations would change in a cluster, and what that takes.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "dialect.hpp"
#include "server/cluster.hpp"

namespace ddb::migration {

/// `pattern`: as in FleetOptions. `rows`: looks at all rows, and says which would not fit.
Result<void> plan(cli::Context& context, server::Cluster& cluster, const std::string& database, const std::string& pattern,
                  const std::vector<std::string>& files, Dialect dialect, bool rows);

}  // namespace ddb::migration
